# Three members that speak TLS with one another and with clients, by certificates of the operator's own making. The operator keeps them in Secrets, so its chart
# has to be installed with rbac.secretNamespaces={default} (or wherever this is applied). Applications mount Secret example-tls-client-tls, or by hand:
#   kubectl get secret example-tls-client-tls -o go-template='{{range $name, $text := .data}}{{printf "%s\n%s\n" $name ($text | base64decode)}}{{end}}'
apiVersion: storecluster.io/v1beta1
kind: StoreCluster
metadata:
  name: example-tls
spec:
  replicas: 3
  storage:
    size: 1Gi
  tls:
    client:
      mode: Mutual
    peer: {}
    # Authorities from before this moment are replaced, with every certificate, and without a restart.
    rotateCABefore: "2026-11-27T08:00:00Z"
