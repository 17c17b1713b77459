apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: orders
spec:
  server:
    logLevel: Warn
  tls:
    client:
      mode: Mutual
      issuer:
        selfSigned: { validityHours: 720, caValidityHours: 8760 }
    peer: {}
    extraSANs: [store.example, 192.0.2.7]
