# An in-place point-in-time recovery of the cluster example-backup (see storecluster-backup.yaml). The restore does not
# start until you copy status.confirmation to spec.confirm:
#   kubectl get storerestore example-pitr -o jsonpath='{.status.confirmation}'
#   kubectl patch storerestore example-pitr --type merge -p '{"spec":{"confirm":"example-backup@incarnation=1"}}'
apiVersion: storecluster.io/v1beta1
kind: StoreRestore
metadata:
  name: example-pitr
spec:
  clusterRef: { name: example-backup }
  time: "2026-11-28T06:00:00Z"
