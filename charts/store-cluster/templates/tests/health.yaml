{{- if (.Values.tests).enabled }}
{{- $spec := include "store-cluster.spec" . | fromYaml }}
{{- $tls := eq (include "store-cluster.scheme" .) "https" }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "store-cluster.fullname" . }}-test
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "store-cluster.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- /* The pod can run wherever the members can. */}}
  {{- with pick (dig "podTemplate" "spec" dict $spec) "imagePullSecrets" "nodeSelector" "tolerations" }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  containers:
    - name: etcdctl
      image: {{ .Values.tests.image | quote }}
      imagePullPolicy: IfNotPresent
      {{- if $spec.shadow }}
      {{- /* A shadow rejects the read of `endpoint health`. */}}
      command: [store, standby, status, --check, --command-timeout=30s]
      {{- else }}
      command: [etcdctl, endpoint, health, --command-timeout=30s]
      {{- end }}
      env:
        - { name: ETCDCTL_ENDPOINTS, value: {{ include "store-cluster.endpoint" . | quote }} }
        {{- if $tls }}
        - { name: ETCDCTL_CACERT, value: /etc/etcd/ca.crt }
        - { name: ETCDCTL_CERT, value: /etc/etcd/tls.crt }
        - { name: ETCDCTL_KEY, value: /etc/etcd/tls.key }
        {{- end }}
        {{- with include "store-cluster.rootSecretName" . }}
        - { name: ETCDCTL_USER, value: root }
        - name: ETCDCTL_PASSWORD
          valueFrom:
            secretKeyRef: { name: {{ quote . }}, key: {{ include "store-cluster.rootSecretKey" $ | quote }} }
        {{- end }}
      resources:
        requests: { cpu: 10m, memory: 32Mi }
        limits: { cpu: 500m, memory: 128Mi }
      securityContext:
        runAsNonRoot: true
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
        seccompProfile: { type: RuntimeDefault }
      {{- if $tls }}
      volumeMounts:
        - { name: tls, mountPath: /etc/etcd, readOnly: true }
  {{- /* With provided certificates there is no client Secret, so the pod connects as the operator does. */}}
  {{- $provided := dig "tls" "client" "issuer" "provided" dict $spec }}
  {{- $operatorSecret := ($provided.operatorSecretRef | default $provided.memberSecretRef).name }}
  volumes:
    - name: tls
      secret: { secretName: {{ include "store-cluster.clientSecretName" . | default $operatorSecret | quote }} }
      {{- end }}
{{- end }}
