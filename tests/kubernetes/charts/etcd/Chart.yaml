apiVersion: v2
name: etcd
description: A plain etcd with the names, labels and volumes that Bitnami's chart would give it
version: 1.0.0
