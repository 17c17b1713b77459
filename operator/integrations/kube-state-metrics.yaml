# Custom resource metrics for kube-state-metrics. Pass this file with --custom-resource-state-config-file, or set it as
# customResourceState.config in the kube-state-metrics chart. The operator's own metrics are more detailed; use this
# file if you monitor all custom resources through kube-state-metrics.
kind: CustomResourceStateMetrics
spec:
  resources:
    - groupVersionKind: { group: storecluster.io, version: v1beta1, kind: StoreCluster }
      metricNamePrefix: storecluster
      labelsFromPath:
        name: [metadata, name]
        namespace: [metadata, namespace]
      metrics:
        - name: status_condition
          help: Whether the condition is True (1) or not (0)
          each:
            type: Gauge
            gauge:
              path: [status, conditions]
              labelsFromPath: { type: [type], reason: [reason] }
              valueFrom: [status]
        - name: spec_replicas
          help: Desired number of members
          each: { type: Gauge, gauge: { path: [spec, replicas] } }
        - name: status_ready_replicas
          help: Number of ready members
          each: { type: Gauge, gauge: { path: [status, readyReplicas] } }
    - groupVersionKind: { group: storecluster.io, version: v1beta1, kind: StoreBackup }
      metricNamePrefix: storebackup
      labelsFromPath:
        name: [metadata, name]
        namespace: [metadata, namespace]
        cluster: [spec, clusterRef, name]
      metrics:
        - name: status_phase
          help: Current phase of the backup (Pending, Running, Succeeded or Failed)
          each:
            type: StateSet
            stateSet: { labelName: phase, path: [status, phase], list: [Pending, Running, Succeeded, Failed] }
