# A cluster whose certificates are issued by cert-manager. Install the operator's chart with rbac.certManager=true.
# Applications mount the Secret example-cert-manager-client-tls. If the issuer does not provide ca.crt, as the CA, Vault
# and Venafi issuers do, set trustBundle.
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-cert-manager
spec:
  replicas: 3
  storage:
    size: 1Gi
  tls:
    client:
      issuer:
        certManager:
          issuerRef: { name: clients, kind: ClusterIssuer }
          validityHours: 2160
    peer:
      issuer:
        certManager:
          issuerRef: { name: peers }
    extraSANs: [store.example]
