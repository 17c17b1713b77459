# A Kamaji DataStore for the StoreCluster in crds/examples/storecluster-kamaji.yaml, in the namespace stores. To use it,
# set spec.dataStore of a TenantControlPlane to storecluster. For another StoreCluster, take the endpoints and the
# Secret's name from its status.tenants.dataStore.
apiVersion: kamaji.clastix.io/v1alpha1
kind: DataStore
metadata:
  name: storecluster
spec:
  driver: etcd
  endpoints:
    - kamaji.stores.svc:2379
  tlsConfig:
    certificateAuthority:
      certificate:
        secretReference: { namespace: stores, name: kamaji-datastore, keyPath: ca.crt }
      privateKey:
        secretReference: { namespace: stores, name: kamaji-datastore, keyPath: ca.key }
    clientCertificate:
      certificate:
        secretReference: { namespace: stores, name: kamaji-datastore, keyPath: tls.crt }
      privateKey:
        secretReference: { namespace: stores, name: kamaji-datastore, keyPath: tls.key }
