# Three members that take the place of a running etcd. They follow it and serve nobody until switchOver is true. The
# Secret has ca.crt, tls.crt and tls.key where etcd speaks https, and etcd-root-password where authentication is on.
# `kubectl wait storecluster/example-follower --for=condition=Ready` ends when the copy keeps up.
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
      # Also serves plaintext clients. Choose the mode that etcd's clients use today; the default is Mutual.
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
