# example-backup (storecluster-backup.yaml) goes back to what it was at a moment, in place. Nothing happens until somebody
# confirms it:
#   kubectl get storerestore example-back -o jsonpath='{.status.confirmation}'
#   kubectl patch storerestore example-back --type merge -p '{"spec":{"confirm":"example-backup@epoch=1"}}'
apiVersion: storecluster.io/v1beta1
kind: StoreRestore
metadata:
  name: example-back
spec:
  clusterRef: { name: example-backup }
  time: "2026-11-28T06:00:00Z"
