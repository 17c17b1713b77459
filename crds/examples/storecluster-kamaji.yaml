# A cluster for Kamaji. Each control plane that Kamaji creates becomes a tenant with its own quota, limits and metrics.
# Apply this file in the namespace stores, and then apply operator/integrations/kamaji-datastore.yaml.
apiVersion: v1
kind: Secret
metadata:
  name: kamaji-root
stringData:
  password: change-me
---
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: kamaji
spec:
  replicas: 3
  storage:
    size: 24Gi
  # Enough for 16 API servers. In production, request as much memory as the limit.
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 2Gi }
  server:
    # Enough for 16 control planes with the default quota below.
    quota: 8Gi
  auth:
    rootSecretRef:
      name: kamaji-root
  tenants:
    roleTenants: true
    defaultQuota: 500Mi
    # Creates the Secret kamaji-datastore, which grants full access to the cluster.
    dataStoreSecret: true
