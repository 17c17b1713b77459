# The backup agent as a static pod beside the member of a kubeadm control plane node. To install it, follow
# store/docs/kubeadm-backups.md, which replaces ETCD_IMAGE with the member's image.
apiVersion: v1
kind: Pod
metadata:
  name: store-backup
  namespace: kube-system
  labels:
    component: store-backup
spec:
  hostNetwork: true
  priorityClassName: system-node-critical
  securityContext:
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: agent
      image: ETCD_IMAGE
      command:
        - store
        - agent
        - --location=/mnt/etcd-backups
        - --encryption-key-file=/etc/store-backup/key
        - --scratch-dir=/scratch
        - --endpoints=https://127.0.0.1:2379
        - --cacert=/etc/kubernetes/pki/etcd/ca.crt
        - --cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt
        - --key=/etc/kubernetes/pki/etcd/healthcheck-client.key
        - --listen-metrics-urls=http://127.0.0.1:2385
      livenessProbe:
        httpGet: { host: 127.0.0.1, port: 2385, path: /health }
        timeoutSeconds: 15
        failureThreshold: 8
      resources:
        requests: { cpu: 10m, memory: 128Mi }
      # The agent runs as root, because only root can read kubeadm's keys.
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        # With propagation, the agent also writes to storage that is mounted after it has started.
        - { name: backups, mountPath: /mnt/etcd-backups, mountPropagation: HostToContainer }
        - { name: scratch, mountPath: /scratch }
        - { name: secrets, mountPath: /etc/store-backup, readOnly: true }
        # Mount the directory instead of single files, so that renewed certificates are visible.
        - { name: etcd-certs, mountPath: /etc/kubernetes/pki/etcd, readOnly: true }
  volumes:
    - name: backups
      hostPath: { path: /mnt/etcd-backups, type: Directory }
    - name: scratch
      emptyDir: {}
    - name: secrets
      hostPath: { path: /etc/store-backup, type: Directory }
    - name: etcd-certs
      hostPath: { path: /etc/kubernetes/pki/etcd, type: Directory }
