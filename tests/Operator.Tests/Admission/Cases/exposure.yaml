- spec: { services: { client: { type: LoadBalancer }, members: {} } }
- spec: { tls: { client: { mode: Plaintext } }, services: { client: { type: ClusterIP } } }
- spec: { tls: { client: { mode: Plaintext } }, services: { client: { type: LoadBalancer } } }
  rejected: services.allowUnauthenticated
- spec: { tls: { client: { mode: Server } }, services: { client: { type: NodePort }, allowUnauthenticated: false } }
  rejected: services.allowUnauthenticated
- spec: { tls: { client: { mode: Permissive } }, services: { members: {} } }
  rejected: services.allowUnauthenticated
- spec: { tls: { client: { mode: Plaintext } }, services: { client: { type: NodePort }, allowUnauthenticated: true } }
- spec: { tls: { client: { mode: Permissive } }, auth: { rootSecretRef: { name: root } }, services: { members: {} } }
- old: { tls: { client: { mode: Server } }, auth: { rootSecretRef: { name: root } }, services: { members: {} } }
  spec: { tls: { client: { mode: Server } }, services: { members: {} } }
  rejected: services.allowUnauthenticated
