# A new cluster that is restored from the StoreBackup example-now (see storecluster-backup.yaml). This works even if the
# source cluster has been deleted, because the StoreBackup's status records the backup target and the required Secrets.
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-by-name
spec:
  replicas: 3
  storage:
    size: 1Gi
  bootstrap:
    restore:
      backupRef: { name: example-now }
