# Three members with authentication. They reject clients until it is on. root's password follows the Secret, and the
# certificate in guarded-client-tls may read and write all keys. Create more users with etcdctl:
#   kubectl storecluster etcdctl guarded -- --user root:change-me user add alice
apiVersion: v1
kind: Secret
metadata:
  name: guarded-root
stringData:
  password: change-me
---
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: guarded
spec:
  replicas: 3
  storage:
    size: 1Gi
  auth:
    rootSecretRef:
      name: guarded-root
