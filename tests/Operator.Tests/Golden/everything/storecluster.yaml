apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: orders
spec:
  version: "1.4.2"
  replicas: 5
  image: registry.example:5000/team/store
  imagePullPolicy: Always
  storage:
    size: 20Gi
    storageClassName: fast
    retentionPolicy:
      whenDeleted: Delete
      whenScaled: Retain
  resources:
    requests:
      cpu: 500m
      memory: 1Gi
    limits:
      cpu: 2
      memory: 1Gi
  server:
    heartbeatIntervalMs: 200
    electionTimeoutMs: 2000
    quota: 8Gi
    autoCompaction:
      retainSeconds: 300
    snapshotCatchUpEntries: 20000
    maxRequestSize: 4Mi
    maxTxnOps: 512
    logLevel: Warn
  auth:
    rootSecretRef:
      name: orders-root
      key: root-password
  spread:
    - key: topology.kubernetes.io/zone
      mode: None
    - key: example.com/zone
      mode: Required
    - key: kubernetes.io/hostname
      mode: Required
  update:
    order: ByNumber
    minReadySeconds: 30
    memberTimeoutSeconds: 300
    onFailure: Retry
  services:
    client:
      type: LoadBalancer
      ipFamilyPolicy: PreferDualStack
      annotations:
        cloud.example/internal: "true"
      labels:
        team: payments
  monitoring:
    mode: None
  podTemplate:
    metadata:
      labels:
        team: payments
      annotations:
        example.com/logs: json
    spec:
      nodeSelector:
        disk: ssd
      tolerations:
        - key: dedicated
          operator: Equal
          value: store
          effect: NoSchedule
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: kubernetes.io/arch
                    operator: In
                    values: [amd64, arm64]
      priorityClassName: important
      schedulerName: own
      imagePullSecrets:
        - name: registry
      volumes:
        - name: scratch
          emptyDir: {}
      containers:
        - name: store
          env:
            - name: TZ
              value: UTC
          volumeMounts:
            - name: scratch
              mountPath: /extra/scratch
        - name: tail
          image: registry.example/tail:1
      terminationGracePeriodSeconds: 90
      serviceAccountName: orders
