- spec:
    podTemplate:
      metadata:
        labels: { team: payments, app.kubernetes.io/part-of: shop }
        annotations: { vault.hashicorp.com/agent-inject: "true" }
      spec:
        serviceAccountName: backups
        hostAliases: [{ ip: 192.0.2.1, hostnames: [s3.internal] }]
        securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
        topologySpreadConstraints: [{ topologyKey: rack, maxSkew: 1, whenUnsatisfiable: DoNotSchedule }]
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - { topologyKey: rack, labelSelector: { matchLabels: { app: kafka } } }
        volumes:
          - { name: tls-certs, secret: { secretName: certs } }
          - { name: backup-scratch, emptyDir: { sizeLimit: 2Gi } }
        initContainers:
          - { name: proxy, image: proxy, restartPolicy: Always, resources: { limits: { cpu: 0.5, memory: 64Mi } } }
          - { name: restore, env: [{ name: HTTPS_PROXY, value: "http://localhost:3128" }] }
        containers:
          - name: store
            envFrom: [{ configMapRef: { name: settings } }]
            startupProbe: { failureThreshold: 900 }
            ports: [{ name: debug, containerPort: 6060 }]
            volumeMounts: [{ name: tls-certs, mountPath: /database }]
          - { name: backup-agent, resources: { requests: { cpu: 1 } } }
          - { name: du, image: du, volumeMounts: [{ name: data, mountPath: /data, readOnly: true }] }
- spec: { podTemplate: { spec: { containers: [{ name: a, image: a, volumMounts: [] }] } } }
  rejected: volumMounts
- spec: { podTemplate: { spec: { volumes: [{ name: a, emptyDir: { sizeLimit: 1GB } }] } } }
  rejected: sizeLimit
- spec: { podTemplate: { spec: { containers: [{ name: a }] } } }
  rejected: "an additional container must set 'image'"
- spec: { podTemplate: { spec: { containers: [{ name: store, image: a }] } } }
  rejected: because they use spec.image
- spec: { podTemplate: { spec: { containers: [{ name: backup-agent, args: [a] }] } } }
  rejected: the operator sets the command and args
- spec: { podTemplate: { spec: { initContainers: [{ name: restore, restartPolicy: Always }] } } }
  rejected: the operator manages the restartPolicy
- spec: { podTemplate: { spec: { containers: [{ name: store, ports: [{ name: grpc, containerPort: 2379 }] }] } } }
  rejected: refer to the operator's ports by name
- spec: { podTemplate: { spec: { containers: [{ name: store, volumeMounts: [{ name: a, mountPath: /data/a }] }] } } }
  rejected: choose another mountPath
- spec: { podTemplate: { spec: { containers: [{ name: store, env: [{ name: ETCD_NAME, value: a }] }] } } }
  rejected: use spec.server.extraArgs
- spec: { podTemplate: { spec: { containers: [{ name: restore }] } } }
  rejected: move the entry to initContainers
- spec: { podTemplate: { spec: { initContainers: [{ name: store }] } } }
  rejected: "move the entry to the 'containers' list"
- spec: { podTemplate: { spec: { volumes: [{ name: data, emptyDir: {} }] } } }
  rejected: choose another name
- spec: { podTemplate: { spec: { subdomain: a } } }
  rejected: set by the StatefulSet
- spec: { podTemplate: { spec: { restartPolicy: Never } } }
  rejected: remove activeDeadlineSeconds and restartPolicy
- spec: { podTemplate: { metadata: { labels: { storecluster.io/cluster: other } } } }
  rejected: use another key
- spec: { inheritedMetadata: { labels: { app.kubernetes.io/name: other } } }
  rejected: use another key
