apiVersion: v2
name: store-cluster
description: One StoreCluster, an etcd-compatible, Raft-replicated store. Requires the store-operator chart.
type: application
version: 0.1.0
appVersion: "0.1.0"
kubeVersion: ">=1.29.0-0"
keywords: [etcd, raft, key-value]
annotations:
  artifacthub.io/category: database
