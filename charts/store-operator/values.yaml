# Number of operator replicas. With leader election, one replica is active and the others are on standby.
replicaCount: 2

image:
  repository: localhost/store-operator
  # Operator image tag. Defaults to the chart's appVersion.
  tag: ""
  # Operator image digest (sha256:...). Takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
# Image pull Secrets for the operator pods only. For member pods, create the Secret in the StoreCluster's namespace and
# list it in spec.podTemplate.spec.imagePullSecrets.
imagePullSecrets: []

defaults:
  # Store image for StoreClusters that do not set spec.image.
  storeImage: localhost/store:dev

nameOverride: ""
fullnameOverride: ""

crds:
  # Install and upgrade the CustomResourceDefinitions with the chart.
  enabled: true
  # Keep the CRDs when the chart is uninstalled. Deleting the CRDs deletes every StoreCluster.
  keep: true

# Namespaces to watch. If empty, the operator watches all namespaces. Otherwise, the chart creates a Role in each listed
# namespace instead of a ClusterRole.
watchNamespaces: []

# If leader election is disabled, the chart ignores replicaCount and runs a single replica.
leaderElection:
  enabled: true

# Number of StoreClusters to reconcile concurrently.
workers: 4
# Maximum number of StoreClusters to update concurrently after the operator or defaults.storeImage has changed. Each
# StoreCluster keeps its current image until its rolling update starts, within its spec.update.windows.
maxConcurrentRollouts: 3
# Log level of the operator: Trace, Debug, Information, Warning or Error.
logLevel: Information

serviceAccount:
  create: true
  # Name of the ServiceAccount. Defaults to the full name of the release.
  name: ""
  annotations: {}
rbac:
  create: true
  # Add permissions for StoreCluster resources to the built-in view, edit and admin ClusterRoles.
  aggregateClusterRoles: true
  # Namespaces in which the operator can access Secrets. StoreClusters work only in these namespaces, because every
  # cluster needs certificates. If empty, the operator can access Secrets wherever it has write access. Ignored if
  # watchNamespaces is set.
  secretNamespaces: []
  # Allow the operator to manage cert-manager Certificates. Required for StoreClusters that use issuer.certManager in
  # spec.tls.
  certManager: false
  # Allow the operator to manage PodMonitors. Required for StoreClusters that set spec.monitoring.mode to PodMonitor.
  podMonitors: false
  # Namespaces in which the operator has write access and can therefore manage StoreClusters. Read access remains
  # cluster-wide. If empty, the operator has write access in all namespaces.
  writeNamespaces: []

# Limits that prevent a StoreCluster from affecting other namespaces; see operator/docs/threat-model.md. A trailing * in
# an issuer or URL matches any suffix.
limits:
  # Cluster-scoped cert-manager issuers (KIND/NAME) that are allowed for client-facing certificates. If empty, all
  # issuers are allowed.
  issuers: []
  # Cluster-scoped cert-manager issuers that are allowed for peer certificates. If empty, none are allowed.
  peerIssuers: []
  # DNS suffixes that can be requested from cluster-scoped issuers. If empty, all names are allowed except those that
  # belong to other namespaces.
  dnsSuffixes: []
  # Values of spec.bootstrap.restore.snapshot.url that are allowed to resolve to a private address, such as
  # https://files.internal/*.
  snapshotUrls: []

networkPolicies:
  # Create a NetworkPolicy for each StoreCluster.
  enabled: true
  # Namespaces that are allowed to scrape members. If empty, pods in any namespace are allowed if they have the label
  # app.kubernetes.io/name=prometheus. For a cluster with spec.tenants, such pods must run in the cluster's namespace or
  # in the namespace "monitoring".
  monitoringNamespaces: []

# Optional ValidatingAdmissionPolicies; see operator/docs/threat-model.md. They require Kubernetes 1.30, or 1.29 with
# the ValidatingAdmissionPolicy feature gate enabled.
admissionPolicies:
  # Restricts the images and pod templates of StoreClusters.
  tenants:
    enabled: false
    # Selects the namespaces to which the policy applies. If empty, it applies to all namespaces.
    namespaceSelector: {}
    # Allowed image repositories, such as registry.example/approved/*. The repository of defaults.storeImage is always
    # allowed.
    images: []
    # Fields that a StoreCluster is allowed to set in spec.podTemplate.spec.
    podFields:
      - affinity
      - imagePullSecrets
      - nodeSelector
      - priorityClassName
      - securityContext
      - terminationGracePeriodSeconds
      - tolerations
      - topologySpreadConstraints
  # Limits what the operator's ServiceAccount can write. If enabled, all member pods must meet the restricted Pod
  # Security Standard.
  operator:
    enabled: false
    # Namespaces in which all writes by the operator are denied.
    deniedNamespaces: [kube-system]
    # The cluster's DNS domain. The Service of a StoreTenant may point only to a Service in this domain.
    clusterDomain: cluster.local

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
# Evict an operator pod from a failed node after 30 seconds instead of the default five minutes, because the operator is
# needed to recover from node failures.
tolerations:
  - key: node.kubernetes.io/not-ready
    operator: Exists
    effect: NoExecute
    tolerationSeconds: 30
  - key: node.kubernetes.io/unreachable
    operator: Exists
    effect: NoExecute
    tolerationSeconds: 30
# Affinity of the operator pods. If empty, the chart uses preferred anti-affinity to spread them across nodes.
affinity: {}
extraArgs: []
extraEnv: []

metrics:
  # Require a bearer token that is authorized to get /metrics. The operator's metrics reveal the names of all
  # StoreClusters.
  auth: false
  service:
    enabled: true
    port: 8080
    annotations: {}
  # serviceMonitor, podMonitor and prometheusRule require the Prometheus Operator CRDs.
  # The ServiceMonitor scrapes the operator through the metrics Service.
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  # The PodMonitor scrapes all members as job etcd/NAMESPACE/CLUSTER, and their backup agents as job
  # backup/NAMESPACE/CLUSTER.
  podMonitor:
    enabled: false
    interval: 15s
    labels: {}
  # The PrometheusRule contains the alerts for StoreClusters, members, backups and the operator.
  prometheusRule:
    enabled: false
    labels: {}
    # Base URL that is prepended to each alert's runbook_url, which is a path relative to the repository root. Example:
    # https://git.example.com/storecluster/blob/main
    runbookBaseUrl: ""
  # Installs the Grafana dashboards as ConfigMaps. The Grafana sidecar discovers them by these labels.
  dashboards:
    enabled: false
    labels:
      grafana_dashboard: "1"
    annotations: {}
