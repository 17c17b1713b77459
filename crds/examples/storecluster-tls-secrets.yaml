# A cluster that uses certificates that you manage. Members reload updated Secrets without a restart, and the
# CertificatesReady condition reports any problems. Each Secret must contain tls.crt, tls.key and ca.crt:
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
          # The server certificate must be valid for *.example-secrets-peers.default.svc, which the operator connects
          # to, and for every name that clients use, such as example-secrets.default.svc.
          memberSecretRef: { name: example-members }
          # The operator's certificate must allow client authentication. Defaults to the members' Secret.
          operatorSecretRef: { name: example-operator }
    peer:
      issuer:
        provided:
          # The peer certificate must be valid for *.example-secrets-peers.default.svc and allow both server and client
          # authentication.
          memberSecretRef: { name: example-peers }
