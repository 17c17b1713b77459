apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: orders
spec:
  auth:
    rootSecretRef: { name: orders-root }
  tls:
    client: {}
  backup:
    target:
      s3:
        bucket: backups
        prefix: shop/orders
        endpoint: http://minio.example:9000
        region: eu-1
        pathStyle: true
        credentialsSecretRef: { name: backup-credentials }
    encryptionKeySecretRef: { name: backup-key }
    fullIntervalSeconds: 43200
    incrementalIntervalSeconds: 5
    recoveryPointSeconds: 120
    retention: { pitrDays: 20, hourly: 12, daily: 14, weekly: 8, minimum: 3 }
    verification: { intervalSeconds: 86400 }
    resources:
      requests: { cpu: 50m, memory: 128Mi }
    scratchSize: 40Gi
