# A three-member cluster with a customized pod template: dedicated nodes, a time zone, DNS options and a sidecar that
# reads the store's log. The operator also creates a PodMonitor with a label that Prometheus can select, which requires
# the chart value rbac.podMonitors=true.
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-pods
spec:
  replicas: 3
  storage:
    size: 1Gi
  server:
    extraArgs:
      - --max-concurrent-streams=1000
      - --log-outputs=stderr,/logs/store.log
      - --enable-log-rotation
      - '--log-rotation-config-json={"maxsize":100,"maxbackups":2}'
  monitoring:
    mode: PodMonitor
    labels: { release: prometheus }
  podTemplate:
    metadata:
      labels: { team: payments }
    spec:
      nodeSelector: { dedicated: store }
      tolerations:
        - { key: dedicated, operator: Equal, value: store, effect: NoSchedule }
      dnsConfig:
        options: [{ name: ndots, value: "2" }]
      volumes:
        - name: logs
          emptyDir: { sizeLimit: 1Gi }
      containers:
        - name: log
          image: docker.io/library/busybox:1.37
          command: [tail, -n, "+1", -F, /logs/store.log]
          volumeMounts: [{ name: logs, mountPath: /logs, readOnly: true }]
        - name: store
          volumeMounts: [{ name: logs, mountPath: /logs }]
          env:
            - name: TZ
              value: UTC
