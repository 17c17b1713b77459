# A suspended cluster. All members are stopped, and their volumes are retained. To resume the cluster, run:
#   kubectl patch storecluster example-suspended --type merge -p '{"spec":{"suspend":false}}'
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-suspended
spec:
  suspend: true
  replicas: 3
  storage:
    size: 1Gi
