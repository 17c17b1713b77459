apiVersion: v1
kind: Service
metadata:
  annotations:
    storecluster.io/managed-keys: app.kubernetes.io/instance app.kubernetes.io/managed-by app.kubernetes.io/name storecluster.io/cluster
    storecluster.io/applied-hash: "5e6f0dee3530458a"
    storecluster.io/checksum: "7b8b36eb09bcd2b9"
  labels:
    app.kubernetes.io/name: store
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: store-operator
    storecluster.io/cluster: orders
  name: orders-peers
  namespace: shop
  ownerReferences:
    - apiVersion: storecluster.io/v1beta1
      blockOwnerDeletion: true
      controller: true
      kind: StoreCluster
      name: orders
      uid: "00000000-0000-0000-0000-000000000001"
spec:
  clusterIP: None
  ports:
    - name: client
      port: 2379
      protocol: TCP
      targetPort: client
    - name: peer
      port: 2380
      protocol: TCP
      targetPort: peer
    - name: metrics
      port: 2381
      protocol: TCP
      targetPort: metrics
  publishNotReadyAddresses: true
  selector:
    storecluster.io/cluster: orders
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    cloud.example/internal: "true"
    storecluster.io/managed-keys: app.kubernetes.io/instance app.kubernetes.io/managed-by app.kubernetes.io/name cloud.example/internal storecluster.io/cluster team
    storecluster.io/applied-hash: "7590e2301d854f1f"
    storecluster.io/checksum: c1ddae39c91a3473
  labels:
    app.kubernetes.io/name: store
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: store-operator
    storecluster.io/cluster: orders
    team: payments
  name: orders
  namespace: shop
  ownerReferences:
    - apiVersion: storecluster.io/v1beta1
      blockOwnerDeletion: true
      controller: true
      kind: StoreCluster
      name: orders
      uid: "00000000-0000-0000-0000-000000000001"
spec:
  ipFamilyPolicy: PreferDualStack
  ports:
    - name: client
      port: 2379
      protocol: TCP
      targetPort: client
  selector:
    storecluster.io/cluster: orders
  type: LoadBalancer
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  annotations:
    storecluster.io/managed-keys: app.kubernetes.io/instance app.kubernetes.io/managed-by app.kubernetes.io/name storecluster.io/cluster
    storecluster.io/applied-hash: c44e6131ebf904ab
    storecluster.io/checksum: "41989aa821473bca"
  labels:
    app.kubernetes.io/name: store
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: store-operator
    storecluster.io/cluster: orders
  name: orders
  namespace: shop
  ownerReferences:
    - apiVersion: storecluster.io/v1beta1
      blockOwnerDeletion: true
      controller: true
      kind: StoreCluster
      name: orders
      uid: "00000000-0000-0000-0000-000000000001"
spec:
  minAvailable: 3
  selector:
    matchLabels:
      storecluster.io/cluster: orders
  unhealthyPodEvictionPolicy: IfHealthyBudget
---
apiVersion: v1
data:
  username: c3RvcmUtb3BlcmF0b3I=
  password: dGhyb3du
  setup-password: c2V0dXA=
immutable: true
kind: Secret
metadata:
  labels:
    app.kubernetes.io/managed-by: store-operator
    storecluster.io/cluster: orders
  name: orders-operator-login
  namespace: shop
  ownerReferences:
    - apiVersion: storecluster.io/v1beta1
      blockOwnerDeletion: true
      controller: true
      kind: StoreCluster
      name: orders
      uid: "00000000-0000-0000-0000-000000000001"
type: Opaque
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    storecluster.io/bootstrap-mode: seed
    storecluster.io/initial-cluster: "orders-1=https://orders-1-0.orders-peers.shop.svc:2380"
    storecluster.io/cluster-token: token
    storecluster.io/managed-keys: app.kubernetes.io/instance app.kubernetes.io/managed-by app.kubernetes.io/name example.com/logs storecluster.io/bootstrap-mode storecluster.io/cluster storecluster.io/cluster-token storecluster.io/initial-cluster storecluster.io/member storecluster.io/routed storecluster.io/template-hash team
    storecluster.io/applied-hash: "6952fa9bce29a33b"
    storecluster.io/checksum: "6ea9fd7456cf07e1"
  labels:
    app.kubernetes.io/name: store
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: store-operator
    storecluster.io/cluster: orders
    storecluster.io/member: orders-1
  name: orders-1
  namespace: shop
  ownerReferences:
    - apiVersion: storecluster.io/v1beta1
      blockOwnerDeletion: true
      controller: true
      kind: StoreCluster
      name: orders
      uid: "00000000-0000-0000-0000-000000000001"
