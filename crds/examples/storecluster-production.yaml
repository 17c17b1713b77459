# A three-member production cluster with one member per node, mTLS, authentication and encrypted backups. Rolling
# updates start on Saturdays at 02:00, and the volumes are retained if the StoreCluster is deleted.
# Run `kubectl explain storecluster.spec` for a description of each field.
#
# Before you apply this file:
# - Replace every change-me value. Run `openssl rand -hex 32` once for the password and once for the encryption key.
# - Keep a copy of the encryption key outside the cluster. Backups cannot be restored without it.
# - Set your bucket and its endpoint. For Amazon S3, omit endpoint and pathStyle.
# - Make sure that three nodes each have 4Gi of free memory.
apiVersion: v1
kind: Secret
metadata:
  name: production-root
stringData:
  password: change-me
---
apiVersion: v1
kind: Secret
metadata:
  name: production-backup
stringData:
  access-key-id: change-me
  secret-access-key: change-me
  key: change-me-to-what-openssl-rand-hex-32-prints
---
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: production
spec:
  replicas: 3
  storage:
    size: 24Gi
  resources:
    requests: { cpu: "1", memory: 4Gi }
    limits: { memory: 4Gi }
  server:
    quota: 8Gi
    autoCompaction: { retainSeconds: 3600 }
  auth:
    rootSecretRef: { name: production-root }
  backup:
    target:
      s3:
        bucket: backups
        prefix: production
        endpoint: http://minio.minio.svc:9000
        pathStyle: true
        credentialsSecretRef: { name: production-backup }
    encryptionKeySecretRef: { name: production-backup }
  spread:
    - { key: kubernetes.io/hostname, mode: Required }
  update:
    onFailure: Rollback
    windows:
      - { schedule: "0 2 * * 6", timeZone: Europe/Lisbon, durationSeconds: 14400 }
  inheritedMetadata:
    labels: { team: payments }
