# The spec of the StoreCluster. Omitted fields use the operator's defaults: three members, 8Gi volumes and mTLS.
# Run `kubectl explain storecluster.spec --recursive` to list the fields.
#
# The name in a reference, such as auth.rootSecretRef.name, and claimName are rendered as templates.
spec: {}
#  replicas: 3
#  storage: { size: 8Gi }
#  tls:
#    client: { mode: Plaintext }
#  auth:
#    rootSecretRef: { name: "{{ .Release.Name }}-etcd", key: etcd-root-password }
#  shadow:    # Follows an existing etcd read-only, and adds backups, history and undo to it.
#    endpoints: ["https://etcd.example.com:2379"]
#    credentialsSecretRef: { name: etcd-client }

# StoreBackupSchedules by name. Each value is the spec of a schedule without clusterRef. Requires spec.backup.
backupSchedules: {}
#  nightly: { schedule: "0 2 * * *", timeZone: Europe/Lisbon }

# The StoreCluster and its client Service have the same name, of at most 40 characters. It is the release name if the
# chart is installed on its own, and RELEASE-ALIAS if the chart is a dependency. nameOverride replaces the alias, and
# fullnameOverride replaces the whole name. Changing the name creates a new, empty cluster.
nameOverride: ""
fullnameOverride: ""

# Metadata of the StoreCluster and its schedules. For pods, Services and PVCs, use spec.inheritedMetadata.
labels: {}
annotations: {}

# The values in this section that only the parent chart reads, such as [prefix, service.port]. Any other value that
# this chart does not use is an error.
parentValues: []

# The pod of `helm test`, which checks the cluster's health through the client Service.
tests:
  enabled: true
  # An image that contains etcdctl. Use the same image as in the operator chart's defaults.storeImage.
  image: localhost/store:dev
