{{/*
The templates in this file are the interface for parent charts, which pass the context of the dependency:

  {{ include "store-cluster.endpoint" .Subcharts.etcd }}
*/}}

{{/*
The name of the StoreCluster and its client Service. For a dependency, it follows the convention of `helm create`, which
parent charts reimplement. It is never truncated, because the parent would then compute a different address.
*/}}
{{- define "store-cluster.fullname" -}}
{{- $name := .Values.nameOverride | default .Chart.Name -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride -}}
{{- else if or (contains $name .Release.Name) (and .Chart.IsRoot (not .Values.nameOverride)) -}}
{{- .Release.Name -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name -}}
{{- end -}}
{{- end -}}

{{/* The DNS name of the client Service, which resolves under any cluster domain. */}}
{{- define "store-cluster.host" -}}
{{- printf "%s.%s.svc" (include "store-cluster.fullname" .) .Release.Namespace -}}
{{- end -}}

{{- define "store-cluster.port" -}}
2379
{{- end -}}

{{- define "store-cluster.scheme" -}}
{{- eq (include "store-cluster.tlsMode" .) "Plaintext" | ternary "http" "https" -}}
{{- end -}}

{{- define "store-cluster.endpoint" -}}
{{- include "store-cluster.scheme" . }}://{{ include "store-cluster.host" . }}:{{ include "store-cluster.port" . -}}
{{- end -}}

{{/* The Secret with ca.crt, tls.crt and tls.key for clients. Empty without TLS and with provided certificates. */}}
{{- define "store-cluster.clientSecretName" -}}
{{- $provided := include "store-cluster.spec" . | fromYaml | dig "tls" "client" "issuer" "provided" "" -}}
{{- if and (eq (include "store-cluster.scheme" .) "https") (not $provided) -}}
{{- include "store-cluster.fullname" . }}-client-tls
{{- end -}}
{{- end -}}

{{/* The Secret with the password of the root user. Empty without authentication. */}}
{{- define "store-cluster.rootSecretName" -}}
{{- include "store-cluster.spec" . | fromYaml | dig "auth" "rootSecretRef" "name" "" -}}
{{- end -}}

{{- define "store-cluster.rootSecretKey" -}}
{{- include "store-cluster.spec" . | fromYaml | dig "auth" "rootSecretRef" "key" "password" -}}
{{- end -}}
