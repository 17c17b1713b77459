apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: orders
spec:
  resources:
    requests: { cpu: 1250m, memory: 1Gi }
  bootstrap:
    restore:
      from:
        azure:
          container: backups
          prefix: shop/orders
          account: shop
          endpoint: http://azurite.example:10000/shop
          credentialsSecretRef: { name: azure }
      encryptionKeySecretRef: { name: backup-key, key: old }
      backupSetID: cafe
      time: "2026-11-27T20:34:00Z"
  backup:
    target:
      volume: { claimName: backups }
    verification: { mode: None }
