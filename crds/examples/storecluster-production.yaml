# Three members for a team that is woken at night: spread over nodes without exception, encrypted, asking everybody who
# they are, backed up, updated on Saturdays at two, and their volumes kept when somebody deletes the StoreCluster.
# `kubectl explain storecluster.spec` says more of each field.
#
# Before you apply it:
# - replace each change-me; `openssl rand -hex 32` makes the password and, run once more, the key
# - keep a copy of the key elsewhere: without it no backup can be restored
# - name your bucket and its endpoint; leave endpoint and pathStyle out for Amazon
# - have three nodes with 4Gi of free memory each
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
    size: 20Gi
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
