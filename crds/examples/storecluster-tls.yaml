# The TLS settings with their defaults: mTLS for clients and members, with self-signed CAs.
# Applications mount the Secret example-tls-client-tls. See operator/docs/secure.md.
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
      # Or Server, Permissive, Plaintext. Go through Permissive to turn TLS on or off without downtime.
      mode: Mutual
      issuer:
        selfSigned: { validityHours: 2160, caValidityHours: 43800 }
    # How long a client CA rotation waits for your confirmation: 180 days.
    caOverlapSeconds: 15552000
    # Rotates the CAs that were created before this time.
    # rotateCABefore: "2026-11-27T08:00:00Z"
