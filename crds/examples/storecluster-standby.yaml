# A standby of a StoreCluster at another site. The Secret example-root must contain the primary's root password,
# example-sites the replication.key of both sites, and east-client ca.crt, tls.crt and tls.key for the primary.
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
    site: west
    sites:
      - name: east
        endpoints: [https://example.east.example.com:2379]
      - name: west
        endpoints: [https://example.west.example.com:2379]
    credentialsSecretRef:
      name: example-sites
    tlsSecretRef:
      name: east-client
    # To switch over, request the epoch after status.replication.epoch:
    # promotion: {epoch: 1}
