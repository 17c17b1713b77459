{{/* What the operator calls in a namespace that it watches, and nothing else: tests/Operator.Tests/Chart/RoleTests.cs compares the two. Secrets are apart: see below. */}}
{{- define "store-operator.readRules" -}}
- apiGroups: [storecluster.io]
  resources: [storeclusters, storebackups, storebackupschedules, storerestores]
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
# Whether a member's new pod will be admitted, before the old one is deleted.
- apiGroups: [""]
  resources: [resourcequotas, limitranges]
  verbs: [list]
# Whether another installation of the operator runs that looks after a namespace.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get]
{{- end -}}

{{/* Whether the node of a volume is lost is judged by these. They are in no namespace, so with watchNamespaces the operator does without. */}}
{{- define "store-operator.nodeRules" -}}
- apiGroups: [""]
  resources: [nodes]
  verbs: [list]
- apiGroups: [""]
  resources: [persistentvolumes]
  verbs: [get]
{{- end -}}

{{- define "store-operator.writeRules" -}}
# Schedules make StoreBackups and delete those that are old.
- apiGroups: [storecluster.io]
  resources: [storebackups]
  verbs: [create, delete]
- apiGroups: [storecluster.io]
  resources: [storeclusters/status, storebackups/status, storebackupschedules/status, storerestores/status]
  verbs: [patch]
# Owner references that block deletion need this where OwnerReferencesPermissionEnforcement is on.
- apiGroups: [storecluster.io]
  resources: [storeclusters/finalizers, storebackupschedules/finalizers]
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
# As dry runs alone: whether a pod would come back, before it is deleted for another template; and whether there may be one more volume, before a restore stops members.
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
# For clusters whose certificates cert-manager signs.
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, list, create, patch, delete]
{{- end }}
{{- if (.Values.rbac).podMonitors }}
# For clusters with spec.monitoring.mode: PodMonitor.
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors]
  verbs: [get, list, create, patch, delete]
{{- end }}
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create]
{{- end -}}

{{/* For the certificates of every cluster, and for the passwords of spec.auth. */}}
{{- define "store-operator.secretRules" -}}
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, create, patch, delete]
{{- end -}}
