{{/* An empty section in a values file takes the chart's values away. So templates read through brackets, or by dig with what is on by default. */}}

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

{{/* Unlike those of the other objects, a Service's name has at most 63 characters. */}}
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

{{/* OpenShift gives each namespace its own user ids, and refuses pods that name others. */}}
{{- define "store-operator.platformUsers" -}}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}true{{- end -}}
{{- end -}}

{{/* Whether a definition is there that another release made, or kubectl. Helm would refuse the whole installation. With crds.keep it is safe to leave it out: it stays. */}}
{{- define "store-operator.isOfAnotherRelease" -}}
{{- $there := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" .name -}}
{{- if and $there (dig "crds" "keep" true .root.Values.AsMap) -}}
{{- $notes := $there.metadata.annotations | default dict -}}
{{- $release := get $notes "meta.helm.sh/release-name" -}}
{{- /* An upgrade deletes what the release had and the chart leaves out, unless the object itself says that it stays. One that somebody has made anew may not say so. */ -}}
{{- $stays := or .root.Release.IsInstall $release (get $notes "helm.sh/resource-policy") -}}
{{- if and $stays (or (ne $release .root.Release.Name) (ne (get $notes "meta.helm.sh/release-namespace") .root.Release.Namespace)) -}}
true
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The start of a ValidatingAdmissionPolicy, after its binding. Takes root, name and an optional namespaceSelector. */}}
{{- define "store-operator.admissionPolicy" -}}
{{- $version := "admissionregistration.k8s.io/v1" -}}
{{- if semverCompare "<1.30.0-0" .root.Capabilities.KubeVersion.Version -}}
{{- $version = "admissionregistration.k8s.io/v1beta1" -}}
{{- if not (.root.Capabilities.APIVersions.Has (printf "%s/ValidatingAdmissionPolicy" $version)) -}}
{{- fail "admissionPolicies needs Kubernetes 1.30. On 1.29, start the API server with --feature-gates=ValidatingAdmissionPolicy=true and --runtime-config=admissionregistration.k8s.io/v1beta1=true, or disable admissionPolicies" -}}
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
