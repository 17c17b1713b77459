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
    storecluster.io/managed-keys: app.kubernetes.io/instance app.kubernetes.io/managed-by app.kubernetes.io/name storecluster.io/cluster
    storecluster.io/applied-hash: c6e562b4c3cd4196
    storecluster.io/checksum: a7d7ec27eb433032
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
  ports:
    - name: client
      port: 2379
      protocol: TCP
      targetPort: client
  selector:
    storecluster.io/cluster: orders
  type: ClusterIP
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  annotations:
    storecluster.io/managed-keys: app.kubernetes.io/instance app.kubernetes.io/managed-by app.kubernetes.io/name storecluster.io/cluster
    storecluster.io/applied-hash: "9a8644b6b1a91fae"
    storecluster.io/checksum: "8a20bf04fac0cbe5"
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
  minAvailable: 2
  selector:
    matchLabels:
      storecluster.io/cluster: orders
  unhealthyPodEvictionPolicy: IfHealthyBudget
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    storecluster.io/bootstrap-mode: seed
    storecluster.io/initial-cluster: "orders-1=https://orders-1-0.orders-peers.shop.svc:2380"
    storecluster.io/cluster-token: token
    storecluster.io/managed-keys: app.kubernetes.io/instance app.kubernetes.io/managed-by app.kubernetes.io/name prometheus.io/path prometheus.io/port prometheus.io/scrape storecluster.io/bootstrap-mode storecluster.io/cluster storecluster.io/cluster-token storecluster.io/initial-cluster storecluster.io/member storecluster.io/routed storecluster.io/template-hash
    storecluster.io/applied-hash: "3a25d9cb8723dcab"
    storecluster.io/checksum: "0b7cc991f920ab8c"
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
        storecluster.io/template-hash: "45cc2e48ab80ffad"
        prometheus.io/scrape: "true"
        prometheus.io/port: "2381"
        prometheus.io/path: /metrics
      labels:
        app.kubernetes.io/name: store
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: store-operator
        storecluster.io/cluster: orders
        storecluster.io/member: orders-1
        storecluster.io/routed: "true"
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    storecluster.io/cluster: orders
                topologyKey: kubernetes.io/hostname
              weight: 100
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
            - "--auto-compaction-mode=periodic"
            - "--auto-compaction-retention=1h"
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
          command:
            - /app/store
          env:
            - name: STORE_PEER_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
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
          image: "registry.example/store:1.0"
          imagePullPolicy: IfNotPresent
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
              cpu: "1"
              memory: "512Mi"
            requests:
              cpu: "100m"
              memory: "256Mi"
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
      enableServiceLinks: false
      securityContext:
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1654
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              storecluster.io/cluster: orders
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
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
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: "8Gi"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    storecluster.io/bootstrap-mode: join
    storecluster.io/initial-cluster: "orders-1=https://orders-1-0.orders-peers.shop.svc:2380,orders-2=https://orders-2-0.orders-peers.shop.svc:2380"
    storecluster.io/cluster-token: token
    storecluster.io/managed-keys: app.kubernetes.io/instance app.kubernetes.io/managed-by app.kubernetes.io/name prometheus.io/path prometheus.io/port prometheus.io/scrape storecluster.io/bootstrap-mode storecluster.io/cluster storecluster.io/cluster-token storecluster.io/initial-cluster storecluster.io/member storecluster.io/routed storecluster.io/template-hash
    storecluster.io/applied-hash: "3194466caa8ca4d4"
    storecluster.io/checksum: "472130e9ee256b77"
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
        storecluster.io/template-hash: "45cc2e48ab80ffad"
        prometheus.io/scrape: "true"
        prometheus.io/port: "2381"
        prometheus.io/path: /metrics
      labels:
        app.kubernetes.io/name: store
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: store-operator
        storecluster.io/cluster: orders
        storecluster.io/member: orders-2
        storecluster.io/routed: "true"
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    storecluster.io/cluster: orders
                topologyKey: kubernetes.io/hostname
              weight: 100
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
            - "--auto-compaction-mode=periodic"
            - "--auto-compaction-retention=1h"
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
          command:
            - /app/store
          env:
            - name: STORE_PEER_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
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
          image: "registry.example/store:1.0"
          imagePullPolicy: IfNotPresent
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
              cpu: "1"
              memory: "512Mi"
            requests:
              cpu: "100m"
              memory: "256Mi"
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
      enableServiceLinks: false
      securityContext:
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1654
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              storecluster.io/cluster: orders
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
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
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: "8Gi"
