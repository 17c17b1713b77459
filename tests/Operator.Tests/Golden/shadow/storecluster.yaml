apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: orders
spec:
  replicas: 1
  shadow:
    endpoints: [https://etcd-0.etcd.shop.svc:2379, https://etcd-1.etcd.shop.svc:2379]
    credentialsSecretRef: { name: etcd-client }
    rateLimit: 16Mi
    verificationIntervalSeconds: 600
  auth:
    rootSecretRef: { name: etcd-client, key: etcd-root-password }
  backup:
    target:
      volume: { claimName: backups }
    unencrypted: true
