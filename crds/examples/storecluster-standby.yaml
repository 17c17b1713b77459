# A standby of a StoreCluster at another site. The Secret example-root must contain the primary's root password, and
# east-client must contain ca.crt, tls.crt and tls.key from the primary's client Secret.
# `kubectl wait storecluster/example-standby --for=condition=Ready` returns once the standby is in sync.
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-standby
spec:
  replicas: 3
  storage:
    size: 8Gi
  auth:
    rootSecretRef:
      name: example-root
  replication:
    source:
      endpoints:
        - https://example.east.example.com:2379
      credentialsSecretRef:
        name: east-client
    # To switch over, request the epoch after status.replication.epoch:
    # promotion: {epoch: 1}
