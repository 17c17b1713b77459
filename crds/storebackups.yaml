# Generated from operator/Operator.Api: change the classes there, then run `make crds`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storebackups.storecluster.io
  annotations:
    helm.sh/resource-policy: keep
    storecluster.io/schema-hash: b382e128741b76e3
spec:
  group: storecluster.io
  names:
    kind: StoreBackup
    listKind: StoreBackupList
    plural: storebackups
    singular: storebackup
    shortNames:
      - stb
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
        - name: Phase
          type: string
          jsonPath: ".status.phase"
          description: Pending, Running, Succeeded or Failed
        - name: Retention
          type: string
          jsonPath: ".status.retention"
          description: Kept, Policy, Expired or Unknown
        - name: Revision
          type: integer
          jsonPath: ".status.revision"
          description: Revision that the backup contains
        - name: Bytes
          type: integer
          jsonPath: ".status.storedBytes"
          description: Stored size of the backup
        - name: Age
          type: date
          jsonPath: ".metadata.creationTimestamp"
        - name: Message
          type: string
          jsonPath: ".status.message"
          description: Details about the progress or failure
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: StoreBackup requests a single on-demand full backup of a StoreCluster.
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
                  description: The StoreCluster to back up. It must be in the same namespace and have spec.backup set.
                timeoutSeconds:
                  type: integer
                  format: int32
                  description: "Number of seconds after which the StoreBackup is marked as failed, even if it has not started. An agent still finishes a backup that is already running. Default: 3600."
                  minimum: 60
                  maximum: 604800
                verify:
                  type: boolean
                  description: If true, the StoreBackup succeeds only after the new backup has passed a restore verification.
                keep:
                  type: boolean
                  description: "Whether the backup is exempt from spec.backup.retention until this StoreBackup is deleted. Set it to false to release the backup earlier. A StoreBackupSchedule sets it to false. Default: true."
              required:
                - clusterRef
              description: Specification of the backup. All fields except 'keep' are immutable.
              x-kubernetes-validations:
                - rule: "self.clusterRef == oldSelf.clusterRef && has(self.timeoutSeconds) == has(oldSelf.timeoutSeconds) && (!has(self.timeoutSeconds) || self.timeoutSeconds == oldSelf.timeoutSeconds) && has(self.verify) == has(oldSelf.verify) && (!has(self.verify) || self.verify == oldSelf.verify)"
                  message: a StoreBackup is immutable, except for 'keep'; create a new one
                - rule: "!has(oldSelf.keep) || oldSelf.keep || (has(self.keep) && !self.keep)"
                  message: a released backup cannot be kept again; create a new StoreBackup
            status:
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
              description: Most recently observed status of the backup.
              default:
                observedGeneration: -1
          required:
            - spec
