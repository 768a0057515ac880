apiVersion: v2
name: app
description: An application that finds its etcd by the conventions of Bitnami's chart
version: 1.0.0
dependencies:
  - {name: etcd, alias: etcd, version: "*", condition: etcd.enabled}
