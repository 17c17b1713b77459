# A read-only shadow of a running etcd cluster, with continuous backups. The Secret etcd-client must contain ca.crt,
# tls.crt and tls.key if etcd uses TLS, and etcd-root-password if authentication is enabled. See
# operator/docs/shadow.md.
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-shadow
spec:
  replicas: 3
  shadow:
    endpoints:
      - https://etcd-0.etcd.default.svc:2379
      - https://etcd-1.etcd.default.svc:2379
      - https://etcd-2.etcd.default.svc:2379
    credentialsSecretRef:
      name: etcd-client
  # Omit this section if etcd does not have authentication enabled.
  auth:
    rootSecretRef:
      name: etcd-client
      key: etcd-root-password
  backup:
    target:
      s3:
        bucket: backups
        prefix: example-shadow
        credentialsSecretRef:
          name: example-backup
    encryptionKeySecretRef:
      name: example-backup
