{{/*
An empty section in a values file removes the chart's defaults for that section. Templates therefore read nested values
with parentheses, or with dig and an explicit default.
*/}}

{{- define "store-operator.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{- define "store-operator.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 63 | trimSuffix "-" -}}
{{- else if contains (include "store-operator.name" .) .Release.Name -}}
{{- .Release.Name | trunc 63 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name (include "store-operator.name" .) | trunc 63 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{/* Unlike the names of the other objects, a Service name is limited to 63 characters. */}}
{{- define "store-operator.metricsName" -}}
{{- printf "%s-metrics" (include "store-operator.fullname" . | trunc 55 | trimSuffix "-") -}}
{{- end -}}

{{- define "store-operator.selectorLabels" -}}
app.kubernetes.io/name: {{ include "store-operator.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "store-operator.labels" -}}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{ include "store-operator.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "store-operator.serviceAccountName" -}}
{{- if dig "serviceAccount" "create" true .Values.AsMap -}}
{{- default (include "store-operator.fullname" .) (.Values.serviceAccount).name -}}
{{- else -}}
{{- default "default" (.Values.serviceAccount).name -}}
{{- end -}}
{{- end -}}

{{- define "store-operator.image" -}}
{{- if .Values.image.digest -}}
{{- printf "%s@%s" .Values.image.repository .Values.image.digest -}}
{{- else -}}
{{- printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) -}}
{{- end -}}
{{- end -}}

{{/* OpenShift assigns each namespace a range of user IDs and rejects pods that request other IDs. */}}
{{- define "store-operator.platformUsers" -}}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}true{{- end -}}
{{- end -}}

{{/*
Returns true if the CRD exists and was created by another release or by kubectl. Helm would reject the whole
installation in that case. With crds.keep, the chart can safely omit the CRD, because Helm does not delete it.
*/}}
{{- define "store-operator.ownedByAnotherRelease" -}}
{{- $existing := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" .name -}}
{{- if and $existing (dig "crds" "keep" true .root.Values.AsMap) -}}
{{- $annotations := $existing.metadata.annotations | default dict -}}
{{- $release := get $annotations "meta.helm.sh/release-name" -}}
{{- /*
An upgrade deletes the release's objects that the chart no longer renders, unless the live object has the keep resource
policy. A CRD that was recreated manually might not have that annotation.
*/ -}}
{{- $retained := or .root.Release.IsInstall $release (get $annotations "helm.sh/resource-policy") -}}
{{- if and $retained (or (ne $release .root.Release.Name) (ne (get $annotations "meta.helm.sh/release-namespace") .root.Release.Namespace)) -}}
true
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Returns the namespaces in names as a JSON array, without those that were deleted since the release was installed. The
upgrade could not create their RoleBindings. If the release's own namespace is not found, Helm is not connected to the
cluster, and no namespace is omitted.
*/}}
{{- define "store-operator.existingNamespaces" -}}
{{- $existing := list -}}
{{- $canCheck := and .names .root.Release.IsUpgrade (lookup "v1" "Namespace" "" .root.Release.Namespace) -}}
{{- range $name := .names -}}
{{- if or (not $canCheck) (eq (dig "status" "phase" "" (lookup "v1" "Namespace" "" $name)) "Active") -}}
{{- $existing = append $existing $name -}}
{{- end -}}
{{- end -}}
{{- toJson $existing -}}
{{- end -}}

{{/*
Renders a ValidatingAdmissionPolicyBinding, followed by the header of its policy. The arguments are root, name and an
optional namespaceSelector.
*/}}
{{- define "store-operator.admissionPolicy" -}}
{{- $version := "admissionregistration.k8s.io/v1" -}}
{{- if semverCompare "<1.30.0-0" .root.Capabilities.KubeVersion.Version -}}
{{- $version = "admissionregistration.k8s.io/v1beta1" -}}
{{- if not (.root.Capabilities.APIVersions.Has (printf "%s/ValidatingAdmissionPolicy" $version)) -}}
{{- fail "admissionPolicies requires Kubernetes 1.30 or later. On 1.29, start the API server with --feature-gates=ValidatingAdmissionPolicy=true and --runtime-config=admissionregistration.k8s.io/v1beta1=true, or disable admissionPolicies" -}}
{{- end -}}
{{- end -}}
{{- $name := printf "%s-%s" (include "store-operator.fullname" .root) .name -}}
---
apiVersion: {{ $version }}
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "store-operator.labels" .root | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  {{- with .namespaceSelector }}
  matchResources:
    namespaceSelector:
      {{- toYaml . | nindent 6 }}
  {{- end }}
---
apiVersion: {{ $version }}
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "store-operator.labels" .root | nindent 4 }}
{{- end -}}
