# See sizes.yaml for the format.

# The cluster.
- spec: {tenants: {allowedNamespaces: {names: [shop], selector: {}}, defaultQuota: 500Mi, maxLimits: {watches: 10}}}
- spec: {tenants: {maxQuota: 500}}
  rejected: 'such as 2Gi'
- spec: {tenants: {allowedNamespaces: {names: ['*']}}}
  rejected: 'such as shop'
- spec: {tenants: {allowedNamespaces: {selector: {matchExpressions: [{key: plan, operator: In, values: [gold]}]}}}}
- spec: {tenants: {allowedNamespaces: {selector: {matchExpressions: [{key: plan, operator: In}]}}}}
  rejected: 'require values'
- spec: {server: {historyRetention: {seconds: 0, maxSize: 1Gi}}}
- spec: {server: {extraArgs: [--history-retention=2h]}}
  rejected: 'spec.server.historyRetention'

# The tenant.
- kind: StoreTenant
  spec: {clusterRef: {name: shared, namespace: stores}, quota: 500Mi, secret: {name: etcd, format: Password}}
- kind: StoreTenant
  spec: {clusterRef: {name: shared}, quota: 500m, secret: {name: etcd}}
  rejected: 'such as 500Mi'
- kind: StoreTenant
  name: a.b
  spec: {clusterRef: {name: shared}, secret: {name: etcd}}
  rejected: 'contain no dot'
- kind: StoreTenant
  old: {clusterRef: {name: shared}, secret: {name: etcd}}
  spec: {clusterRef: {name: shared}, secret: {name: etcd, format: TLS}, quota: 1Gi, deletionPolicy: Delete}
- kind: StoreTenant
  old: {clusterRef: {name: shared}, secret: {name: etcd}}
  spec: {clusterRef: {name: other}, secret: {name: etcd}}
- kind: StoreTenant
  old: {clusterRef: {name: shared}, secret: {name: etcd}}
  spec: {clusterRef: {name: shared}, secret: {name: etcd, format: Password}}
  rejected: 'secret is immutable'