spec:
  podManagementPolicy: Parallel
  replicas: 1
  revisionHistoryLimit: 2
  selector:
    matchLabels:
      storecluster.io/member: orders-1
  serviceName: orders-peers
  template:
    metadata:
      annotations:
        storecluster.io/template-hash: "0fca5f5a2c158adb"
        example.com/logs: json
      labels:
        app.kubernetes.io/name: store
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: store-operator
        storecluster.io/cluster: orders
        storecluster.io/member: orders-1
        storecluster.io/routed: "true"
        team: payments
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: kubernetes.io/arch
                    operator: In
                    values:
                      - amd64
                      - arm64
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  storecluster.io/cluster: orders
              topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: false
      containers:
        - args:
            - "--name=orders-1"
            - "--data-dir=/data/orders-1"
            - "--advertise-client-urls=https://orders-1-0.orders-peers.shop.svc:2379"
            - "--listen-peer-urls=https://0.0.0.0:2380"
            - "--initial-advertise-peer-urls=https://orders-1-0.orders-peers.shop.svc:2380"
            - "--listen-metrics-urls=http://0.0.0.0:2381"
            - "--initial-cluster=orders-1=https://orders-1-0.orders-peers.shop.svc:2380"
            - "--initial-cluster-state=new"
            - "--initial-cluster-token=token"
            - "--quota-backend-bytes=8589934592"
            - "--heartbeat-interval=200"
            - "--election-timeout=2000"
            - "--auto-compaction-mode=periodic"
            - "--auto-compaction-retention=5m"
            - "--snapshot-catchup-entries=20000"
            - "--max-request-bytes=4194304"
            - "--max-txn-ops=512"
            - "--log-level=warn"
            - "--listen-client-urls=https://0.0.0.0:2379"
            - "--cert-file=/etc/store/tls/client/tls.crt"
            - "--key-file=/etc/store/tls/client/tls.key"
            - "--trusted-ca-file=/etc/store/tls/client/ca.crt"
            - "--client-cert-auth"
            - "--peer-cert-file=/etc/store/tls/peer/tls.crt"
            - "--peer-key-file=/etc/store/tls/peer/tls.key"
            - "--peer-trusted-ca-file=/etc/store/tls/peer/ca.crt"
            - "--peer-client-cert-auth"
            - "--peer-skip-client-san-verification"
            - "--require-auth"
          command:
            - /app/store
          env:
            - name: STORE_PEER_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: STORE_AUTH_SETUP_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: setup-password
                  name: orders-operator-login
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ETCDCTL_ENDPOINTS
              value: "https://$(POD_NAME).orders-peers.shop.svc:2379"
            - name: ETCDCTL_CACERT
              value: /etc/store/tls/client/ca.crt
            - name: ETCDCTL_CERT
              value: /etc/store/tls/client/tls.crt
            - name: ETCDCTL_KEY
              value: /etc/store/tls/client/tls.key
            - name: ETCDCTL_USER
              value: "root:$(STORE_AUTH_SETUP_PASSWORD)"
            - name: TZ
              value: UTC
          image: "registry.example:5000/team/store:1.4.2"
          imagePullPolicy: Always
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /livez
              port: metrics
              scheme: HTTP
            initialDelaySeconds: 2
            periodSeconds: 10
            timeoutSeconds: 5
          name: store
          ports:
            - containerPort: 2379
              name: client
              protocol: TCP
            - containerPort: 2380
              name: peer
              protocol: TCP
            - containerPort: 2381
              name: metrics
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: "/readyz?degraded=true"
              port: metrics
              scheme: HTTP
            initialDelaySeconds: 4
            periodSeconds: 3
            timeoutSeconds: 5
          resources:
            limits:
              cpu: "2"
              memory: "1Gi"
            requests:
              cpu: "500m"
              memory: "1Gi"
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          startupProbe:
            failureThreshold: 150
            httpGet:
              path: /livez
              port: metrics
              scheme: HTTP
            initialDelaySeconds: 2
            periodSeconds: 2
            timeoutSeconds: 5
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - mountPath: /data
              name: data
            - mountPath: /etc/store/tls/client
              name: tls-client
              readOnly: true
            - mountPath: /etc/store/tls/peer
              name: tls-peer
              readOnly: true
            - mountPath: /extra/scratch
              name: scratch
        - image: "registry.example/tail:1"
          name: tail
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
      enableServiceLinks: false
      imagePullSecrets:
        - name: registry
      nodeSelector:
        disk: ssd
      priorityClassName: important
      schedulerName: own
      securityContext:
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1654
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: orders
      terminationGracePeriodSeconds: 90
      tolerations:
        - effect: NoSchedule
          key: dedicated
          operator: Equal
          value: store
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              storecluster.io/cluster: orders
          maxSkew: 1
          topologyKey: example.com/zone
          whenUnsatisfiable: DoNotSchedule
      volumes:
        - name: tls-client
          secret:
            defaultMode: 288
            items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
              - key: ca.crt
                path: ca.crt
            secretName: orders-1-server-tls
        - name: tls-peer
          secret:
            defaultMode: 288
            items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
              - key: ca.crt
                path: ca.crt
            secretName: orders-1-peer-tls
        - emptyDir: {}
          name: scratch
  updateStrategy:
    type: OnDelete
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        annotations:
          storecluster.io/cluster-token: token
        labels:
          app.kubernetes.io/managed-by: store-operator
          storecluster.io/cluster: orders
          storecluster.io/member: orders-1
        name: data
        ownerReferences:
          - apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            name: orders
            uid: "00000000-0000-0000-0000-000000000001"
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: "20Gi"
        storageClassName: fast
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    storecluster.io/bootstrap-mode: join
    storecluster.io/initial-cluster: "orders-1=https://orders-1-0.orders-peers.shop.svc:2380,orders-2=https://orders-2-0.orders-peers.shop.svc:2380"
    storecluster.io/cluster-token: token
    storecluster.io/managed-keys: app.kubernetes.io/instance app.kubernetes.io/managed-by app.kubernetes.io/name example.com/logs storecluster.io/bootstrap-mode storecluster.io/cluster storecluster.io/cluster-token storecluster.io/initial-cluster storecluster.io/member storecluster.io/routed storecluster.io/template-hash team
    storecluster.io/applied-hash: d849f0131e08a4ee
    storecluster.io/checksum: "216250df80a1f8ab"
  labels:
    app.kubernetes.io/name: store
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: store-operator
    storecluster.io/cluster: orders
    storecluster.io/member: orders-2
  name: orders-2
  namespace: shop
  ownerReferences:
    - apiVersion: storecluster.io/v1beta1
      blockOwnerDeletion: true
      controller: true
      kind: StoreCluster
      name: orders
      uid: "00000000-0000-0000-0000-000000000001"
