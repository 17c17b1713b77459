{{- include "store-cluster.checkValues" . -}}
{{- include "store-cluster.checkName" . -}}
{{- include "store-cluster.checkKubernetes" . -}}
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: {{ include "store-cluster.fullname" . | quote }}
  {{- include "store-cluster.metadata" . | nindent 2 }}
spec:
  {{- include "store-cluster.spec" . | nindent 2 }}
