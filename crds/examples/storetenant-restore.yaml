# A point-in-time recovery of the tenant shop (see storetenant.yaml). The cluster's other tenants keep running. The
# restore does not start until you copy status.confirmation to spec.confirm:
#   value=$(kubectl get storerestore shop-pitr -o jsonpath='{.status.confirmation}')
#   kubectl patch storerestore shop-pitr --type merge -p "{\"spec\":{\"confirm\":\"$value\"}}"
apiVersion: storecluster.io/v1beta1
kind: StoreRestore
metadata:
  name: shop-pitr
spec:
  tenantRef: { name: shop }
  time: "2026-11-28T06:00:00Z"
