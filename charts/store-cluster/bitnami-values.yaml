# What to do about each value of Bitnami's etcd chart, for the error message of templates/_checks.tpl. An entry also
# covers the values below it, and the most specific entry applies.
affinity: use spec.podTemplate.spec.affinity
args: use spec.server.extraArgs
auth.client: use spec.tls.client.mode and spec.tls.client.issuer
auth.peer: use spec.tls.peer.issuer; members always use mTLS
auth.rbac: use spec.auth.rootSecretRef, or omit spec.auth to disable authentication
auth.rbac.existingSecret: use spec.auth.rootSecretRef.name
auth.rbac.existingSecretPasswordKey: use spec.auth.rootSecretRef.key
auth.rbac.rootPassword: store the password in a Secret, and use spec.auth.rootSecretRef
auth.token: remove it; the store manages its tokens
autoCompactionMode: use spec.server.autoCompaction
autoCompactionRetention: use spec.server.autoCompaction.retainSeconds or spec.server.autoCompaction.retainRevisions
automountServiceAccountToken: use spec.podTemplate.spec.automountServiceAccountToken
clusterDomain: remove it; members do not depend on the cluster domain
command: use spec.server.extraArgs
commonAnnotations: use spec.inheritedMetadata.annotations
commonLabels: use spec.inheritedMetadata.labels
configuration: use spec.server
containerPorts: remove it; the ports are 2379 (client), 2380 (peer) and 2381 (metrics)
containerSecurityContext: use the container named store in spec.podTemplate.spec.containers
customLivenessProbe: remove it; the operator configures the probes
customReadinessProbe: remove it; the operator configures the probes
customStartupProbe: remove it; the operator configures the probes
defrag: remove it; the store needs no defragmentation
disasterRecovery: use spec.backup
disasterRecovery.cronjob.schedule: use backupSchedules
disasterRecovery.cronjob.snapshotHistoryLimit: use spec.backup.retention
disasterRecovery.pvc: use spec.backup.target.volume.claimName
existingConfigmap: use spec.server
extraDeploy: move the objects to the templates of a parent chart
extraEnvVars: use spec.server or spec.server.extraArgs for ETCD_ variables
extraEnvVarsCM: use spec.server or spec.server.extraArgs for ETCD_ variables
extraEnvVarsSecret: use spec.server or spec.server.extraArgs for ETCD_ variables
extraVolumeMounts: use the container named store in spec.podTemplate.spec.containers
extraVolumes: use spec.podTemplate.spec.volumes
hostAliases: use spec.podTemplate.spec.hostAliases
image: use spec.image with a store image, or remove it to run the operator's default image
image.debug: use spec.server.logLevel
image.pullPolicy: use spec.imagePullPolicy
image.pullSecrets: use spec.podTemplate.spec.imagePullSecrets
initContainers: use spec.podTemplate.spec.initContainers
initialClusterState: remove it; the operator manages the membership
initialClusterToken: remove it; the operator manages the membership
livenessProbe: remove it; the operator configures the probes
logLevel: use spec.server.logLevel
metrics: use spec.monitoring.mode
metrics.podMonitor.additionalLabels: use spec.monitoring.labels
metrics.podMonitor.interval: use spec.monitoring.intervalSeconds
metrics.prometheusRule: use metrics.prometheusRule of the store-operator chart
namespaceOverride: remove it; the cluster runs in the namespace of the release
networkPolicy: use spec.network
nodeAffinityPreset: use spec.podTemplate.spec.affinity
nodeSelector: use spec.podTemplate.spec.nodeSelector
pdb: use spec.disruption.budget
persistence: use spec.storage; members always have a PVC
persistence.size: use spec.storage.size
persistence.storageClass: use spec.storage.storageClassName
persistentVolumeClaimRetentionPolicy: use spec.storage.retentionPolicy
podAffinityPreset: use spec.podTemplate.spec.affinity
podAnnotations: use spec.podTemplate.metadata.annotations
podAntiAffinityPreset: use spec.spread
podLabels: use spec.podTemplate.metadata.labels
podManagementPolicy: remove it; the operator manages the membership
podSecurityContext: use spec.podTemplate.spec.securityContext
preUpgradeJob: remove it; the operator manages the membership
priorityClassName: use spec.podTemplate.spec.priorityClassName
readinessProbe: remove it; the operator configures the probes
removeMemberOnContainerTermination: remove it; the operator manages the membership
replicaCount: use spec.replicas
resources: use spec.resources
resourcesPreset: use spec.resources
runtimeClassName: use spec.podTemplate.spec.runtimeClassName
schedulerName: use spec.podTemplate.spec.schedulerName
service: use spec.services.client
service.port: remove it; the client port is always 2379
service.ports: remove it; the client port is always 2379
serviceAccount: use spec.podTemplate.spec.serviceAccountName
sidecars: use spec.podTemplate.spec.containers
startFromSnapshot: use spec.bootstrap.restore.snapshot
startupProbe: remove it; the operator configures the probes
terminationGracePeriodSeconds: use spec.podTemplate.spec.terminationGracePeriodSeconds
tolerations: use spec.podTemplate.spec.tolerations
topologySpreadConstraints: use spec.spread
updateStrategy: use spec.update
volumePermissions: remove it; the operator sets fsGroup
