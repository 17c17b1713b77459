# A three-member cluster with authentication. Members reject clients until authentication is enabled. The operator keeps
# the root password in sync with the Secret. The certificate in guarded-client-tls has read and write access to all
# keys. Create additional users with etcdctl:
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
