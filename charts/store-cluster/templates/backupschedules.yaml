{{- $cluster := include "store-cluster.fullname" . }}
{{- $schedules := deepCopy (.Values.backupSchedules | default dict) }}
{{- include "store-cluster.resolve" (dict "root" . "map" $schedules "key" "backupSchedules") }}
{{- if and $schedules (not (.Values.spec).backup) }}
{{- fail "backupSchedules requires spec.backup, which specifies where backups are stored" }}
{{- end }}
{{- range $name, $spec := $schedules }}
---
apiVersion: storecluster.io/v1beta1
kind: StoreBackupSchedule
metadata:
  name: {{ printf "%s-%s" $cluster $name | quote }}
  {{- include "store-cluster.metadata" $ | nindent 2 }}
spec:
  {{- toYaml (set $spec "clusterRef" (dict "name" $cluster)) | nindent 2 }}
{{- end }}
