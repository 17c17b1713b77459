# A cluster that hosts tenants. It accepts StoreTenants from its own namespace, from the namespace shop, and from every
# namespace with the label example.com/hosted=true. See storetenant.yaml and operator/docs/tenants.md.
apiVersion: v1
kind: Secret
metadata:
  name: shared-root
stringData:
  password: change-me
---
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: shared
spec:
  replicas: 3
  storage:
    size: 10Gi
  auth:
    rootSecretRef:
      name: shared-root
  tenants:
    allowedNamespaces:
      names: [shop]
      selector:
        matchLabels:
          example.com/hosted: "true"
    defaultQuota: 200Mi
    maxQuota: 1Gi
