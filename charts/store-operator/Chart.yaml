apiVersion: v2
name: store-operator
description: Operator for StoreCluster, an etcd-compatible, Raft-replicated store
type: application
version: 0.1.0
appVersion: "0.1.0"
# The CRDs rely on CEL validation, including its quantity library.
kubeVersion: ">=1.29.0-0"
keywords: [etcd, raft, key-value, operator]
annotations:
  artifacthub.io/operator: "true"
  artifacthub.io/operatorCapabilities: Full Lifecycle
  artifacthub.io/category: database
  artifacthub.io/crds: |
    - kind: StoreCluster
      version: v1beta1
      name: storeclusters.storecluster.io
      displayName: StoreCluster
      description: An etcd-compatible, Raft-replicated store
