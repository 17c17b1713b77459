# A three-member cluster with the default image. Follow its bootstrap with `kubectl get storecluster example -w`.
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example
spec:
  replicas: 3
  storage:
    size: 1Gi
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 1Gi
