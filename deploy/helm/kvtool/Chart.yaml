apiVersion: v2
name: kvtool
description: An etcd v3 server whose cluster replaces lost members by itself
type: application
version: 0.9.0
appVersion: 0.9.0
kubeVersion: ">=1.27.0-0"
