# Generated from operator/Operator.Api: change the classes there, then run `make crds`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storerestores.storecluster.io
  annotations:
    helm.sh/resource-policy: keep
    storecluster.io/schema-hash: e12f32995033dc66
spec:
  group: storecluster.io
  names:
    kind: StoreRestore
    listKind: StoreRestoreList
    plural: storerestores
    singular: storerestore
    shortNames:
      - str
  scope: Namespaced
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: ".spec.clusterRef.name"
          description: Name of the StoreCluster
        - name: Tenant
          type: string
          jsonPath: ".spec.tenantRef.name"
          description: Name of the StoreTenant
        - name: Phase
          type: string
          jsonPath: ".status.phase"
          description: Pending, AwaitingConfirmation, SafetyBackup, Restoring, Joining, Succeeded, Failed, Canceling or Canceled
        - name: Time
          type: string
          jsonPath: ".spec.time"
          description: Point in time to restore
        - name: Incarnation
          type: integer
          jsonPath: ".status.incarnationAfter"
          description: Incarnation of the cluster after the restore
        - name: Age
          type: date
          jsonPath: ".metadata.creationTimestamp"
        - name: Message
          type: string
          jsonPath: ".status.message"
          description: Details about the progress, confirmation or failure
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: StoreRestore performs a one-time, in-place restore of an existing StoreCluster or StoreTenant. It starts only after it is confirmed.
          properties:
            apiVersion:
              type: string
              description: The API version of this object's schema.
            kind:
              type: string
              description: The kind of this object.
            metadata:
              type: object
            spec:
              type: object
              properties:
                clusterRef:
                  type: object
                  properties:
                    name:
                      type: string
                      description: "Name of the StoreCluster. Example: payments."
                      pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')"
                          message: must have a valid format, such as payments
                      maxLength: 40
                  required:
                    - name
                  description: The StoreCluster to restore. It must be in the same namespace.
                tenantRef:
                  type: object
                  properties:
                    name:
                      type: string
                      description: "Name of an object in the same namespace. Example: payments."
                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                          message: must have a valid format, such as payments
                      maxLength: 253
                  required:
                    - name
                  description: The StoreTenant to restore instead of a whole cluster. It must be in the same namespace. The tenant is restored to 'time' or 'revision' from its own history and backups, while other tenants keep running.
                backupRef:
                  type: object
                  properties:
                    name:
                      type: string
                      description: "Name of an object in the same namespace. Example: payments."
                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                          message: must have a valid format, such as payments
                      maxLength: 253
                  required:
                    - name
                  description: The StoreBackup to restore, in the same namespace. To restore a different recovery point of the same cluster, also set 'time' or 'revision'. If neither 'backupRef' nor 'from' is set, the StoreCluster's own backups are used.
                from:
                  type: object
                  properties:
                    s3:
                      type: object
                      properties:
                        bucket:
                          type: string
                          description: "Name of the bucket, which must already exist. Example: backups."
                          pattern: "^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$')"
                              message: must have a valid format, such as backups
                          maxLength: 63
                        prefix:
                          type: string
                          description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                          pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$')"
                              message: must have a valid format, such as backups/payments
                          maxLength: 512
                        endpoint:
                          type: string
                          description: "URL of the S3 endpoint, such as http://minio.example:9000. Default: the Amazon S3 endpoint."
                          pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$')"
                              message: "must have a valid format, such as https://minio.example:9000"
                          maxLength: 253
                        region:
                          type: string
                          description: "Region of the bucket. Default: us-east-1. Example: eu-west-1."
                          pattern: "^([A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^([A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?)?$')"
                              message: must have a valid format, such as eu-west-1
                          maxLength: 63
                        pathStyle:
                          type: boolean
                          description: Uses path-style instead of virtual-hosted-style addressing. Most S3-compatible object stores require this.
                        credentialsSecretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: "Name of an object in the same namespace. Example: payments."
                              pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                  message: must have a valid format, such as payments
                              maxLength: 253
                          required:
                            - name
                          description: The Secret in the same namespace that contains access-key-id, secret-access-key and optionally session-token. Changes to the Secret take effect without a restart. If omitted, the default credential provider chain of the AWS SDK is used.
                        caSecretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: "Name of a Secret in the same namespace. Example: payments."
                              pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                  message: must have a valid format, such as payments
                              maxLength: 253
                            key:
                              type: string
                              description: "Key in the Secret that contains the PEM-encoded CA certificates. Default: ca.crt."
                              pattern: "^[-._a-zA-Z0-9]+$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^[-._a-zA-Z0-9]+$')"
                                  message: must have a valid format, such as ca.crt
                              maxLength: 253
                          required:
                            - name
                          description: The Secret in the same namespace that contains the CA that signed the endpoint's certificate. If omitted, the system trust store is used.
                        serverSideEncryption:
                          type: object
                          properties:
                            algorithm:
                              type: string
                              description: "The S3 encryption algorithm. AES256 uses a key that the server manages, and aws:kms uses a KMS key. One of: AES256, aws:kms."
                              enum:
                                - AES256
                                - "aws:kms"
                            kmsKeyID:
                              type: string
                              description: ID or ARN of the KMS key, such as alias/backups. If omitted, the account's default key is used.
                              pattern: "^[A-Za-z0-9][A-Za-z0-9:/_-]*$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^[A-Za-z0-9][A-Za-z0-9:/_-]*$')"
                                  message: must have a valid format, such as alias/backups
                              maxLength: 2048
                          required:
                            - algorithm
                          x-kubernetes-validations:
                            - rule: "!has(self.kmsKeyID) || self.algorithm == 'aws:kms'"
                              message: "kmsKeyID requires algorithm: aws:kms"
                          description: The server-side encryption to request, for buckets whose policy requires it. If omitted, the bucket's default applies.
                      required:
                        - bucket
                      description: A bucket in Amazon S3 or in an S3-compatible object store.
                    azure:
                      type: object
                      properties:
                        container:
                          type: string
                          description: "Name of the container, which must already exist. Example: backups."
                          pattern: "^[a-z0-9](-?[a-z0-9])*$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[a-z0-9](-?[a-z0-9])*$')"
                              message: must have a valid format, such as backups
                          maxLength: 63
                        prefix:
                          type: string
                          description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                          pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$')"
                              message: must have a valid format, such as backups/payments
                          maxLength: 512
                        account:
                          type: string
                          description: "Name of the storage account. Optional if the credentials include it. Example: payments."
                          pattern: "^[a-z0-9]+$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[a-z0-9]+$')"
                              message: must have a valid format, such as payments
                          maxLength: 24
                        endpoint:
                          type: string
                          description: "URL of the account's Blob service, for emulators and other clouds. Default: https://ACCOUNT.blob.core.windows.net. Example: https://payments.blob.core.windows.net."
                          pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?(/[A-Za-z0-9]+)?/?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?(/[A-Za-z0-9]+)?/?)?$')"
                              message: "must have a valid format, such as https://payments.blob.core.windows.net"
                          maxLength: 253
                        credentialsSecretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: "Name of an object in the same namespace. Example: payments."
                              pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                  message: must have a valid format, such as payments
                              maxLength: 253
                          required:
                            - name
                          description: The Secret in the same namespace that contains connection-string, account-key or sas-token, and optionally account-name. Changes to the Secret take effect without a restart. If omitted, the pods use the Microsoft Entra Workload ID of their ServiceAccount, which images of version 0.1.0 do not support.
                      required:
                        - container
                      x-kubernetes-validations:
                        - rule: "has(self.credentialsSecretRef) || has(self.account)"
                          message: an Azure target requires credentialsSecretRef, or 'account' for workload identity
                        - rule: "has(self.credentialsSecretRef) || !has(self.endpoint) || self.endpoint.matches('^(https://[a-z0-9.-]+[.]core[.](windows[.]net|usgovcloudapi[.]net|chinacloudapi[.]cn)/?)?$')"
                          message: the token of a workload identity is sent only to Azure; remove 'endpoint', or set credentialsSecretRef
                      description: A container in Azure Blob Storage.
                    gcs:
                      type: object
                      properties:
                        bucket:
                          type: string
                          description: "Name of the bucket, which must already exist. Example: backups."
                          pattern: "^[a-z0-9][a-z0-9._-]+[a-z0-9]$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[a-z0-9][a-z0-9._-]+[a-z0-9]$')"
                              message: must have a valid format, such as backups
                          maxLength: 222
                        prefix:
                          type: string
                          description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                          pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$')"
                              message: must have a valid format, such as backups/payments
                          maxLength: 512
                        endpoint:
                          type: string
                          description: "URL of the service, for private endpoints and emulators. Default: https://storage.googleapis.com. Example: https://storage.googleapis.com."
                          pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$')"
                              message: "must have a valid format, such as https://storage.googleapis.com"
                          maxLength: 253
                        credentialsSecretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: "Name of an object in the same namespace. Example: payments."
                              pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                  message: must have a valid format, such as payments
                              maxLength: 253
                          required:
                            - name
                          description: The Secret in the same namespace whose credentials.json contains a service account key. If omitted, the pods use Workload Identity Federation for GKE.
                      required:
                        - bucket
                      x-kubernetes-validations:
                        - rule: "has(self.credentialsSecretRef) || !has(self.endpoint) || self.endpoint.matches('^(https://[a-z0-9.-]+[.]googleapis[.]com/?)?$')"
                          message: the token of a workload identity is sent only to Google; remove 'endpoint', or set credentialsSecretRef
                      description: A bucket in Google Cloud Storage. Not supported by images of version 0.1.0.
                    volume:
                      type: object
                      properties:
                        claimName:
                          type: string
                          description: "Name of a PersistentVolumeClaim in the same namespace. It must be ReadWriteMany if members run on several nodes. Example: backups."
                          pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                              message: must have a valid format, such as backups
                          maxLength: 253
                      required:
                        - claimName
                      description: A volume, such as NFS. The backup agents then run in their own pods.
                  x-kubernetes-validations:
                    - rule: "(has(self.s3) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.volume) ? 1 : 0) == 1"
                      message: a backup target must set exactly one of 's3', 'azure', 'gcs' and 'volume'
                  description: The location of the backups, if it differs from the StoreCluster's own backup target.
                  nullable: true
                fromSecond:
                  type: boolean
                  description: Restores from the second location (spec.backup.second) of the StoreCluster or of backupRef.
                locationAsOf:
                  type: string
                  description: "Reads a bucket or container with versioning as it was at this time, before its backups were deleted or overwritten. Not supported by images of version 0.1.0. Example: 2026-11-27T20:34:00Z."
                  pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$')"
                      message: "must have a valid format, such as 2026-11-27T20:34:00Z"
                    - rule: "!self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$') || timestamp(self) >= timestamp('1970-01-01T00:00:00Z')"
                      message: "must be a valid date and time, such as 2026-11-27T20:34:00Z"
                  maxLength: 35
                encryptionKeySecretRef:
                  type: object
                  properties:
                    name:
                      type: string
                      description: "Name of a Secret in the same namespace. Example: payments."
                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                          message: must have a valid format, such as payments
                      maxLength: 253
                    key:
                      type: string
                      description: "Key in the Secret that contains the encryption key. Default: key."
                      pattern: "^[-._a-zA-Z0-9]+$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[-._a-zA-Z0-9]+$')"
                          message: must have a valid format, such as key
                      maxLength: 253
                  required:
                    - name
                  description: The Secret in the same namespace that contains the key to decrypt the backups. Unless 'from' is set, it defaults to the Secret that they were encrypted with. Backups that are encrypted with a public key require a separate Secret with the private key; delete that Secret after the restore.
                backupSetID:
                  type: string
                  description: "The backup set to restore, given as the status.backupSetID of a StoreBackup or as a cluster ID. By default, the StoreCluster's current backups are used, or the earlier set that covers 'time' if it precedes the last restore. Example: 8e9e05c52164694d."
                  pattern: "^[0-9a-f]{1,16}$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[0-9a-f]{1,16}$')"
                      message: must have a valid format, such as 8e9e05c52164694d
                  maxLength: 16
                time:
                  type: string
                  description: "The point in time to restore, including the time zone, such as 2026-11-27T20:34:00Z. Later writes are not restored. If neither 'time' nor 'revision' is set, the backup in backupRef is restored, or the latest state if backupRef is not set."
                  pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$')"
                      message: "must have a valid format, such as 2026-11-27T20:34:00Z"
                    - rule: "!self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$') || timestamp(self) >= timestamp('1970-01-01T00:00:00Z')"
                      message: "must be a valid date and time, such as 2026-11-27T20:34:00Z"
                  maxLength: 35
                revision:
                  type: integer
                  format: int64
                  description: The revision to restore, such as 120000.
                  minimum: 1
                  maximum: 9000000000000000000
                member:
                  type: string
                  description: Recovers from permanent quorum loss by rebuilding the cluster from the disk of this member, such as orders-1. The value Best selects the most up-to-date member in status.survivors of the StoreCluster. No backup and no other member is required.
                  pattern: "^(Best|[a-z]([-a-z0-9]*[a-z0-9])?)$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^(Best|[a-z]([-a-z0-9]*[a-z0-9])?)$')"
                      message: must have a valid format, such as orders-1
                  maxLength: 63
                safetyBackup:
                  type: string
                  description: "Whether to back up every acknowledged write first, so that the restore can be undone. With Required, the restore proceeds only if that backup succeeds. With IfPossible, it proceeds even if the backup fails. None skips the backup. The previous volumes are retained in every case. A tenant needs no safety backup, because its history keeps the previous state. One of: Required, IfPossible, None. Default: Required."
                  enum:
                    - Required
                    - IfPossible
                    - None
                keepSafetyBackup:
                  type: boolean
                  description: "Whether the safety backup is exempt from spec.backup.retention until this StoreRestore is deleted. Set it to false to release the backup earlier. Default: true."
                skipSourceCheck:
                  type: boolean
                  description: Stop the members without first reading the backups in a separate pod. Set it if that pod cannot run, for example because of a ResourceQuota. If the backups are unusable, the cluster is then down until you restore other backups or cancel the restore.
                confirm:
                  type: string
                  description: "Confirms the restore. Set it to the value of status.confirmation, which has the form CLUSTER@incarnation=N or TENANT@incarnation=N.M. Nothing is changed until it is set. The value includes the incarnation that is replaced, so it is valid only once. Example: payments@incarnation=1."
                  pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?@incarnation=[0-9]{1,10}([.][0-9]{1,20})?$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?@incarnation=[0-9]{1,10}([.][0-9]{1,20})?$')"
                      message: "must have a valid format, such as payments@incarnation=1"
                  maxLength: 100
                cancel:
                  type: string
                  description: "Cancels the restore, and returns the cluster to its previous volumes. IfUnused does so only until the restored cluster serves. DiscardWrites also does so later, until those volumes are released or another restore starts. The writes to the restored cluster then remain only in its backups and its retained volumes. One of: IfUnused, DiscardWrites."
                  enum:
                    - IfUnused
                    - DiscardWrites
              x-kubernetes-validations:
                - rule: "has(self.clusterRef) != has(self.tenantRef)"
                  message: a restore must set exactly one of 'clusterRef' and 'tenantRef'
                - rule: "!has(self.tenantRef) || !(has(self.backupRef) || has(self.from) || has(self.backupSetID) || has(self.encryptionKeySecretRef) || has(self.member))"
                  message: a tenant is restored only from its own history and backups; remove 'backupRef', 'from', 'backupSetID', 'encryptionKeySecretRef' and 'member'
                - rule: "!has(self.tenantRef) || has(self.time) || has(self.revision)"
                  message: a restore of a tenant must set 'time' or 'revision'
                - rule: "!has(self.backupRef) || !has(self.from)"
                  message: a restore can set only one of 'backupRef' and 'from'
                - rule: "!has(self.backupRef) || !has(self.backupSetID)"
                  message: backupSetID cannot be combined with backupRef, because the StoreBackup provides it; remove backupSetID
                - rule: "!has(self.time) || !has(self.revision)"
                  message: both 'time' and 'revision' are set; set only one, or neither to restore the latest state
                - rule: "!has(self.member) || !(has(self.backupRef) || has(self.from) || has(self.backupSetID) || has(self.time) || has(self.revision))"
                  message: a restore from a member uses all data on its disk; remove 'backupRef', 'from', 'backupSetID', 'time' and 'revision'
                - rule: "!has(self.fromSecond) || !self.fromSecond || !(has(self.from) || has(self.member) || has(self.tenantRef))"
                  message: fromSecond cannot be combined with 'from', 'member' or 'tenantRef'
                - rule: "!has(self.locationAsOf) || !(has(self.member) || has(self.tenantRef) || (has(self.from) && has(self.from.volume)))"
                  message: locationAsOf requires a restore of a cluster from a bucket or container with versioning
                - rule: "!has(self.cancel) || !(has(self.member) || has(self.tenantRef))"
                  message: only a restore of a cluster from a backup can be canceled; remove 'cancel'
                - rule: "has(self.clusterRef) == has(oldSelf.clusterRef) && (!has(self.clusterRef) || self.clusterRef == oldSelf.clusterRef) && has(self.tenantRef) == has(oldSelf.tenantRef) && (!has(self.tenantRef) || self.tenantRef == oldSelf.tenantRef) && has(self.safetyBackup) == has(oldSelf.safetyBackup) && (!has(self.safetyBackup) || self.safetyBackup == oldSelf.safetyBackup) && has(self.skipSourceCheck) == has(oldSelf.skipSourceCheck) && (!has(self.skipSourceCheck) || self.skipSourceCheck == oldSelf.skipSourceCheck) && has(self.backupRef) == has(oldSelf.backupRef) && (!has(self.backupRef) || self.backupRef == oldSelf.backupRef) && has(self.from) == has(oldSelf.from) && (!has(self.from) || self.from == oldSelf.from) && has(self.encryptionKeySecretRef) == has(oldSelf.encryptionKeySecretRef) && (!has(self.encryptionKeySecretRef) || self.encryptionKeySecretRef == oldSelf.encryptionKeySecretRef) && has(self.backupSetID) == has(oldSelf.backupSetID) && (!has(self.backupSetID) || self.backupSetID == oldSelf.backupSetID) && has(self.time) == has(oldSelf.time) && (!has(self.time) || self.time == oldSelf.time) && has(self.revision) == has(oldSelf.revision) && (!has(self.revision) || self.revision == oldSelf.revision) && (has(self.fromSecond) && self.fromSecond) == (has(oldSelf.fromSecond) && oldSelf.fromSecond) && has(self.locationAsOf) == has(oldSelf.locationAsOf) && (!has(self.locationAsOf) || self.locationAsOf == oldSelf.locationAsOf) && has(self.member) == has(oldSelf.member) && (!has(self.member) || self.member == oldSelf.member)"
                  message: all fields of a StoreRestore except 'cancel', 'confirm' and 'keepSafetyBackup' are immutable; create a new one
                - rule: "!has(oldSelf.keepSafetyBackup) || oldSelf.keepSafetyBackup || (has(self.keepSafetyBackup) && !self.keepSafetyBackup)"
                  message: a released safety backup cannot be kept again
              description: Specification of the restore. All fields except 'cancel', 'confirm' and 'keepSafetyBackup' are immutable.
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the spec that this status describes.
                phase:
                  type: string
                  description: Pending, AwaitingConfirmation, SafetyBackup, Restoring, Joining, Succeeded, Failed, Canceling or Canceled. Failed and Canceled are final. Succeeded changes only if spec.cancel is set.
                message:
                  type: string
                  description: Details about what the restore is waiting for or what must be confirmed. After a failure, it gives the cause and the location of the previous state.
                confirmation:
                  type: string
                  description: The value to set in spec.confirm to start the restore. Present once the restore has been planned.
                rejectedCancel:
                  type: object
                  properties:
                    request:
                      type: string
                      description: The value of spec.cancel that was rejected.
                    message:
                      type: string
                      description: Explains why the restore was not canceled, and what to do instead.
                  required:
                    - request
                    - message
                  description: Present if spec.cancel was rejected. To try again, remove spec.cancel, and set it once this field is gone.
                source:
                  type: object
                  properties:
                    backupRef:
                      type: object
                      properties:
                        name:
                          type: string
                          description: "Name of an object in the same namespace. Example: payments."
                          pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                          maxLength: 253
                      required:
                        - name
                      description: "The StoreBackup to restore, in the same namespace. This is the simplest way to clone a cluster: the StoreBackup provides the backup location and the encryption key, even if its StoreCluster has been deleted. To restore a different recovery point of the same cluster, also set 'time' or 'revision'. If the StoreBackup does not exist or has not completed, the operator waits for it."
                    from:
                      type: object
                      properties:
                        s3:
                          type: object
                          properties:
                            bucket:
                              type: string
                              description: "Name of the bucket, which must already exist. Example: backups."
                              pattern: "^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$"
                              maxLength: 63
                            prefix:
                              type: string
                              description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                              pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                              maxLength: 512
                            endpoint:
                              type: string
                              description: "URL of the S3 endpoint, such as http://minio.example:9000. Default: the Amazon S3 endpoint."
                              pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                              maxLength: 253
                            region:
                              type: string
                              description: "Region of the bucket. Default: us-east-1. Example: eu-west-1."
                              pattern: "^([A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?)?$"
                              maxLength: 63
                            pathStyle:
                              type: boolean
                              description: Uses path-style instead of virtual-hosted-style addressing. Most S3-compatible object stores require this.
                            credentialsSecretRef:
                              type: object
                              properties:
                                name:
                                  type: string
                                  description: "Name of an object in the same namespace. Example: payments."
                                  pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                  maxLength: 253
                              required:
                                - name
                              description: The Secret in the same namespace that contains access-key-id, secret-access-key and optionally session-token. Changes to the Secret take effect without a restart. If omitted, the default credential provider chain of the AWS SDK is used.
                            caSecretRef:
                              type: object
                              properties:
                                name:
                                  type: string
                                  description: "Name of a Secret in the same namespace. Example: payments."
                                  pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                  maxLength: 253
                                key:
                                  type: string
                                  description: "Key in the Secret that contains the PEM-encoded CA certificates. Default: ca.crt."
                                  pattern: "^[-._a-zA-Z0-9]+$"
                                  maxLength: 253
                              required:
                                - name
                              description: The Secret in the same namespace that contains the CA that signed the endpoint's certificate. If omitted, the system trust store is used.
                            serverSideEncryption:
                              type: object
                              properties:
                                algorithm:
                                  type: string
                                  description: "The S3 encryption algorithm. AES256 uses a key that the server manages, and aws:kms uses a KMS key. One of: AES256, aws:kms."
                                  enum:
                                    - AES256
                                    - "aws:kms"
                                kmsKeyID:
                                  type: string
                                  description: ID or ARN of the KMS key, such as alias/backups. If omitted, the account's default key is used.
                                  pattern: "^[A-Za-z0-9][A-Za-z0-9:/_-]*$"
                                  maxLength: 2048
                              required:
                                - algorithm
                              description: The server-side encryption to request, for buckets whose policy requires it. If omitted, the bucket's default applies.
                          required:
                            - bucket
                          description: A bucket in Amazon S3 or in an S3-compatible object store.
                        azure:
                          type: object
                          properties:
                            container:
                              type: string
                              description: "Name of the container, which must already exist. Example: backups."
                              pattern: "^[a-z0-9](-?[a-z0-9])*$"
                              maxLength: 63
                            prefix:
                              type: string
                              description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                              pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                              maxLength: 512
                            account:
                              type: string
                              description: "Name of the storage account. Optional if the credentials include it. Example: payments."
                              pattern: "^[a-z0-9]+$"
                              maxLength: 24
                            endpoint:
                              type: string
                              description: "URL of the account's Blob service, for emulators and other clouds. Default: https://ACCOUNT.blob.core.windows.net. Example: https://payments.blob.core.windows.net."
                              pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?(/[A-Za-z0-9]+)?/?)?$"
                              maxLength: 253
                            credentialsSecretRef:
                              type: object
                              properties:
                                name:
                                  type: string
                                  description: "Name of an object in the same namespace. Example: payments."
                                  pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                  maxLength: 253
                              required:
                                - name
                              description: The Secret in the same namespace that contains connection-string, account-key or sas-token, and optionally account-name. Changes to the Secret take effect without a restart. If omitted, the pods use the Microsoft Entra Workload ID of their ServiceAccount, which images of version 0.1.0 do not support.
                          required:
                            - container
                          description: A container in Azure Blob Storage.
                        gcs:
                          type: object
                          properties:
                            bucket:
                              type: string
                              description: "Name of the bucket, which must already exist. Example: backups."
                              pattern: "^[a-z0-9][a-z0-9._-]+[a-z0-9]$"
                              maxLength: 222
                            prefix:
                              type: string
                              description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                              pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                              maxLength: 512
                            endpoint:
                              type: string
                              description: "URL of the service, for private endpoints and emulators. Default: https://storage.googleapis.com. Example: https://storage.googleapis.com."
                              pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                              maxLength: 253
                            credentialsSecretRef:
                              type: object
                              properties:
                                name:
                                  type: string
                                  description: "Name of an object in the same namespace. Example: payments."
                                  pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                  maxLength: 253
                              required:
                                - name
                              description: The Secret in the same namespace whose credentials.json contains a service account key. If omitted, the pods use Workload Identity Federation for GKE.
                          required:
                            - bucket
                          description: A bucket in Google Cloud Storage. Not supported by images of version 0.1.0.
                        volume:
                          type: object
                          properties:
                            claimName:
                              type: string
                              description: "Name of a PersistentVolumeClaim in the same namespace. It must be ReadWriteMany if members run on several nodes. Example: backups."
                              pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                              maxLength: 253
                          required:
                            - claimName
                          description: A volume, such as NFS. The backup agents then run in their own pods.
                      description: The location of the backups. Use it instead of backupRef if there is no StoreBackup.
                    fromSecond:
                      type: boolean
                      description: With backupRef, restores from the second location of the StoreBackup's cluster (spec.backup.second).
                    locationAsOf:
                      type: string
                      description: "Reads a bucket or container with versioning as it was at this time, before its backups were deleted or overwritten. Not supported by images of version 0.1.0. Example: 2026-11-27T20:34:00Z."
                      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$"
                      maxLength: 35
                    snapshot:
                      type: object
                      properties:
                        url:
                          type: string
                          description: "URL of the snapshot file, such as https://files.example/etcd.db. The server must have a public address, unless the operator's --allowed-snapshot-urls flag allows the URL."
                          pattern: "^https://[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:[0-9]{1,5})?/[A-Za-z0-9/._~%!$&()*+,;=:@?-]+$"
                          maxLength: 2048
                        credentialsSecretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: "Name of an object in the same namespace. Example: payments."
                              pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                              maxLength: 253
                          required:
                            - name
                          description: The Secret in the same namespace with the credentials for 'url'. The value of its 'authorization' key, such as 'Bearer TOKEN', is sent as the Authorization header.
                        caSecretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: "Name of a Secret in the same namespace. Example: payments."
                              pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                              maxLength: 253
                            key:
                              type: string
                              description: "Key in the Secret that contains the PEM-encoded CA certificates. Default: ca.crt."
                              pattern: "^[-._a-zA-Z0-9]+$"
                              maxLength: 253
                          required:
                            - name
                          description: The Secret in the same namespace that contains the CA certificate used to verify the server at 'url'. If omitted, the system trust store is used.
                        from:
                          type: object
                          properties:
                            s3:
                              type: object
                              properties:
                                bucket:
                                  type: string
                                  description: "Name of the bucket, which must already exist. Example: backups."
                                  pattern: "^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$"
                                  maxLength: 63
                                prefix:
                                  type: string
                                  description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                                  pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                                  maxLength: 512
                                endpoint:
                                  type: string
                                  description: "URL of the S3 endpoint, such as http://minio.example:9000. Default: the Amazon S3 endpoint."
                                  pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                                  maxLength: 253
                                region:
                                  type: string
                                  description: "Region of the bucket. Default: us-east-1. Example: eu-west-1."
                                  pattern: "^([A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?)?$"
                                  maxLength: 63
                                pathStyle:
                                  type: boolean
                                  description: Uses path-style instead of virtual-hosted-style addressing. Most S3-compatible object stores require this.
                                credentialsSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of an object in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace that contains access-key-id, secret-access-key and optionally session-token. Changes to the Secret take effect without a restart. If omitted, the default credential provider chain of the AWS SDK is used.
                                caSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of a Secret in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                    key:
                                      type: string
                                      description: "Key in the Secret that contains the PEM-encoded CA certificates. Default: ca.crt."
                                      pattern: "^[-._a-zA-Z0-9]+$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace that contains the CA that signed the endpoint's certificate. If omitted, the system trust store is used.
                                serverSideEncryption:
                                  type: object
                                  properties:
                                    algorithm:
                                      type: string
                                      description: "The S3 encryption algorithm. AES256 uses a key that the server manages, and aws:kms uses a KMS key. One of: AES256, aws:kms."
                                      enum:
                                        - AES256
                                        - "aws:kms"
                                    kmsKeyID:
                                      type: string
                                      description: ID or ARN of the KMS key, such as alias/backups. If omitted, the account's default key is used.
                                      pattern: "^[A-Za-z0-9][A-Za-z0-9:/_-]*$"
                                      maxLength: 2048
                                  required:
                                    - algorithm
                                  description: The server-side encryption to request, for buckets whose policy requires it. If omitted, the bucket's default applies.
                              required:
                                - bucket
                              description: A bucket in Amazon S3 or in an S3-compatible object store.
                            azure:
                              type: object
                              properties:
                                container:
                                  type: string
                                  description: "Name of the container, which must already exist. Example: backups."
                                  pattern: "^[a-z0-9](-?[a-z0-9])*$"
                                  maxLength: 63
                                prefix:
                                  type: string
                                  description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                                  pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                                  maxLength: 512
                                account:
                                  type: string
                                  description: "Name of the storage account. Optional if the credentials include it. Example: payments."
                                  pattern: "^[a-z0-9]+$"
                                  maxLength: 24
                                endpoint:
                                  type: string
                                  description: "URL of the account's Blob service, for emulators and other clouds. Default: https://ACCOUNT.blob.core.windows.net. Example: https://payments.blob.core.windows.net."
                                  pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?(/[A-Za-z0-9]+)?/?)?$"
                                  maxLength: 253
                                credentialsSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of an object in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace that contains connection-string, account-key or sas-token, and optionally account-name. Changes to the Secret take effect without a restart. If omitted, the pods use the Microsoft Entra Workload ID of their ServiceAccount, which images of version 0.1.0 do not support.
                              required:
                                - container
                              description: A container in Azure Blob Storage.
                            gcs:
                              type: object
                              properties:
                                bucket:
                                  type: string
                                  description: "Name of the bucket, which must already exist. Example: backups."
                                  pattern: "^[a-z0-9][a-z0-9._-]+[a-z0-9]$"
                                  maxLength: 222
                                prefix:
                                  type: string
                                  description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                                  pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                                  maxLength: 512
                                endpoint:
                                  type: string
                                  description: "URL of the service, for private endpoints and emulators. Default: https://storage.googleapis.com. Example: https://storage.googleapis.com."
                                  pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                                  maxLength: 253
                                credentialsSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of an object in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace whose credentials.json contains a service account key. If omitted, the pods use Workload Identity Federation for GKE.
                              required:
                                - bucket
                              description: A bucket in Google Cloud Storage. Not supported by images of version 0.1.0.
                            volume:
                              type: object
                              properties:
                                claimName:
                                  type: string
                                  description: "Name of a PersistentVolumeClaim in the same namespace. It must be ReadWriteMany if members run on several nodes. Example: backups."
                                  pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                  maxLength: 253
                              required:
                                - claimName
                              description: A volume, such as NFS. The backup agents then run in their own pods.
                          description: The volume, bucket or container that contains the snapshot file. Use it instead of 'url'.
                        path:
                          type: string
                          description: Path of the snapshot file, relative to the prefix of the location in 'from', such as old/etcd.db.
                          pattern: "^[A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*$"
                          maxLength: 512
                      description: Restores a file written by 'etcdctl snapshot save', from either etcd or StoreCluster, instead of a backup.
                    encryptionKeySecretRef:
                      type: object
                      properties:
                        name:
                          type: string
                          description: "Name of a Secret in the same namespace. Example: payments."
                          pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                          maxLength: 253
                        key:
                          type: string
                          description: "Key in the Secret that contains the encryption key. Default: key."
                          pattern: "^[-._a-zA-Z0-9]+$"
                          maxLength: 253
                      required:
                        - name
                      description: The Secret in the same namespace that contains the key to decrypt the backups. With backupRef, it defaults to the Secret that the StoreBackup was encrypted with. Backups that are encrypted with a public key require a separate Secret with the private key; delete that Secret after the restore. Omit this field for unencrypted backups.
                    backupSetID:
                      type: string
                      description: "The backup set to restore if the location contains backups of several clusters. Use the status.backupSetID of any StoreBackup of the source cluster. If no clone of that cluster shares the location, you can also use its status.clusterID. Example: 8e9e05c52164694d."
                      pattern: "^[0-9a-f]{1,16}$"
                      maxLength: 16
                    clusterName:
                      type: string
                      description: "Selects the backup set by the NAMESPACE/NAME of its StoreCluster, instead of by backupSetID. If that cluster was restored, the set that covers 'time' is used, or else the latest. Example: shop/orders."
                      pattern: "^[a-z0-9][-a-z0-9]*/[a-z][-a-z0-9]*$"
                      maxLength: 104
                    time:
                      type: string
                      description: "The point in time to restore, including the time zone, such as 2026-11-27T20:34:00Z. Later writes are not restored. If neither 'time' nor 'revision' is set, the backup in backupRef is restored, or the latest state if backupRef is not set."
                      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$"
                      maxLength: 35
                    revision:
                      type: integer
                      format: int64
                      description: The revision to restore, such as 120000.
                      minimum: 1
                      maximum: 9000000000000000000
                    asOf:
                      type: string
                      description: "With 'revision', restores the last leases, users and roles that the revision had by this time, instead of its first ones. For the backup in backupRef, it is that backup's time. Example: 2026-11-27T20:34:00Z."
                      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$"
                      maxLength: 33
                  description: The resolved backup location and recovery point.
                tenant:
                  type: object
                  properties:
                    revision:
                      type: integer
                      format: int64
                      description: The revision that the tenant is restored to.
                    plannedKeys:
                      type: integer
                      format: int64
                      description: The number of keys that differed from the recovery point when the restore was planned.
                    changedKeys:
                      type: integer
                      format: int64
                      description: The number of keys that have been written or deleted.
                    previousRevision:
                      type: integer
                      format: int64
                      description: The last revision before the restore. To undo the restore, restore the tenant to this revision.
                  description: The recovery point and progress of a tenant's restore.
                member:
                  type: string
                  description: The member from whose disk the cluster is rebuilt.
                clusterUID:
                  type: string
                  description: UID of the target StoreCluster. A confirmation applies only to that object, and not to a later one with the same name.
                clusterID:
                  type: string
                  description: ID of the cluster that the restore replaces.
                incarnationAfter:
                  type: integer
                  format: int32
                  description: The incarnation of the StoreCluster after the restore.
                currentRevision:
                  type: integer
                  format: int64
                  description: The latest backed-up revision of the cluster when the restore was planned. Writes after the recovery point are not part of the restored cluster.
                planTime:
                  type: string
                  format: date-time
                  description: Time at which the restore was planned. A cluster's plan is refreshed every 30 seconds until confirmed.
                safetyBackup:
                  type: object
                  properties:
                    observedGeneration:
                      type: integer
                      format: int64
                      description: The generation of the spec that this status describes.
                    phase:
                      type: string
                      description: Pending, Running, Succeeded or Failed. The last two are final.
                    message:
                      type: string
                      description: Details about what the backup is waiting for, or why it failed.
                    cluster:
                      type: string
                      description: Name of the StoreCluster, as recorded when the backup started.
                    clusterID:
                      type: string
                      description: The status.clusterID of the StoreCluster.
                    backupSetID:
                      type: string
                      description: Identifies the cluster's backups in the backup target. Use it as backupSetID in a restore. Set when the backup succeeds.
                    source:
                      type: object
                      properties:
                        target:
                          type: object
                          properties:
                            s3:
                              type: object
                              properties:
                                bucket:
                                  type: string
                                  description: "Name of the bucket, which must already exist. Example: backups."
                                  pattern: "^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$"
                                  maxLength: 63
                                prefix:
                                  type: string
                                  description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                                  pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                                  maxLength: 512
                                endpoint:
                                  type: string
                                  description: "URL of the S3 endpoint, such as http://minio.example:9000. Default: the Amazon S3 endpoint."
                                  pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                                  maxLength: 253
                                region:
                                  type: string
                                  description: "Region of the bucket. Default: us-east-1. Example: eu-west-1."
                                  pattern: "^([A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?)?$"
                                  maxLength: 63
                                pathStyle:
                                  type: boolean
                                  description: Uses path-style instead of virtual-hosted-style addressing. Most S3-compatible object stores require this.
                                credentialsSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of an object in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace that contains access-key-id, secret-access-key and optionally session-token. Changes to the Secret take effect without a restart. If omitted, the default credential provider chain of the AWS SDK is used.
                                caSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of a Secret in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                    key:
                                      type: string
                                      description: "Key in the Secret that contains the PEM-encoded CA certificates. Default: ca.crt."
                                      pattern: "^[-._a-zA-Z0-9]+$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace that contains the CA that signed the endpoint's certificate. If omitted, the system trust store is used.
                                serverSideEncryption:
                                  type: object
                                  properties:
                                    algorithm:
                                      type: string
                                      description: "The S3 encryption algorithm. AES256 uses a key that the server manages, and aws:kms uses a KMS key. One of: AES256, aws:kms."
                                      enum:
                                        - AES256
                                        - "aws:kms"
                                    kmsKeyID:
                                      type: string
                                      description: ID or ARN of the KMS key, such as alias/backups. If omitted, the account's default key is used.
                                      pattern: "^[A-Za-z0-9][A-Za-z0-9:/_-]*$"
                                      maxLength: 2048
                                  required:
                                    - algorithm
                                  description: The server-side encryption to request, for buckets whose policy requires it. If omitted, the bucket's default applies.
                              required:
                                - bucket
                              description: A bucket in Amazon S3 or in an S3-compatible object store.
                            azure:
                              type: object
                              properties:
                                container:
                                  type: string
                                  description: "Name of the container, which must already exist. Example: backups."
                                  pattern: "^[a-z0-9](-?[a-z0-9])*$"
                                  maxLength: 63
                                prefix:
                                  type: string
                                  description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                                  pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                                  maxLength: 512
                                account:
                                  type: string
                                  description: "Name of the storage account. Optional if the credentials include it. Example: payments."
                                  pattern: "^[a-z0-9]+$"
                                  maxLength: 24
                                endpoint:
                                  type: string
                                  description: "URL of the account's Blob service, for emulators and other clouds. Default: https://ACCOUNT.blob.core.windows.net. Example: https://payments.blob.core.windows.net."
                                  pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?(/[A-Za-z0-9]+)?/?)?$"
                                  maxLength: 253
                                credentialsSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of an object in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace that contains connection-string, account-key or sas-token, and optionally account-name. Changes to the Secret take effect without a restart. If omitted, the pods use the Microsoft Entra Workload ID of their ServiceAccount, which images of version 0.1.0 do not support.
                              required:
                                - container
                              description: A container in Azure Blob Storage.
                            gcs:
                              type: object
                              properties:
                                bucket:
                                  type: string
                                  description: "Name of the bucket, which must already exist. Example: backups."
                                  pattern: "^[a-z0-9][a-z0-9._-]+[a-z0-9]$"
                                  maxLength: 222
                                prefix:
                                  type: string
                                  description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                                  pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                                  maxLength: 512
                                endpoint:
                                  type: string
                                  description: "URL of the service, for private endpoints and emulators. Default: https://storage.googleapis.com. Example: https://storage.googleapis.com."
                                  pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                                  maxLength: 253
                                credentialsSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of an object in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace whose credentials.json contains a service account key. If omitted, the pods use Workload Identity Federation for GKE.
                              required:
                                - bucket
                              description: A bucket in Google Cloud Storage. Not supported by images of version 0.1.0.
                            volume:
                              type: object
                              properties:
                                claimName:
                                  type: string
                                  description: "Name of a PersistentVolumeClaim in the same namespace. It must be ReadWriteMany if members run on several nodes. Example: backups."
                                  pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                  maxLength: 253
                              required:
                                - claimName
                              description: A volume, such as NFS. The backup agents then run in their own pods.
                          description: The location where the backups are stored.
                        second:
                          type: object
                          properties:
                            s3:
                              type: object
                              properties:
                                bucket:
                                  type: string
                                  description: "Name of the bucket, which must already exist. Example: backups."
                                  pattern: "^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$"
                                  maxLength: 63
                                prefix:
                                  type: string
                                  description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                                  pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                                  maxLength: 512
                                endpoint:
                                  type: string
                                  description: "URL of the S3 endpoint, such as http://minio.example:9000. Default: the Amazon S3 endpoint."
                                  pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                                  maxLength: 253
                                region:
                                  type: string
                                  description: "Region of the bucket. Default: us-east-1. Example: eu-west-1."
                                  pattern: "^([A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?)?$"
                                  maxLength: 63
                                pathStyle:
                                  type: boolean
                                  description: Uses path-style instead of virtual-hosted-style addressing. Most S3-compatible object stores require this.
                                credentialsSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of an object in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace that contains access-key-id, secret-access-key and optionally session-token. Changes to the Secret take effect without a restart. If omitted, the default credential provider chain of the AWS SDK is used.
                                caSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of a Secret in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                    key:
                                      type: string
                                      description: "Key in the Secret that contains the PEM-encoded CA certificates. Default: ca.crt."
                                      pattern: "^[-._a-zA-Z0-9]+$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace that contains the CA that signed the endpoint's certificate. If omitted, the system trust store is used.
                                serverSideEncryption:
                                  type: object
                                  properties:
                                    algorithm:
                                      type: string
                                      description: "The S3 encryption algorithm. AES256 uses a key that the server manages, and aws:kms uses a KMS key. One of: AES256, aws:kms."
                                      enum:
                                        - AES256
                                        - "aws:kms"
                                    kmsKeyID:
                                      type: string
                                      description: ID or ARN of the KMS key, such as alias/backups. If omitted, the account's default key is used.
                                      pattern: "^[A-Za-z0-9][A-Za-z0-9:/_-]*$"
                                      maxLength: 2048
                                  required:
                                    - algorithm
                                  description: The server-side encryption to request, for buckets whose policy requires it. If omitted, the bucket's default applies.
                              required:
                                - bucket
                              description: A bucket in Amazon S3 or in an S3-compatible object store.
                            azure:
                              type: object
                              properties:
                                container:
                                  type: string
                                  description: "Name of the container, which must already exist. Example: backups."
                                  pattern: "^[a-z0-9](-?[a-z0-9])*$"
                                  maxLength: 63
                                prefix:
                                  type: string
                                  description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                                  pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                                  maxLength: 512
                                account:
                                  type: string
                                  description: "Name of the storage account. Optional if the credentials include it. Example: payments."
                                  pattern: "^[a-z0-9]+$"
                                  maxLength: 24
                                endpoint:
                                  type: string
                                  description: "URL of the account's Blob service, for emulators and other clouds. Default: https://ACCOUNT.blob.core.windows.net. Example: https://payments.blob.core.windows.net."
                                  pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?(/[A-Za-z0-9]+)?/?)?$"
                                  maxLength: 253
                                credentialsSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of an object in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace that contains connection-string, account-key or sas-token, and optionally account-name. Changes to the Secret take effect without a restart. If omitted, the pods use the Microsoft Entra Workload ID of their ServiceAccount, which images of version 0.1.0 do not support.
                              required:
                                - container
                              description: A container in Azure Blob Storage.
                            gcs:
                              type: object
                              properties:
                                bucket:
                                  type: string
                                  description: "Name of the bucket, which must already exist. Example: backups."
                                  pattern: "^[a-z0-9][a-z0-9._-]+[a-z0-9]$"
                                  maxLength: 222
                                prefix:
                                  type: string
                                  description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                                  pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                                  maxLength: 512
                                endpoint:
                                  type: string
                                  description: "URL of the service, for private endpoints and emulators. Default: https://storage.googleapis.com. Example: https://storage.googleapis.com."
                                  pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                                  maxLength: 253
                                credentialsSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of an object in the same namespace. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The Secret in the same namespace whose credentials.json contains a service account key. If omitted, the pods use Workload Identity Federation for GKE.
                              required:
                                - bucket
                              description: A bucket in Google Cloud Storage. Not supported by images of version 0.1.0.
                            volume:
                              type: object
                              properties:
                                claimName:
                                  type: string
                                  description: "Name of a PersistentVolumeClaim in the same namespace. It must be ReadWriteMany if members run on several nodes. Example: backups."
                                  pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                  maxLength: 253
                              required:
                                - claimName
                              description: A volume, such as NFS. The backup agents then run in their own pods.
                          description: The second location, if the cluster has one.
                        encryptionKeySecretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: "Name of a Secret in the same namespace. Example: payments."
                              pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                              maxLength: 253
                            key:
                              type: string
                              description: "Key in the Secret that contains the encryption key. Default: key."
                              pattern: "^[-._a-zA-Z0-9]+$"
                              maxLength: 253
                          required:
                            - name
                          description: The Secret in the same namespace that contains the encryption key. Absent if the backups are unencrypted.
                      required:
                        - target
                      description: The cluster's backup target and encryption key at the time the backup started.
                    previousFullBackup:
                      type: string
                      description: ID of the latest full backup at the time this backup started. This StoreBackup succeeds when a newer full backup exists.
                    startTime:
                      type: string
                      format: date-time
                      description: Time at which the backup started, or started waiting. It is recorded before the first request to an agent.
                    completionTime:
                      type: string
                      format: date-time
                      description: Time at which the operator observed that the backup had succeeded or failed.
                    location:
                      type: string
                      description: The location where the backup is stored.
                    id:
                      type: string
                      description: ID of the backup in the backup target.
                    revision:
                      type: integer
                      format: int64
                      description: The store revision that the backup contains.
                    time:
                      type: string
                      format: date-time
                      description: The point in time that the backup represents.
                    bytes:
                      type: integer
                      format: int64
                      description: Uncompressed size of the backup, in bytes.
                    storedBytes:
                      type: integer
                      format: int64
                      description: Compressed size of the backup in the backup target, in bytes.
                    retention:
                      type: string
                      description: "Whether a successful backup still exists, checked every five minutes. Kept: a hold protects it. Policy: it expires with spec.backup.retention. Expired: it can no longer be restored. Unknown: it is not kept, and belongs to a backup set from before a restore, whose expiry the agents do not report."
                    hold:
                      type: string
                      description: Name of the hold that keeps the backup. It is recorded before it is requested, and removed on release.
                    second:
                      type: object
                      properties:
                        id:
                          type: string
                          description: ID of the backup in the backup target.
                        revision:
                          type: integer
                          format: int64
                          description: The store revision that the backup contains.
                        time:
                          type: string
                          format: date-time
                          description: The point in time that the backup represents.
                        bytes:
                          type: integer
                          format: int64
                          description: Uncompressed size of the backup, in bytes.
                        storedBytes:
                          type: integer
                          format: int64
                          description: Compressed size of the backup in the backup target, in bytes.
                      required:
                        - id
                      description: The backup that the hold keeps at the second location, once it exists.
                    releaseTime:
                      type: string
                      format: date-time
                      description: Time at which the agents first accepted the request to release the backup.
                    conditions:
                      type: array
                      items:
                        type: object
                        properties:
                          type:
                            type: string
                            description: Type of the condition.
                          status:
                            type: string
                            description: "Status of the condition: True, False or Unknown."
                            enum:
                              - "True"
                              - "False"
                              - Unknown
                          reason:
                            type: string
                            description: Machine-readable reason for the condition's status.
                          message:
                            type: string
                            description: Human-readable explanation of the condition's status.
                          observedGeneration:
                            type: integer
                            format: int64
                            description: The generation of the spec that the condition is based on.
                          lastTransitionTime:
                            type: string
                            format: date-time
                            description: Time at which the condition's status last changed.
                        required:
                          - type
                          - status
                          - reason
                          - message
                          - lastTransitionTime
                      description: Conditions of the backup. Reconciling is set while the backup is in progress, and Complete or Failed is set when it finishes. Stalled is set if the backup has failed or needs user action.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - type
                  description: The full backup that was taken before the restore. After quiesceTime, it has every acknowledged write.
                earlierHolds:
                  type: array
                  items:
                    type: string
                  description: The holds of the safety backups that preceded the one in safetyBackup. All are released together.
                  x-kubernetes-list-type: atomic
                quiesceTime:
                  type: string
                  format: date-time
                  description: Time at which the operator began to stop serving clients, in order to take the final safety backup.
                startTime:
                  type: string
                  format: date-time
                  description: Time at which the restore was confirmed.
                completionTime:
                  type: string
                  format: date-time
                  description: Time at which the operator observed that the restore had finished.
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        description: Type of the condition.
                      status:
                        type: string
                        description: "Status of the condition: True, False or Unknown."
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                        description: Machine-readable reason for the condition's status.
                      message:
                        type: string
                        description: Human-readable explanation of the condition's status.
                      observedGeneration:
                        type: integer
                        format: int64
                        description: The generation of the spec that the condition is based on.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: Time at which the condition's status last changed.
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                  description: Conditions of the restore. Reconciling is set while the restore is in progress, and Complete or Failed is set when it finishes. A canceled restore has Failed. Stalled is set if the restore has failed or needs user action.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: Most recently observed status of the restore.
              default:
                observedGeneration: -1
          required:
            - spec
