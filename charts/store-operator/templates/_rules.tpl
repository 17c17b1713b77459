{{/*
The minimal permissions that the operator needs in a watched namespace. tests/Operator.Tests/Chart/RoleTests.cs compares
them with the operator's API calls. Access to Secrets is defined separately below.
*/}}
{{- define "store-operator.readRules" -}}
- apiGroups: [storecluster.io]
  resources: [storeclusters, storebackups, storebackupschedules, storerestores, storetenants]
  verbs: [get, list, watch]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch]
- apiGroups: [apps]
  resources: [controllerrevisions]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [services]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch]
{{- if dig "networkPolicies" "enabled" true .Values.AsMap }}
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch]
{{- end }}
- apiGroups: [""]
  resources: [events]
  verbs: [list]
# Used to check that a member's new pod will be admitted before the old pod is deleted.
- apiGroups: [""]
  resources: [resourcequotas, limitranges]
  verbs: [list]
# Used to match the namespace of a StoreTenant against spec.tenants.allowedNamespaces.selector.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]
# Used to detect whether another running installation of the operator manages a namespace.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get]
{{- end -}}

{{/*
Used to detect that a volume's node is lost, and to spread members. These resources are cluster-scoped, so the operator
runs without them if watchNamespaces is set.
*/}}
{{- define "store-operator.nodeRules" -}}
- apiGroups: [""]
  resources: [nodes]
  verbs: [list]
- apiGroups: [""]
  resources: [persistentvolumes]
  verbs: [get]
{{- end -}}

{{- define "store-operator.writeRules" -}}
# StoreBackupSchedules create StoreBackups and delete old ones.
- apiGroups: [storecluster.io]
  resources: [storebackups]
  verbs: [create, delete]
- apiGroups: [storecluster.io]
  resources:
    [storeclusters/status, storebackups/status, storebackupschedules/status, storerestores/status, storetenants/status]
  verbs: [patch]
# Used to add and remove the finalizer of a StoreTenant that is moving or whose deletionPolicy is Delete, and
# that of a StoreBackup or StoreRestore whose backup is kept.
- apiGroups: [storecluster.io]
  resources: [storebackups, storerestores, storetenants]
  verbs: [patch]
# Required to set blockOwnerDeletion if the OwnerReferencesPermissionEnforcement admission plugin is enabled.
- apiGroups: [storecluster.io]
  resources: [storeclusters/finalizers, storebackupschedules/finalizers, storetenants/finalizers]
  verbs: [update]
- apiGroups: [apps]
  resources: [statefulsets, controllerrevisions]
  verbs: [create, patch, delete]
- apiGroups: [""]
  resources: [services]
  verbs: [create, patch, delete]
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims]
  verbs: [patch, delete]
# Before a rolling update deletes a pod, a pod checks any new image, and a dry run checks that the replacement would be
# admitted. Before a restore stops the members, a pod reads the backups, and a dry run checks that an additional PVC can
# be created.
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims]
  verbs: [create]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [create, patch, delete]
{{- if dig "networkPolicies" "enabled" true .Values.AsMap }}
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [create, patch, delete]
{{- end }}
{{- if (.Values.rbac).certManager }}
# Required for clusters that use cert-manager to issue certificates.
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, list, create, patch, delete]
{{- end }}
{{- if (.Values.rbac).podMonitors }}
# Required for clusters that set spec.monitoring.mode to PodMonitor.
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors]
  verbs: [get, list, create, patch, delete]
{{- end }}
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create]
{{- end -}}

{{/* Required for the certificates of every cluster and for the passwords used by spec.auth. */}}
{{- define "store-operator.secretRules" -}}
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, create, patch, delete]
# Used to read a trust bundle that a StoreCluster references.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get]
{{- end -}}
