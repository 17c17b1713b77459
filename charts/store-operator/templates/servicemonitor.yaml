{{- if and ((.Values.metrics).serviceMonitor).enabled (dig "metrics" "service" "enabled" true .Values.AsMap) }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "store-operator.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- toYaml (merge (include "store-operator.labels" . | fromYaml) (.Values.metrics.serviceMonitor.labels | default dict)) | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "store-operator.selectorLabels" . | nindent 6 }}
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ .Values.metrics.serviceMonitor.interval }}
      # The namespace label of the operator's metrics identifies the StoreCluster's namespace. Prometheus must not
      # overwrite it with the namespace of the operator pod.
      honorLabels: true
      {{- if .Values.metrics.auth }}
      bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
      {{- end }}
{{- end }}
