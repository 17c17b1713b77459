{{- if ((.Values.metrics).podMonitor).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "store-operator.fullname" . }}-members
  namespace: {{ .Release.Namespace }}
  labels:
    {{- toYaml (merge (include "store-operator.labels" . | fromYaml) (.Values.metrics.podMonitor.labels | default dict)) | nindent 4 }}
spec:
  namespaceSelector:
    {{- if .Values.watchNamespaces }}
    matchNames:
      {{- toYaml .Values.watchNamespaces | nindent 6 }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/managed-by: store-operator
    matchExpressions:
      - key: app.kubernetes.io/instance
        operator: Exists
  podMetricsEndpoints:
    - port: metrics
      path: /metrics
      interval: {{ .Values.metrics.podMonitor.interval }}
      relabelings:
        # Each cluster gets its own job with "etcd" in the name, because etcd's alerts and dashboards select and group
        # by that job name.
        - sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_label_storecluster_io_cluster]
          separator: /
          targetLabel: job
          replacement: etcd/$1
    # Backup agents use a separate job, because etcd's alerts count every target of an etcd job as a member. An agent
    # that has its own pod lacks the label storecluster.io/cluster.
    - port: backup
      path: /metrics
      interval: {{ .Values.metrics.podMonitor.interval }}
      relabelings:
        - sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_label_app_kubernetes_io_instance]
          separator: /
          targetLabel: job
          replacement: backup/$1
        - sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance]
          targetLabel: cluster
{{- end }}
