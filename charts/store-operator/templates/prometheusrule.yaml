{{- if ((.Values.metrics).prometheusRule).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "store-operator.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- toYaml (merge (include "store-operator.labels" . | fromYaml) (.Values.metrics.prometheusRule.labels | default dict)) | nindent 4 }}
spec:
  {{- $rules := .Files.Get "monitoring/rules.yaml" }}
  {{- if not (dig "leaderElection" "enabled" true .Values.AsMap) }}
  {{- /* Without leader election there is no leader, so alert only if no operator is running. */}}
  {{- $rules = replace "absent(leader_election_master_status == 1 and on (job, instance) storeoperator_build_info)" "absent(storeoperator_build_info)" $rules }}
  {{- end }}
  {{- $spec := fromYaml $rules }}
  {{- with $base := .Values.metrics.prometheusRule.runbookBaseUrl }}
  {{- range $group := $spec.groups }}
  {{- range $rule := $group.rules }}
  {{- $url := printf "%s/%s" (trimSuffix "/" $base) $rule.annotations.runbook_url }}
  {{- $_ := set $rule.annotations "runbook_url" $url }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- toYaml $spec | nindent 2 }}
{{- end }}
