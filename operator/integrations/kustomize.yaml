# Kustomize transformer configuration. Add `configurations: [kustomize.yaml]` to your kustomization so that namePrefix,
# nameSuffix, generated names and image overrides also apply to the references in StoreCluster resources.
images:
  - { kind: StoreCluster, path: spec/image }
replicas:
  - { kind: StoreCluster, path: spec/replicas }
nameReference:
  - kind: Secret
    fieldSpecs:
      - { kind: StoreCluster, path: spec/auth/rootSecretRef/name }
      - { kind: StoreCluster, path: spec/backup/encryptionKeySecretRef/name }
      - { kind: StoreCluster, path: spec/backup/second/azure/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/backup/second/gcs/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/backup/second/s3/caSecretRef/name }
      - { kind: StoreCluster, path: spec/backup/second/s3/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/backup/target/azure/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/backup/target/gcs/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/backup/target/s3/caSecretRef/name }
      - { kind: StoreCluster, path: spec/backup/target/s3/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/bootstrap/restore/encryptionKeySecretRef/name }
      - { kind: StoreCluster, path: spec/bootstrap/restore/from/azure/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/bootstrap/restore/from/gcs/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/bootstrap/restore/from/s3/caSecretRef/name }
      - { kind: StoreCluster, path: spec/bootstrap/restore/from/s3/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/bootstrap/restore/snapshot/caSecretRef/name }
      - { kind: StoreCluster, path: spec/bootstrap/restore/snapshot/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/bootstrap/restore/snapshot/from/azure/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/bootstrap/restore/snapshot/from/gcs/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/bootstrap/restore/snapshot/from/s3/caSecretRef/name }
      - { kind: StoreCluster, path: spec/bootstrap/restore/snapshot/from/s3/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/containers/env/valueFrom/secretKeyRef/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/containers/envFrom/secretRef/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/imagePullSecrets/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/initContainers/env/valueFrom/secretKeyRef/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/initContainers/envFrom/secretRef/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/volumes/projected/sources/secret/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/volumes/secret/secretName }
      - { kind: StoreCluster, path: spec/replication/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/replication/tlsSecretRef/name }
      - { kind: StoreCluster, path: spec/shadow/credentialsSecretRef/name }
      - { kind: StoreCluster, path: spec/tls/client/issuer/provided/memberSecretRef/name }
      - { kind: StoreCluster, path: spec/tls/client/issuer/provided/operatorSecretRef/name }
      - { kind: StoreCluster, path: spec/tls/client/trustBundle/secretRef/name }
      - { kind: StoreCluster, path: spec/tls/peer/issuer/provided/memberSecretRef/name }
      - { kind: StoreCluster, path: spec/tls/peer/issuer/provided/operatorSecretRef/name }
      - { kind: StoreCluster, path: spec/tls/peer/trustBundle/secretRef/name }
      - { kind: StoreRestore, path: spec/encryptionKeySecretRef/name }
      - { kind: StoreRestore, path: spec/from/azure/credentialsSecretRef/name }
      - { kind: StoreRestore, path: spec/from/gcs/credentialsSecretRef/name }
      - { kind: StoreRestore, path: spec/from/s3/caSecretRef/name }
      - { kind: StoreRestore, path: spec/from/s3/credentialsSecretRef/name }
  - kind: ConfigMap
    fieldSpecs:
      - { kind: StoreCluster, path: spec/podTemplate/spec/containers/env/valueFrom/configMapKeyRef/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/containers/envFrom/configMapRef/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/initContainers/env/valueFrom/configMapKeyRef/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/initContainers/envFrom/configMapRef/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/volumes/configMap/name }
      - { kind: StoreCluster, path: spec/podTemplate/spec/volumes/projected/sources/configMap/name }
      - { kind: StoreCluster, path: spec/tls/client/trustBundle/configMapRef/name }
      - { kind: StoreCluster, path: spec/tls/peer/trustBundle/configMapRef/name }
  - kind: ServiceAccount
    fieldSpecs:
      - { kind: StoreCluster, path: spec/podTemplate/spec/serviceAccountName }
  - kind: StoreCluster
    fieldSpecs:
      - { kind: StoreBackup, path: spec/clusterRef/name }
      - { kind: StoreBackupSchedule, path: spec/clusterRef/name }
      - { kind: StoreRestore, path: spec/clusterRef/name }
      - { kind: StoreTenant, path: spec/clusterRef/name }
  - kind: StoreTenant
    fieldSpecs:
      - { kind: StoreRestore, path: spec/tenantRef/name }
  - kind: StoreBackup
    fieldSpecs:
      - { kind: StoreCluster, path: spec/bootstrap/restore/backupRef/name }
      - { kind: StoreRestore, path: spec/backupRef/name }
  - kind: PersistentVolumeClaim
    fieldSpecs:
      - { kind: StoreCluster, path: spec/backup/second/volume/claimName }
      - { kind: StoreCluster, path: spec/backup/target/volume/claimName }
      - { kind: StoreCluster, path: spec/bootstrap/restore/from/volume/claimName }
      - { kind: StoreCluster, path: spec/bootstrap/restore/snapshot/from/volume/claimName }
      - { kind: StoreCluster, path: spec/podTemplate/spec/volumes/persistentVolumeClaim/claimName }
      - { kind: StoreRestore, path: spec/from/volume/claimName }
