# TLS with certificates that you manage. Members load new contents without a restart, and the condition
# CertificatesReady reports problems. Each Secret contains tls.crt, tls.key and ca.crt:
#   kubectl create secret generic example-members --from-file=tls.crt --from-file=tls.key --from-file=ca.crt
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-secrets
spec:
  replicas: 3
  storage:
    size: 1Gi
  tls:
    client:
      issuer:
        provided:
          # For *.example-secrets-peers.default.svc (the operator dials it), and for whatever else clients dial, such as example-secrets.default.svc.
          memberSecretRef: { name: example-members }
          # Good for clients. The members' own when it is left out.
          operatorSecretRef: { name: example-operator }
    peer:
      issuer:
        provided:
          # For *.example-secrets-peers.default.svc, good for servers and clients.
          memberSecretRef: { name: example-peers }
