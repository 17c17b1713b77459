- spec: { tls: {} }
- spec: { tls: { client: { mode: Plaintext } } }
- { old: { tls: { client: { mode: Plaintext } } }, spec: { tls: { client: { mode: Permissive } } } }
- { old: { tls: { client: { mode: Permissive } } }, spec: { tls: { client: { mode: Plaintext } } } }
- { old: { tls: { client: { mode: Permissive } } }, spec: { tls: { client: { mode: Server } } } }
- { old: { tls: { client: { mode: Permissive } } }, spec: {} }
- { old: {}, spec: { tls: { client: { mode: Permissive } } } }
- { old: {}, spec: { tls: { client: { mode: Server } } } }
- { old: { tls: { client: { mode: Server } } }, spec: {} }
- old: { tls: { client: { mode: Plaintext } } }
  spec: {}
  rejected: set it to Permissive first
- old: { tls: { client: { mode: Plaintext } } }
  spec: { tls: { client: { mode: Server } } }
  rejected: set it to Permissive first
- old: {}
  spec: { tls: { client: { mode: Plaintext } } }
  rejected: set it to Permissive first
- old: { tls: { client: { mode: Server } } }
  spec: { tls: { client: { mode: Plaintext } } }
  rejected: set it to Permissive first
- old: {}
  spec: { tls: { client: { issuer: { selfSigned: { validityHours: 24 } } } } }
- old: { tls: { client: { mode: Plaintext } } }
  spec: { tls: { client: { mode: Permissive, issuer: { certManager: { issuerRef: { name: a } } } } } }
- old: {}
  spec: { tls: { client: { issuer: { certManager: { issuerRef: { name: a } } } } } }
  rejected: "tls.client.mode is Plaintext"
- old: { tls: { client: { mode: Plaintext, issuer: { certManager: { issuerRef: { name: a } } } } } }
  spec: { tls: { client: { mode: Plaintext } } }
  rejected: "only if it is currently selfSigned"
- old: { tls: { peer: { issuer: { provided: { memberSecretRef: { name: a } } } } } }
  spec: {}
  rejected: tls.peer.issuer is immutable
- spec: { tls: { peer: { issuer: {} } } }
  rejected: "exactly one of 'selfSigned', 'provided' and 'certManager'"
- spec: { tls: { client: { issuer: { selfSigned: {}, provided: { memberSecretRef: { name: a } } } } } }
  rejected: "exactly one of 'selfSigned', 'provided' and 'certManager'"
- spec: { tls: { peer: { issuer: { selfSigned: { validityHours: 2, caValidityHours: 5 } } } } }
  rejected: at least three times validityHours
- spec: { tls: { rotateCABefore: "2026-11-27T08:00:00Z" } }
- spec: { tls: { rotateCABefore: "2026-02-31T08:00:00Z" } }
  rejected: rotateCABefore
- spec:
    tls:
      rotateCABefore: "2026-11-27T08:00:00Z"
      client: { issuer: { provided: { memberSecretRef: { name: a } } } }
      peer: { issuer: { provided: { memberSecretRef: { name: a } } } }
  rejected: applies only to selfSigned issuers
- spec: { tls: { client: { trustBundle: { configMapRef: { name: a, key: trust-bundle.pem } } } } }
- spec: { tls: { client: { trustBundle: {} } } }
  rejected: "exactly one of 'configMapRef' and 'secretRef'"
- spec: { tls: { client: { trustBundle: { configMapRef: { name: a }, secretRef: { name: a } } } } }
  rejected: "exactly one of 'configMapRef' and 'secretRef'"
- spec: { tls: { peer: { trustBundle: { secretRef: { name: a } } } } }
  rejected: requires a provided or certManager issuer
- spec:
    tls:
      peer: { issuer: { provided: { memberSecretRef: { name: a } } }, trustBundle: { secretRef: { name: a } } }
- spec: { tls: { distrustedCAs: [0123456789abcdef0123456789abcdef01234567] } }
- spec: { tls: { distrustedCAs: ["01:23:45"] } }
  rejected: distrustedCAs
