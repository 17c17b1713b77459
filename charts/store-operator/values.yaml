# Operator pods. With leader election one acts and the others stand by.
replicaCount: 2

image:
  repository: localhost/store-operator
  # The chart's appVersion when empty.
  tag: ""
  # sha256:...; decides over the tag.
  digest: ""
  pullPolicy: IfNotPresent
# Of the operator's pods. Members need podTemplate.spec.imagePullSecrets, and that Secret in their own namespace.
imagePullSecrets: []

defaults:
  # Image of StoreClusters that name none.
  storeImage: localhost/store:dev

nameOverride: ""
fullnameOverride: ""

crds:
  # Install and upgrade the CustomResourceDefinitions with the chart.
  enabled: true
  # Leave them, and with them every StoreCluster, when the chart is uninstalled.
  keep: true

# Namespaces to watch; all of them when empty. Listed ones get Roles, and no ClusterRole is made.
watchNamespaces: []

# Without it there is one pod, whatever replicaCount says.
leaderElection:
  enabled: true

# StoreClusters worked on at once.
workers: 4
# StoreClusters that take up a new defaults.storeImage, or pods of a new operator, at a time.
maxConcurrentRollouts: 3
# Trace, Debug, Information, Warning or Error.
logLevel: Information

serviceAccount:
  create: true
  # The release's full name when empty.
  name: ""
  annotations: {}
rbac:
  create: true
  # Let the built-in view, edit and admin roles include StoreClusters.
  aggregateClusterRoles: true
  # Restricts the operator's access to Secrets to these namespaces. StoreClusters work only there, because each needs certificates.
  # If empty, it has access wherever it may write. Ignored with watchNamespaces.
  secretNamespaces: []
  # Let the operator make Certificates of cert-manager, for StoreClusters with spec.tls and issuer.certManager.
  certManager: false
  # Let the operator make PodMonitors, for StoreClusters with spec.monitoring.mode: PodMonitor.
  podMonitors: false
  # Namespaces in which the operator may write. It reads in all of them, and looks after StoreClusters in these alone. All when empty.
  writeNamespaces: []

# Protects other namespaces; see operator/docs/SECURITY.md. A trailing * in an issuer or URL matches any suffix.
limits:
  # Cluster-scoped cert-manager issuers, as KIND/NAME, for client-facing certificates. All when empty.
  issuers: []
  # The same for peer certificates. None when empty.
  peerIssuers: []
  # Names that may be requested from those issuers. All except those of other namespaces when empty.
  dnsSuffixes: []
  # Bootstrap snapshots that may be on a private address, such as https://files.internal/*.
  snapshotUrls: []

networkPolicies:
  # Keep a NetworkPolicy for each StoreCluster.
  enabled: true
  # Where Prometheus is; pods with the label app.kubernetes.io/name=prometheus, in any namespace, when empty.
  monitoringNamespaces: []

# ValidatingAdmissionPolicies; see operator/docs/SECURITY.md. They need Kubernetes 1.30, or 1.29 with the feature enabled.
admissionPolicies:
  # Restricts the images and pod templates of StoreClusters.
  tenants:
    enabled: false
    # The namespaces in which it applies; all when empty.
    namespaceSelector: {}
    # Allowed repositories in addition to that of defaults.storeImage, such as registry.example/approved/*.
    images: []
    # Allowed fields of podTemplate.spec.
    podFields:
      - affinity
      - imagePullSecrets
      - nodeSelector
      - priorityClassName
      - securityContext
      - terminationGracePeriodSeconds
      - tolerations
      - topologySpreadConstraints
  # Limits what the operator's ServiceAccount can write. Every member's pod must then meet the restricted profile.
  operator:
    enabled: false
    # Namespaces in which it can write nothing.
    deniedNamespaces: [kube-system]

podAnnotations: {}
podLabels: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  seccompProfile:
    type: RuntimeDefault
containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

resources:
  requests:
    cpu: 50m
    memory: 128Mi
  limits:
    memory: 512Mi

priorityClassName: ""
nodeSelector: {}
# An operator on a lost node gives way after half a minute: Kubernetes itself would wait for five, and lost nodes are what
# the operator is for.
tolerations:
  - key: node.kubernetes.io/not-ready
    operator: Exists
    effect: NoExecute
    tolerationSeconds: 30
  - key: node.kubernetes.io/unreachable
    operator: Exists
    effect: NoExecute
    tolerationSeconds: 30
# When empty, pods of the operator prefer different nodes.
affinity: {}
extraArgs: []
extraEnv: []

metrics:
  # Ask who reads the operator's metrics, as they name all StoreClusters: a bearer token that may get /metrics.
  auth: false
  service:
    enabled: true
    port: 8080
    annotations: {}
  # These need the CRDs of the Prometheus operator.
  # Scrapes the operator through the Service.
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  # Scrapes every member of every StoreCluster, as job etcd/NAMESPACE/CLUSTER.
  podMonitor:
    enabled: false
    interval: 15s
    labels: {}
  # Alerts on StoreClusters, the operator and members.
  prometheusRule:
    enabled: false
    labels: {}
  # Grafana dashboards as ConfigMaps, found by the label that Grafana's sidecar looks for.
  dashboards:
    enabled: false
    labels:
      grafana_dashboard: "1"
    annotations: {}
