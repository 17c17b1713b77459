# A cluster that shows the default TLS settings: mTLS for clients and peers, with self-signed CAs.
# Applications mount the Secret example-tls-client-tls. See operator/docs/security.md.
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-tls
spec:
  replicas: 3
  storage:
    size: 1Gi
  tls:
    client:
      # The other modes are Server, Permissive and Plaintext. To enable or disable TLS without downtime, switch to
      # Permissive first.
      mode: Mutual
      issuer:
        selfSigned: { validityHours: 2160, caValidityHours: 43800 }
    # The maximum time that a client CA rotation waits for your confirmation (180 days).
    caOverlapSeconds: 15552000
    # Rotates the CAs that were created before this time.
    # rotateCABefore: "2026-11-27T08:00:00Z"
