# A tenant of the cluster in storecluster-tenants.yaml. Set clusterRef.namespace if the cluster is in another namespace.
# Clients connect to status.endpoints with ca.crt, tls.crt and tls.key from the Secret shop-etcd.
apiVersion: storecluster.io/v1beta1
kind: StoreTenant
metadata:
  name: shop
spec:
  clusterRef:
    name: shared
  quota: 500Mi
  secret:
    name: shop-etcd
    format: TLS
  deletionPolicy: Retain
