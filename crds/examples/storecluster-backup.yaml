# A three-member cluster with continuous backups to S3 and a six-day window for point-in-time recovery (PITR).
#
# Generate the encryption key with `openssl rand -hex 32` and keep a copy outside the cluster. Backups cannot be
# restored without it. If you append an RSA public key to the encryption key, a compromised backup agent cannot read
# older backups; see `kubectl explain storecluster.spec.backup.encryptionKeySecretRef`.
#
# To check that backups are up to date, run `kubectl get storecluster example-backup -o wide`.
apiVersion: v1
kind: Secret
metadata:
  name: example-backup
stringData:
  access-key-id: change-me
  secret-access-key: change-me
  key: change-me-to-what-openssl-rand-hex-32-prints
---
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-backup
spec:
  replicas: 3
  storage:
    size: 1Gi
  backup:
    target:
      s3:
        bucket: backups
        prefix: example
        endpoint: http://minio.minio.svc:9000
        pathStyle: true
        credentialsSecretRef:
          name: example-backup
    encryptionKeySecretRef:
      name: example-backup
    recoveryPointSeconds: 300
---
# An on-demand full backup. Follow its progress with `kubectl get storebackup example-now -w`.
apiVersion: storecluster.io/v1beta1
kind: StoreBackup
metadata:
  name: example-now
spec:
  clusterRef: { name: example-backup }
---
# A nightly full backup at 02:00 in the given time zone. To see the next scheduled run, use
# `kubectl get storebackupschedule example-nightly -o wide`.
apiVersion: storecluster.io/v1beta1
kind: StoreBackupSchedule
metadata:
  name: example-nightly
spec:
  clusterRef: { name: example-backup }
  schedule: "0 2 * * *"
  timeZone: Europe/Lisbon
  startingDeadlineSeconds: 7200
  historyLimit:
    succeeded: 14