spec:
  podManagementPolicy: Parallel
  replicas: 1
  revisionHistoryLimit: 2
  selector:
    matchLabels:
      storecluster.io/member: orders-2
  serviceName: orders-peers
  template:
    metadata:
      annotations:
        storecluster.io/template-hash: "0fca5f5a2c158adb"
        example.com/logs: json
      labels:
        app.kubernetes.io/name: store
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: store-operator
        storecluster.io/cluster: orders
        storecluster.io/member: orders-2
        storecluster.io/routed: "true"
        team: payments
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: kubernetes.io/arch
                    operator: In
                    values:
                      - amd64
                      - arm64
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  storecluster.io/cluster: orders
              topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: false
      containers:
        - args:
            - "--name=orders-2"
            - "--data-dir=/data/orders-2"
            - "--advertise-client-urls=https://orders-2-0.orders-peers.shop.svc:2379"
            - "--listen-peer-urls=https://0.0.0.0:2380"
            - "--initial-advertise-peer-urls=https://orders-2-0.orders-peers.shop.svc:2380"
            - "--listen-metrics-urls=http://0.0.0.0:2381"
            - "--initial-cluster=orders-1=https://orders-1-0.orders-peers.shop.svc:2380,orders-2=https://orders-2-0.orders-peers.shop.svc:2380"
            - "--initial-cluster-state=existing"
            - "--initial-cluster-token=token"
            - "--quota-backend-bytes=8589934592"
            - "--heartbeat-interval=200"
            - "--election-timeout=2000"
            - "--auto-compaction-mode=periodic"
            - "--auto-compaction-retention=5m"
            - "--snapshot-catchup-entries=20000"
            - "--max-request-bytes=4194304"
            - "--max-txn-ops=512"
            - "--log-level=warn"
            - "--listen-client-urls=https://0.0.0.0:2379"
            - "--cert-file=/etc/store/tls/client/tls.crt"
            - "--key-file=/etc/store/tls/client/tls.key"
            - "--trusted-ca-file=/etc/store/tls/client/ca.crt"
            - "--client-cert-auth"
            - "--peer-cert-file=/etc/store/tls/peer/tls.crt"
            - "--peer-key-file=/etc/store/tls/peer/tls.key"
            - "--peer-trusted-ca-file=/etc/store/tls/peer/ca.crt"
            - "--peer-client-cert-auth"
            - "--peer-skip-client-san-verification"
            - "--require-auth"
          command:
            - /app/store
          env:
            - name: STORE_PEER_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: STORE_AUTH_SETUP_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: setup-password
                  name: orders-operator-login
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ETCDCTL_ENDPOINTS
              value: "https://$(POD_NAME).orders-peers.shop.svc:2379"
            - name: ETCDCTL_CACERT
              value: /etc/store/tls/client/ca.crt
            - name: ETCDCTL_CERT
              value: /etc/store/tls/client/tls.crt
            - name: ETCDCTL_KEY
              value: /etc/store/tls/client/tls.key
            - name: ETCDCTL_USER
              value: "root:$(STORE_AUTH_SETUP_PASSWORD)"
            - name: TZ
              value: UTC
          image: "registry.example:5000/team/store:1.4.2"
          imagePullPolicy: Always
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /livez
              port: metrics
              scheme: HTTP
            initialDelaySeconds: 2
            periodSeconds: 10
            timeoutSeconds: 5
          name: store
          ports:
            - containerPort: 2379
              name: client
              protocol: TCP
            - containerPort: 2380
              name: peer
              protocol: TCP
            - containerPort: 2381
              name: metrics
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: "/readyz?degraded=true"
              port: metrics
              scheme: HTTP
            initialDelaySeconds: 4
            periodSeconds: 3
            timeoutSeconds: 5
          resources:
            limits:
              cpu: "2"
              memory: "1Gi"
            requests:
              cpu: "500m"
              memory: "1Gi"
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          startupProbe:
            failureThreshold: 150
            httpGet:
              path: /livez
              port: metrics
              scheme: HTTP
            initialDelaySeconds: 2
            periodSeconds: 2
            timeoutSeconds: 5
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - mountPath: /data
              name: data
            - mountPath: /etc/store/tls/client
              name: tls-client
              readOnly: true
            - mountPath: /etc/store/tls/peer
              name: tls-peer
              readOnly: true
            - mountPath: /extra/scratch
              name: scratch
        - image: "registry.example/tail:1"
          name: tail
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
      enableServiceLinks: false
      imagePullSecrets:
        - name: registry
      nodeSelector:
        disk: ssd
      priorityClassName: important
      schedulerName: own
      securityContext:
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1654
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: orders
      terminationGracePeriodSeconds: 90
      tolerations:
        - effect: NoSchedule
          key: dedicated
          operator: Equal
          value: store
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              storecluster.io/cluster: orders
          maxSkew: 1
          topologyKey: example.com/zone
          whenUnsatisfiable: DoNotSchedule
      volumes:
        - name: tls-client
          secret:
            defaultMode: 288
            items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
              - key: ca.crt
                path: ca.crt
            secretName: orders-2-server-tls
        - name: tls-peer
          secret:
            defaultMode: 288
            items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
              - key: ca.crt
                path: ca.crt
            secretName: orders-2-peer-tls
        - emptyDir: {}
          name: scratch
  updateStrategy:
    type: OnDelete
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        annotations:
          storecluster.io/cluster-token: token
        labels:
          app.kubernetes.io/managed-by: store-operator
          storecluster.io/cluster: orders
          storecluster.io/member: orders-2
        name: data
        ownerReferences:
          - apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            name: orders
            uid: "00000000-0000-0000-0000-000000000001"
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: "20Gi"
        storageClassName: fast
