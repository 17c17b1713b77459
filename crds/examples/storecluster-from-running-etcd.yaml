# A live migration from a running etcd cluster. The three members replicate the data from etcd and do not serve clients
# until switchOver is true. The Secret must contain ca.crt, tls.crt and tls.key if etcd uses TLS, and etcd-root-password
# if authentication is enabled.
# `kubectl wait storecluster/example-follower --for=condition=Ready` returns once replication has caught up.
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-follower
spec:
  replicas: 3
  storage:
    size: 8Gi
  tls:
    client:
      # Permissive accepts both TLS and plaintext clients. Choose the mode that matches your existing etcd clients. The
      # default is Mutual.
      mode: Permissive
  bootstrap:
    etcd:
      endpoints:
        - https://etcd-0.etcd.default.svc:2379
        - https://etcd-1.etcd.default.svc:2379
        - https://etcd-2.etcd.default.svc:2379
      credentialsSecretRef:
        name: etcd-client
      switchOver: false
