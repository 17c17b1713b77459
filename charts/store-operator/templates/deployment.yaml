apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "store-operator.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
spec:
  {{- if dig "leaderElection" "enabled" true .Values.AsMap }}
  replicas: {{ .Values.replicaCount }}
  {{- else }}
  # Without leader election, a second replica would reconcile concurrently with the first.
  replicas: 1
  strategy:
    type: Recreate
  {{- end }}
  selector:
    matchLabels:
      {{- include "store-operator.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      # The maps are merged because strict YAML parsers, such as those of Flux and Kustomize, reject duplicate keys.
      labels:
        {{- toYaml (merge (include "store-operator.labels" . | fromYaml) (.Values.podLabels | default dict)) | nindent 8 }}
      annotations:
        {{- $scraped := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080" "prometheus.io/path" "/metrics" }}
        {{- toYaml (merge (deepCopy (.Values.podAnnotations | default dict)) $scraped) | nindent 8 }}
    spec:
      serviceAccountName: {{ include "store-operator.serviceAccountName" . }}
      # Service links add environment variables for every Service in the namespace, and some of them could be mistaken
      # for settings.
      enableServiceLinks: false
      # The grace period is long enough to finish a reconcile and release the Lease.
      terminationGracePeriodSeconds: 30
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        {{- if include "store-operator.platformUsers" . }}
        {{- toYaml (omit (.Values.podSecurityContext | default dict) "runAsUser" "runAsGroup" "fsGroup") | nindent 8 }}
        {{- else }}
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
        {{- end }}
      containers:
        - name: operator
          image: {{ include "store-operator.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - --default-image={{ .Values.defaults.storeImage }}
            {{- /* An empty list would select all namespaces. */}}
            {{- $watched := include "store-operator.existingNamespaces" (dict "root" . "names" .Values.watchNamespaces) | fromJsonArray }}
            - --watch-namespaces={{ join "," ($watched | default .Values.watchNamespaces) }}
            - --leader-elect={{ dig "leaderElection" "enabled" true .Values.AsMap }}
            - --lease-name={{ include "store-operator.fullname" . }}
            - --workers={{ .Values.workers }}
            - --max-concurrent-rollouts={{ .Values.maxConcurrentRollouts }}
            - --log-level={{ .Values.logLevel }}
            - --metrics-auth={{ dig "metrics" "auth" false .Values.AsMap }}
            - --network-policies={{ dig "networkPolicies" "enabled" true .Values.AsMap }}
            {{- with (.Values.networkPolicies).monitoringNamespaces }}
            - --monitoring-namespaces={{ join "," . }}
            {{- end }}
            {{- $limits := .Values.limits | default dict }}
            {{- range $flag, $names := dict "issuers" $limits.issuers "peer-issuers" $limits.peerIssuers "dns-suffixes" $limits.dnsSuffixes "snapshot-urls" $limits.snapshotUrls }}
            {{- if $names }}
            - --allowed-{{ $flag }}={{ join "," $names }}
            {{- end }}
            {{- end }}
            {{- if include "store-operator.platformUsers" . }}
            - --platform-users=true
            {{- end }}
            {{- with .Values.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # .NET diagnostics would try to create a socket on the read-only root filesystem.
            - name: DOTNET_EnableDiagnostics
              value: "0"
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: metrics
              containerPort: 8080
              protocol: TCP
            - name: health
              containerPort: 8081
              protocol: TCP
          startupProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.containerSecurityContext | nindent 12 }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "store-operator.selectorLabels" . | nindent 20 }}
        {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