---
apiVersion: v1
data:
  ca.crt: Y3VycmVudA==
  ca.key: Y3VycmVudCdzIGtleQ==
  next.crt: bmV4dA==
  next.key: bmV4dCdzIGtleQ==
kind: Secret
metadata:
  labels:
    app.kubernetes.io/managed-by: store-operator
    storecluster.io/cluster: orders
  name: orders-client-ca
  namespace: shop
  ownerReferences:
    - apiVersion: storecluster.io/v1beta1
      blockOwnerDeletion: true
      controller: true
      kind: StoreCluster
      name: orders
      uid: "00000000-0000-0000-0000-000000000001"
type: Opaque
---
apiVersion: v1
data:
  tls.crt: Y2VydGlmaWNhdGU=
  tls.key: a2V5
  ca.crt: Y2EtYnVuZGxl
kind: Secret
metadata:
  annotations:
    storecluster.io/updated-at: "2026-11-23T10:00:00Z"
  labels:
    app.kubernetes.io/name: store
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: store-operator
    storecluster.io/cluster: orders
  name: orders-1-server-tls
  namespace: shop
  ownerReferences:
    - apiVersion: storecluster.io/v1beta1
      blockOwnerDeletion: true
      controller: true
      kind: StoreCluster
      name: orders
      uid: "00000000-0000-0000-0000-000000000001"
type: kubernetes.io/tls
