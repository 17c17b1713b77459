{{/* Returns the spec of the StoreCluster as YAML. Global values apply only where the spec sets nothing. */}}
{{- define "store-cluster.spec" -}}
{{- $spec := deepCopy (.Values.spec | default dict) -}}
{{- include "store-cluster.resolve" (dict "root" . "map" $spec "key" "spec") -}}
{{- $global := .Values.global | default dict -}}
{{- $class := $global.defaultStorageClass | default $global.storageClass -}}
{{- if and $class (not (hasKey ($spec.storage | default dict) "storageClassName")) -}}
{{- /* By convention, "-" selects volumes without a class. */ -}}
{{- $_ := set $spec "storage" (set ($spec.storage | default dict) "storageClassName" (eq $class "-" | ternary "" $class)) -}}
{{- end -}}
{{- $pullSecrets := list -}}
{{- range $global.imagePullSecrets -}}
{{- $pullSecrets = append $pullSecrets (kindIs "map" . | ternary . (dict "name" .)) -}}
{{- end -}}
{{- if and $pullSecrets (not (dig "podTemplate" "spec" "imagePullSecrets" list $spec)) -}}
{{- $_ := mergeOverwrite $spec (dict "podTemplate" (dict "spec" (dict "imagePullSecrets" $pullSecrets))) -}}
{{- end -}}
{{- toYaml $spec -}}
{{- end -}}

{{/*
Removes the nulls from .map, which is the value of .key, and renders the names of referenced objects as templates. Other
strings are left alone, because annotations often contain templates for other tools.
*/}}
{{- define "store-cluster.resolve" -}}
{{- range $key, $value := .map -}}
{{- if kindIs "invalid" $value -}}
{{- $_ := unset $.map $key -}}
{{- else if kindIs "map" $value -}}
{{- include "store-cluster.resolve" (dict "root" $.root "map" $value "key" $key) -}}
{{- else if or (eq $key "claimName") (and (eq $key "name") (hasSuffix "Ref" $.key)) -}}
{{- $_ := set $.map $key (tpl $value $.root) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "store-cluster.tlsMode" -}}
{{- include "store-cluster.spec" . | fromYaml | dig "tls" "client" "mode" "Mutual" -}}
{{- end -}}

{{- define "store-cluster.labels" -}}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | quote }}
app.kubernetes.io/name: {{ .Values.nameOverride | default .Chart.Name | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* Returns the metadata of a custom resource, without its name. */}}
{{- define "store-cluster.metadata" -}}
{{- $labels := merge (include "store-cluster.labels" . | fromYaml) (.Values.labels | default dict) -}}
{{- $metadata := dict "namespace" .Release.Namespace "labels" $labels -}}
{{- with .Values.annotations -}}
{{- $_ := set $metadata "annotations" (deepCopy .) -}}
{{- end -}}
{{- include "store-cluster.resolve" (dict "root" . "map" $metadata "key" "metadata") -}}
{{- toYaml $metadata -}}
{{- end -}}
