{{- if dig "rbac" "create" true .Values.AsMap }}
{{- $name := include "store-operator.fullname" . }}
{{- $account := include "store-operator.serviceAccountName" . }}
{{- if .Values.watchNamespaces }}
{{- range $namespace := include "store-operator.existingNamespaces" (dict "root" . "names" .Values.watchNamespaces) | fromJsonArray }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels:
    {{- include "store-operator.labels" $ | nindent 4 }}
rules:
  {{- include "store-operator.readRules" $ | nindent 2 }}
  {{- include "store-operator.writeRules" $ | nindent 2 }}
  {{- include "store-operator.secretRules" $ | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels:
    {{- include "store-operator.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- else }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
rules:
  {{- include "store-operator.readRules" . | nindent 2 }}
  {{- include "store-operator.nodeRules" . | nindent 2 }}
  {{- if not (.Values.rbac).writeNamespaces }}
  {{- include "store-operator.writeRules" . | nindent 2 }}
  {{- if not (.Values.rbac).secretNamespaces }}
  {{- include "store-operator.secretRules" . | nindent 2 }}
  {{- end }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ .Release.Namespace }}
{{- if (.Values.rbac).writeNamespaces }}
---
# This ClusterRole is bound only in the namespaces listed in rbac.writeNamespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-write
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
rules:
  {{- include "store-operator.writeRules" . | nindent 2 }}
  {{- if not (.Values.rbac).secretNamespaces }}
  {{- include "store-operator.secretRules" . | nindent 2 }}
  {{- end }}
{{- range $namespace := include "store-operator.existingNamespaces" (dict "root" . "names" (.Values.rbac).writeNamespaces) | fromJsonArray }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-write
  namespace: {{ $namespace }}
  labels:
    {{- include "store-operator.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-write
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}
---
# This ClusterRole supports rbac.secretNamespaces. It is bound per namespace, either by the RoleBindings below or by a
# namespace administrator.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-secrets
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
rules:
  {{- include "store-operator.secretRules" . | nindent 2 }}
{{- range $namespace := include "store-operator.existingNamespaces" (dict "root" . "names" (.Values.rbac).secretNamespaces) | fromJsonArray }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-secrets
  namespace: {{ $namespace }}
  labels:
    {{- include "store-operator.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-secrets
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}
{{- if dig "leaderElection" "enabled" true .Values.AsMap }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-leader-election
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ $name }}]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-leader-election
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-leader-election
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- if (.Values.metrics).auth }}
---
# Allows the operator to authenticate and authorize the bearer tokens of metrics requests.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-auth-delegator
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: system:auth-delegator
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- if and (dig "rbac" "aggregateClusterRoles" true .Values.AsMap) (not .Values.watchNamespaces) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-view
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [storecluster.io]
    resources: [storeclusters, storeclusters/status, storeclusters/scale, storebackups, storebackups/status, storebackupschedules, storebackupschedules/status, storerestores, storerestores/status, storetenants, storetenants/status]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-edit
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [storecluster.io]
    resources: [storeclusters, storeclusters/scale, storebackups, storebackupschedules, storerestores, storetenants]
    verbs: [create, update, patch, delete, deletecollection]
---
# For users who manage tenants but must not create pods. Bind it only in namespaces without a StoreCluster, because a
# StoreRestore can also replace the data of a cluster in its namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-tenant
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
rules:
  - apiGroups: [storecluster.io]
    resources: [storetenants, storerestores]
    verbs: [get, list, watch, create, update, patch, delete]
{{- end }}
{{- end }}
