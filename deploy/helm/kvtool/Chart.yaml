apiVersion: v2
name: kvtool
description: An etcd v3 server whose cluster replaces lost members by itself
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.27.0-0"
