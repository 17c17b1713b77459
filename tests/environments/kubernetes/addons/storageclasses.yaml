# Like a network disk, this volume can be used on every node and expanded. Sizes are not enforced.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: standard
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: storecluster.io/test-directories
reclaimPolicy: Delete
volumeBindingMode: Immediate
allowVolumeExpansion: true
---
# Like a node's own disk, this volume is bound to the node of its first pod and cannot be expanded.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
provisioner: storecluster.io/test-directories
volumeBindingMode: WaitForFirstConsumer
