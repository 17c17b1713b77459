# A three-member cluster that is bootstrapped from an etcd snapshot, created with `etcdctl snapshot save etcd.db`. This
# example reads the snapshot from a PVC. To read it from a bucket, use `from: { s3: ... }`. To download it, set only
# `url: https://files.example/etcd.db`.
# Follow the progress with `kubectl get storecluster example-migrated -w`.
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-migrated
spec:
  replicas: 3
  storage:
    size: 8Gi
  bootstrap:
    restore:
      snapshot:
        from:
          volume:
            claimName: old-etcd
        path: etcd.db
