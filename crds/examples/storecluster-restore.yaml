# A new cluster that is restored to a point in time from the backups of example-backup. It requires the Secret from
# storecluster-backup.yaml. Omit the time field to restore the latest state. If the backups were encrypted with a public
# key, encryptionKeySecretRef must refer to a Secret that contains the private key.
# Follow the progress with `kubectl get storecluster example-restored -w`.
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-restored
spec:
  replicas: 3
  storage:
    size: 1Gi
  bootstrap:
    restore:
      from:
        s3:
          bucket: backups
          prefix: example
          endpoint: http://minio.minio.svc:9000
          pathStyle: true
          credentialsSecretRef:
            name: example-backup
      encryptionKeySecretRef:
        name: example-backup
      time: "2026-11-27T20:34:00Z"
