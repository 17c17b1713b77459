# Generated from operator/Operator.Api: change the classes there, then run `make crds`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storeclusters.storecluster.io
  annotations:
    helm.sh/resource-policy: keep
    storecluster.io/schema-hash: "931047a1f263df79"
spec:
  group: storecluster.io
  names:
    kind: StoreCluster
    listKind: StoreClusterList
    plural: storeclusters
    singular: storecluster
    shortNames:
      - store
  scope: Namespaced
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: ".spec.replicas"
          statusReplicasPath: ".status.replicas"
          labelSelectorPath: ".status.selector"
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
          description: Whether the cluster matches its spec
        - name: Status
          type: string
          jsonPath: ".status.phase"
          description: Current phase of the cluster
        - name: Members
          type: integer
          jsonPath: ".status.readyReplicas"
          description: Number of ready members
        - name: Desired
          type: integer
          jsonPath: ".spec.replicas"
          description: Desired number of members
        - name: Leader
          type: string
          jsonPath: ".status.leader"
          description: Name of the current leader
        - name: Version
          type: string
          jsonPath: ".status.version"
          description: Lowest StoreCluster version among the members
        - name: Reason
          type: string
          jsonPath: ".status.conditions[0].reason"
          description: Reason of the Stalled, Reconciling or Ready condition
        - name: Age
          type: date
          jsonPath: ".metadata.creationTimestamp"
        - name: Blocked
          type: string
          jsonPath: ".status.blocked[0].reason"
          description: Reason why the operator cannot proceed
          priority: 1
        - name: Backup
          type: string
          jsonPath: ".status.conditions[?(@.type==\"BackupReady\")].status"
          description: Whether backups meet the recovery point objective
          priority: 1
        - name: Lag
          type: integer
          jsonPath: ".status.replication.lagSeconds"
          description: Replication lag of a standby or shadow in seconds
          priority: 1
        - name: Verified
          type: integer
          jsonPath: ".status.replication.verifiedRevision"
          description: Revision through which a standby or shadow is known to equal its source
          priority: 1
        - name: Timeline
          type: integer
          jsonPath: ".status.replication.shadow.timeline"
          description: Timeline of a shadow, which increases when etcd is restored
          priority: 1
        - name: Message
          type: string
          jsonPath: ".status.conditions[0].message"
          description: Details
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: StoreCluster is an etcd-compatible, Raft-replicated key-value store that the operator bootstraps, repairs and scales.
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
                version:
                  type: string
                  description: Version of the store, such as 1.4.0. It is used as the tag of the operator's default image, or of spec.image if that image has no tag. If omitted, the operator's default version is used.
                  pattern: "^[0-9]+([.][0-9]+){1,2}(-[0-9A-Za-z.-]+)?$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[0-9]+([.][0-9]+){1,2}(-[0-9A-Za-z.-]+)?$')"
                      message: must have a valid format, such as 1.4.0
                  maxLength: 64
                image:
                  type: string
                  description: "Container image of the store, such as registry.example/store:1.4.0 or registry.example/store@sha256:... (imageName in CloudNativePG). If omitted, the operator's default image is used."
                  pattern: "^[a-z0-9]+([._:/-]+[a-z0-9]+)*(:[A-Za-z0-9_][A-Za-z0-9_.-]*)?(@sha256:[0-9a-f]{64})?$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[a-z0-9]+([._:/-]+[a-z0-9]+)*(:[A-Za-z0-9_][A-Za-z0-9_.-]*)?(@sha256:[0-9a-f]{64})?$')"
                      message: "must have a valid format, such as registry.example/store:1.4.0"
                  maxLength: 512
                imagePullPolicy:
                  type: string
                  description: "Pull policy for the store image. One of: Always, IfNotPresent, Never. Default: IfNotPresent."
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                bootstrap:
                  type: object
                  properties:
                    restore:
                      type: object
                      properties:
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
                          description: The location of the backups. Use it instead of backupRef if there is no StoreBackup.
                          nullable: true
                        fromSecond:
                          type: boolean
                          description: With backupRef, restores from the second location of the StoreBackup's cluster (spec.backup.second).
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
                        snapshot:
                          type: object
                          properties:
                            url:
                              type: string
                              description: "URL of the snapshot file, such as https://files.example/etcd.db. The server must have a public address, unless the operator's --allowed-snapshot-urls flag allows the URL."
                              pattern: "^https://[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:[0-9]{1,5})?/[A-Za-z0-9/._~%!$&()*+,;=:@?-]+$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^https://[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:[0-9]{1,5})?/[A-Za-z0-9/._~%!$&()*+,;=:@?-]+$')"
                                  message: "must have a valid format, such as https://files.example/etcd.db"
                              maxLength: 2048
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
                              description: The Secret in the same namespace with the credentials for 'url'. The value of its 'authorization' key, such as 'Bearer TOKEN', is sent as the Authorization header.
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
                              description: The volume, bucket or container that contains the snapshot file. Use it instead of 'url'.
                              nullable: true
                            path:
                              type: string
                              description: Path of the snapshot file, relative to the prefix of the location in 'from', such as old/etcd.db.
                              pattern: "^[A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^[A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*$')"
                                  message: must have a valid format, such as old/etcd.db
                              maxLength: 512
                          x-kubernetes-validations:
                            - rule: "has(self.url) != has(self.from)"
                              message: a snapshot must set exactly one of 'url' and 'from'
                            - rule: has(self.from) == has(self.path)
                              message: "'from' and 'path' must be set together"
                            - rule: "has(self.url) || !(has(self.credentialsSecretRef) || has(self.caSecretRef))"
                              message: credentialsSecretRef and caSecretRef apply only to 'url'; if you use 'from', set them in the backup target
                          description: Restores a file written by 'etcdctl snapshot save', from either etcd or StoreCluster, instead of a backup.
                          nullable: true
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
                          description: The Secret in the same namespace that contains the key to decrypt the backups. With backupRef, it defaults to the Secret that the StoreBackup was encrypted with. Backups that are encrypted with a public key require a separate Secret with the private key; delete that Secret after the restore. Omit this field for unencrypted backups.
                        backupSetID:
                          type: string
                          description: "The backup set to restore if the location contains backups of several clusters. Use the status.backupSetID of any StoreBackup of the source cluster. If no clone of that cluster shares the location, you can also use its status.clusterID. Example: 8e9e05c52164694d."
                          pattern: "^[0-9a-f]{1,16}$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[0-9a-f]{1,16}$')"
                              message: must have a valid format, such as 8e9e05c52164694d
                          maxLength: 16
                        clusterName:
                          type: string
                          description: "Selects the backup set by the NAMESPACE/NAME of its StoreCluster, instead of by backupSetID. If that cluster was restored, the set that covers 'time' is used, or else the latest. Example: shop/orders."
                          pattern: "^[a-z0-9][-a-z0-9]*/[a-z][-a-z0-9]*$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[a-z0-9][-a-z0-9]*/[a-z][-a-z0-9]*$')"
                              message: must have a valid format, such as shop/orders
                          maxLength: 104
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
                        asOf:
                          type: string
                          description: "With 'revision', restores the last leases, users and roles that the revision had by this time, instead of its first ones. For the backup in backupRef, it is that backup's time. Example: 2026-11-27T20:34:00Z."
                          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$')"
                              message: "must have a valid format, such as 2026-11-27T20:34:00Z"
                            - rule: "!self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$') || timestamp(self) >= timestamp('1970-01-01T00:00:00Z')"
                              message: "must be a valid date and time, such as 2026-11-27T20:34:00Z"
                          maxLength: 33
                      x-kubernetes-validations:
                        - rule: "(has(self.backupRef) ? 1 : 0) + (has(self.from) ? 1 : 0) + (has(self.snapshot) ? 1 : 0) == 1"
                          message: a restore must set exactly one of 'backupRef', 'from' and 'snapshot'
                        - rule: "!has(self.snapshot) || !(has(self.backupSetID) || has(self.time) || has(self.revision) || has(self.encryptionKeySecretRef))"
                          message: a snapshot is unencrypted and contains a single point in time; omit 'backupSetID', 'time', 'revision' and 'encryptionKeySecretRef'
                        - rule: "!has(self.backupRef) || !has(self.backupSetID)"
                          message: backupSetID cannot be combined with backupRef, because the StoreBackup provides it; remove backupSetID, or use 'from' instead of backupRef
                        - rule: "!has(self.time) || !has(self.revision)"
                          message: bootstrap.restore sets both 'time' and 'revision'; set only one, or neither to restore the latest state
                        - rule: "!has(self.clusterName) || (has(self.from) && !has(self.backupSetID))"
                          message: clusterName requires 'from', and cannot be combined with backupSetID
                        - rule: "!has(self.fromSecond) || !self.fromSecond || has(self.backupRef)"
                          message: fromSecond requires backupRef; without a StoreBackup, specify the second location in 'from'
                        - rule: "!has(self.locationAsOf) || has(self.backupRef) || (has(self.from) && !has(self.from.volume))"
                          message: locationAsOf requires backups in a bucket or container with versioning
                        - rule: "has(self.backupRef) == has(oldSelf.backupRef) && (!has(self.backupRef) || self.backupRef == oldSelf.backupRef) && has(self.backupSetID) == has(oldSelf.backupSetID) && (!has(self.backupSetID) || self.backupSetID == oldSelf.backupSetID) && has(self.time) == has(oldSelf.time) && (!has(self.time) || self.time == oldSelf.time) && has(self.revision) == has(oldSelf.revision) && (!has(self.revision) || self.revision == oldSelf.revision) && has(self.clusterName) == has(oldSelf.clusterName) && (!has(self.clusterName) || self.clusterName == oldSelf.clusterName) && has(self.locationAsOf) == has(oldSelf.locationAsOf) && (!has(self.locationAsOf) || self.locationAsOf == oldSelf.locationAsOf) && (has(self.fromSecond) && self.fromSecond) == (has(oldSelf.fromSecond) && oldSelf.fromSecond) && has(self.snapshot) == has(oldSelf.snapshot) && has(self.from) == has(oldSelf.from) && (!has(self.from) || !has(self.from.s3) || (has(oldSelf.from.s3) && self.from.s3.bucket == oldSelf.from.s3.bucket && has(self.from.s3.prefix) == has(oldSelf.from.s3.prefix) && (!has(self.from.s3.prefix) || self.from.s3.prefix == oldSelf.from.s3.prefix))) && (!has(self.from) || !has(self.from.azure) || (has(oldSelf.from.azure) && self.from.azure.container == oldSelf.from.azure.container && has(self.from.azure.prefix) == has(oldSelf.from.azure.prefix) && (!has(self.from.azure.prefix) || self.from.azure.prefix == oldSelf.from.azure.prefix) && has(self.from.azure.account) == has(oldSelf.from.azure.account) && (!has(self.from.azure.account) || self.from.azure.account == oldSelf.from.azure.account))) && (!has(self.from) || !has(self.from.gcs) || (has(oldSelf.from.gcs) && self.from.gcs.bucket == oldSelf.from.gcs.bucket && has(self.from.gcs.prefix) == has(oldSelf.from.gcs.prefix) && (!has(self.from.gcs.prefix) || self.from.gcs.prefix == oldSelf.from.gcs.prefix))) && (!has(self.from) || !has(self.from.volume) || (has(oldSelf.from.volume) && self.from.volume == oldSelf.from.volume))"
                          message: bootstrap.restore is immutable; create another StoreCluster to restore different data. The field can be removed after the cluster has bootstrapped
                      description: Bootstraps the cluster from a backup. If omitted, the cluster starts empty.
                      nullable: true
                    existingBackups:
                      type: string
                      description: "What a cluster that would start empty does if spec.backup.target already contains backups. With Fail, it does not start. With Restore, it restores the latest backup of the StoreCluster with this namespace and name, so one manifest both creates and rebuilds the cluster. With Ignore, it starts empty without checking the target. This field can be changed at any time. Default: Fail. One of: Fail, Restore, Ignore."
                      enum:
                        - Fail
                        - Restore
                        - Ignore
                    ignoreVolumesOf:
                      type: array
                      items:
                        type: string
                        maxLength: 4096
                      description: IDs of earlier clusters whose retained volumes must not be reused, such as 8e9e05c52164694d (see status.retainedVolumes.clusterID). By default, a recreated StoreCluster reuses the retained volumes of the cluster with the same name.
                      x-kubernetes-list-type: atomic
                      maxItems: 64
                      nullable: true
                  description: The source of the cluster's initial data. If omitted, the cluster starts empty. This field is immutable, but can be removed after the cluster has bootstrapped.
                  nullable: true
                replicas:
                  type: integer
                  format: int32
                  description: "Number of voting members (instances in CloudNativePG). It must be odd, because an even number tolerates no more failures than the next lower odd number. One of: 1, 3, 5, 7. Default: 3."
                  default: 3
                  minimum: 1
                  maximum: 7
                  enum:
                    - 1
                    - 3
                    - 5
                    - 7
                paused:
                  type: boolean
                  description: Pauses reconciliation. The operator neither applies spec changes nor repairs failures, but keeps the status up to date.
                suspend:
                  type: boolean
                  description: Stops all members while keeping their volumes, Services and certificates. When set back to false, the members restart with their existing data.
                storage:
                  type: object
                  properties:
                    size:
                      anyOf:
                        - enum:
                            - a fraction in quotes ('0.5') or with a unit (500m)
                        - multipleOf: 1
                      minimum: 0
                      pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                      maxLength: 32
                      x-kubernetes-int-or-string: true
                      description: "Size of each member's volume, such as 50Gi. Increase it to resize the volumes, if the StorageClass allows expansion. Volumes never shrink, but you can revert an increase that could not be applied. Default: 8Gi."
                      x-kubernetes-validations:
                        - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('100Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: must be a size between 100Mi and 1Pi, such as 50Gi
                    storageClassName:
                      type: string
                      description: StorageClass of the volumes (storageClass in CloudNativePG), such as fast. If omitted, the default StorageClass is used. An empty string binds existing PersistentVolumes that have no class. Changing this field replaces the members one at a time, and each new member joins before an old one leaves.
                      pattern: "^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$')"
                          message: must have a valid format, such as fast
                      maxLength: 253
                    volumeAttributesClassName:
                      type: string
                      description: VolumeAttributesClass of the volumes, such as high-iops. Changing it modifies the existing PVCs in place, and removing it leaves them unchanged. Requires Kubernetes 1.34 or the VolumeAttributesClass feature gate.
                      pattern: "^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$')"
                          message: must have a valid format, such as high-iops
                      maxLength: 253
                    retentionPolicy:
                      type: object
                      properties:
                        whenDeleted:
                          type: string
                          description: "Policy for the volumes of all members when the StoreCluster is deleted. One of: Retain, Delete. Default: Retain."
                          enum:
                            - Retain
                            - Delete
                        whenScaled:
                          type: string
                          description: "Policy for the volume of a member that has been removed from the cluster. Another member can never reuse that volume. The volumes that a StoreRestore replaces are always retained; see releasedVolumes. One of: Retain, Delete. Default: Delete."
                          enum:
                            - Retain
                            - Delete
                      description: Determines whether volumes that are no longer in use are retained or deleted.
                      nullable: true
                    releasedVolumes:
                      type: array
                      items:
                        type: string
                        pattern: "^[-0-9a-z]+$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^[-0-9a-z]+$')"
                            message: must have a valid format, such as 0b0e7a0c-6f0d-4c5e-9d55-3f1c2a9b7e41
                        maxLength: 36
                      description: UIDs of the PVCs in status.retainedVolumes to delete, such as those from before a StoreRestore. They are deleted with their data once the cluster has a quorum. The PVC of a member is never deleted.
                      x-kubernetes-list-type: set
                      maxItems: 64
                      nullable: true
                  description: Persistent storage for each member.
                  nullable: true
                resources:
                  type: object
                  properties:
                    requests:
                      type: object
                      additionalProperties:
                        anyOf:
                          - enum:
                              - a fraction in quotes ('0.5') or with a unit (500m)
                          - multipleOf: 1
                        minimum: 0
                        pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                        maxLength: 32
                        x-kubernetes-int-or-string: true
                      description: "Resources that the scheduler reserves for the container, such as cpu: 500m and memory: 1Gi."
                      maxProperties: 64
                      nullable: true
                    limits:
                      type: object
                      additionalProperties:
                        anyOf:
                          - enum:
                              - a fraction in quotes ('0.5') or with a unit (500m)
                          - multipleOf: 1
                        minimum: 0
                        pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                        maxLength: 32
                        x-kubernetes-int-or-string: true
                      description: "Maximum resources that the container can use, such as memory: 4Gi."
                      maxProperties: 64
                      nullable: true
                  x-kubernetes-validations:
                    - rule: "!has(self.requests) || !('cpu' in self.requests) || string(self.requests['cpu']) == '0' || [quantity(string(self.requests['cpu']))].all(q, !q.isLessThan(quantity('1m')) && !q.isGreaterThan(quantity('4096')))"
                      message: requests.cpu must be between 1m and 4096, such as 500m or 2
                    - rule: "!has(self.limits) || !('cpu' in self.limits) || [quantity(string(self.limits['cpu']))].all(q, !q.isLessThan(quantity('1m')) && !q.isGreaterThan(quantity('4096')))"
                      message: limits.cpu must be between 1m and 4096, such as 500m or 2
                    - rule: "!has(self.requests) || !('cpu' in self.requests) || !has(self.limits) || !('cpu' in self.limits) || !quantity(string(self.requests['cpu'])).isGreaterThan(quantity(string(self.limits['cpu'])))"
                      message: requests.cpu must not exceed limits.cpu; lower the request or raise the limit
                    - rule: "!has(self.requests) || !('memory' in self.requests) || string(self.requests['memory']) == '0' || [quantity(string(self.requests['memory']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                      message: requests.memory must be between 1Mi and 1Pi, such as 512Mi or 2Gi
                    - rule: "!has(self.limits) || !('memory' in self.limits) || [quantity(string(self.limits['memory']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                      message: limits.memory must be between 1Mi and 1Pi, such as 512Mi or 2Gi
                    - rule: "!has(self.requests) || !('memory' in self.requests) || !has(self.limits) || !('memory' in self.limits) || !quantity(string(self.requests['memory'])).isGreaterThan(quantity(string(self.limits['memory'])))"
                      message: requests.memory must not exceed limits.memory; lower the request or raise the limit
                    - rule: "!has(self.requests) || !('ephemeral-storage' in self.requests) || string(self.requests['ephemeral-storage']) == '0' || [quantity(string(self.requests['ephemeral-storage']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                      message: requests.ephemeral-storage must be between 1Mi and 1Pi, such as 1Gi
                    - rule: "!has(self.limits) || !('ephemeral-storage' in self.limits) || [quantity(string(self.limits['ephemeral-storage']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                      message: limits.ephemeral-storage must be between 1Mi and 1Pi, such as 1Gi
                    - rule: "!has(self.requests) || !('ephemeral-storage' in self.requests) || !has(self.limits) || !('ephemeral-storage' in self.limits) || !quantity(string(self.requests['ephemeral-storage'])).isGreaterThan(quantity(string(self.limits['ephemeral-storage'])))"
                      message: requests.ephemeral-storage must not exceed limits.ephemeral-storage; lower the request or raise the limit
                    - rule: "!has(self.limits) || !('memory' in self.limits) || !quantity(string(self.limits['memory'])).isLessThan(quantity('256Mi'))"
                      message: limits.memory must be at least 256Mi, the minimum for a member or its backup agent
                  description: CPU and memory of each member. The default requests are 100m CPU and 256Mi, and the default limits are 1 CPU and 512Mi. Defaults apply to CPU or memory only if neither its request nor its limit is set. The memory limit must be at least 256Mi.
                  nullable: true
                server:
                  type: object
                  properties:
                    heartbeatIntervalMs:
                      type: integer
                      format: int32
                      description: "Interval between the leader's heartbeats, in milliseconds. It should be close to the round-trip time between members. Default: 100."
                      minimum: 10
                      maximum: 10000
                    electionTimeoutMs:
                      type: integer
                      format: int32
                      description: "Time without a heartbeat after which a follower starts an election, in milliseconds. Default: 1000."
                      minimum: 50
                      maximum: 50000
                    quota:
                      anyOf:
                        - enum:
                            - a fraction in quotes ('0.5') or with a unit (500m)
                        - multipleOf: 1
                      minimum: 0
                      pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                      maxLength: 32
                      x-kubernetes-int-or-string: true
                      description: "Size of the live data above which writes are rejected with NOSPACE, such as 4Gi. It must not exceed half the volume size. Default: 2Gi, or half the volume size if the volume is smaller than 4Gi."
                      x-kubernetes-validations:
                        - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: must be a size between 1Mi and 1Pi, such as 4Gi
                    autoCompaction:
                      type: object
                      properties:
                        disabled:
                          type: boolean
                          description: Disables automatic compaction. History is kept until a client compacts it, so the storage quota is eventually exhausted if no client does.
                        retainSeconds:
                          type: integer
                          format: int32
                          description: Number of seconds of history to keep, such as 3600.
                          minimum: 1
                          maximum: 999999999
                        retainRevisions:
                          type: integer
                          format: int64
                          description: Number of revisions to keep, such as 1000.
                          minimum: 1
                          maximum: 9000000000000000000
                      x-kubernetes-validations:
                        - rule: "[has(self.disabled) && self.disabled, has(self.retainSeconds), has(self.retainRevisions)].filter(given, given).size() <= 1"
                          message: server.autoCompaction can set only one of 'disabled', 'retainSeconds' and 'retainRevisions'
                      description: Settings for automatic compaction. By default, history is kept for one hour, or for twice backup.incrementalIntervalSeconds if that is longer.
                      nullable: true
                    historyRetention:
                      type: object
                      properties:
                        seconds:
                          type: integer
                          format: int32
                          description: "Number of seconds of history to keep. With 0, a compaction removes history immediately. Default: 3600."
                          minimum: 0
                          maximum: 999999999
                        maxSize:
                          anyOf:
                            - enum:
                                - a fraction in quotes ('0.5') or with a unit (500m)
                            - multipleOf: 1
                          minimum: 0
                          pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                          maxLength: 32
                          x-kubernetes-int-or-string: true
                          description: Maximum size of the retained history, such as 1Gi. If omitted, the store's default applies.
                          x-kubernetes-validations:
                            - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                              message: must be a size between 1Mi and 1Pi, such as 1Gi
                      description: Determines how long compacted history is kept for undo and for restoring a tenant. Clients cannot read this history.
                      nullable: true
                    snapshotCatchUpEntries:
                      type: integer
                      format: int32
                      description: "Number of log entries retained for lagging followers. A follower that needs older entries receives a snapshot. Example: 5000."
                      minimum: 100
                      maximum: 10000000
                    maxRequestSize:
                      anyOf:
                        - enum:
                            - a fraction in quotes ('0.5') or with a unit (500m)
                        - multipleOf: 1
                      minimum: 0
                      pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                      maxLength: 32
                      x-kubernetes-int-or-string: true
                      description: "Maximum size of a client request, such as 4Mi. Default: 1.5Mi."
                      x-kubernetes-validations:
                        - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Ki')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: must be a size between 1Ki and 1Pi, such as 4Mi
                    maxTxnOps:
                      type: integer
                      format: int32
                      description: "Maximum number of operations in one transaction. Default: 128."
                      minimum: 1
                      maximum: 100000
                    extraArgs:
                      type: array
                      items:
                        type: string
                        pattern: "^--[a-z][a-z0-9-]*(=.*)?$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^--[a-z][a-z0-9-]*(=.*)?$')"
                            message: must have a valid format, such as --max-concurrent-streams=100
                          - rule: "!self.matches('^--(auth-setup-password(=|$)|require-auth(=|$))')"
                            message: the operator manages this flag; use spec.auth instead
                          - rule: "!self.matches('^--(auto-compaction-)')"
                            message: the operator manages this flag; use spec.server.autoCompaction instead
                          - rule: "!self.matches('^--(auto-finalize-after(=|$))')"
                            message: the operator manages this flag; use spec.update.autoFinalizeAfterSeconds instead
                          - rule: "!self.matches('^--(auto-tls(=|$)|cert-file(=|$)|key-file(=|$)|trusted-ca-file(=|$))')"
                            message: the operator manages this flag; use spec.tls.client instead
                          - rule: "!self.matches('^--(advertise-)')"
                            message: the operator manages this flag; use spec.services.members instead
                          - rule: "!self.matches('^--(client-cert-auth(=|$))')"
                            message: the operator manages this flag; use spec.tls.client.mode instead
                          - rule: "!self.matches('^--(config-file(=|$)|data-dir(=|$)|discovery(=|$)|discovery-|force-new-cluster(=|$)|initial-advertise-|initial-cluster(=|$)|initial-cluster-|listen-|name(=|$)|proxy(=|$)|unsafe-|wal-dir(=|$))')"
                            message: the operator manages this flag; remove it
                          - rule: "!self.matches('^--(election-timeout(=|$))')"
                            message: the operator manages this flag; use spec.server.electionTimeoutMs instead
                          - rule: "!self.matches('^--(heartbeat-interval(=|$))')"
                            message: the operator manages this flag; use spec.server.heartbeatIntervalMs instead
                          - rule: "!self.matches('^--(history-retention(=|$)|history-retention-)')"
                            message: the operator manages this flag; use spec.server.historyRetention instead
                          - rule: "!self.matches('^--(log-level(=|$))')"
                            message: the operator manages this flag; use spec.server.logLevel instead
                          - rule: "!self.matches('^--(max-request-bytes(=|$))')"
                            message: the operator manages this flag; use spec.server.maxRequestSize instead
                          - rule: "!self.matches('^--(max-txn-ops(=|$))')"
                            message: the operator manages this flag; use spec.server.maxTxnOps instead
                          - rule: "!self.matches('^--(peer-)')"
                            message: the operator manages this flag; use spec.tls.peer instead
                          - rule: "!self.matches('^--(quota-backend-bytes(=|$))')"
                            message: the operator manages this flag; use spec.server.quota instead
                          - rule: "!self.matches('^--(shadow-)')"
                            message: the operator manages this flag; use spec.shadow instead
                          - rule: "!self.matches('^--(snapshot-catchup-entries(=|$))')"
                            message: the operator manages this flag; use spec.server.snapshotCatchUpEntries instead
                        maxLength: 4096
                      description: Additional command-line flags for the store, such as --max-concurrent-streams=100. Flags that the operator sets or that have a dedicated field are rejected. An unknown flag stops the rolling update at the first member.
                      x-kubernetes-list-type: atomic
                      maxItems: 64
                      nullable: true
                    logLevel:
                      type: string
                      description: "Log level of the store. Default: Info. One of: Debug, Info, Warn, Error."
                      enum:
                        - Debug
                        - Info
                        - Warn
                        - Error
                  x-kubernetes-validations:
                    - rule: "!has(self.electionTimeoutMs) || self.electionTimeoutMs >= 5 * (has(self.heartbeatIntervalMs) ? self.heartbeatIntervalMs : 100)"
                      message: server.electionTimeoutMs must be at least five times the heartbeat interval; otherwise a delayed heartbeat would trigger a leader election
                    - rule: "!has(self.heartbeatIntervalMs) || has(self.electionTimeoutMs) || self.heartbeatIntervalMs <= 200"
                      message: a server.heartbeatIntervalMs above 200 requires an electionTimeoutMs that is at least five times as large
                  description: Tuning options for the store. Omitted fields use the store's defaults.
                  nullable: true
                auth:
                  type: object
                  properties:
                    rootSecretRef:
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
                          description: "Key in the Secret that contains the password. Default: password."
                          pattern: "^[-._a-zA-Z0-9]+$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[-._a-zA-Z0-9]+$')"
                              message: must have a valid format, such as password
                          maxLength: 253
                      required:
                        - name
                      description: The Secret in the same namespace that contains the password of the root user (superuserSecret in CloudNativePG). Changing the Secret changes the root password. After a restore or a migration, the root password is reset to this value. On a standby, it should contain the root password of the primary.
                  required:
                    - rootSecretRef
                  description: Enables authentication. Members reject clients until authentication is active. Adding or removing this field triggers a rolling update. Use etcdctl to create additional users and roles.
                tenants:
                  type: object
                  properties:
                    allowedNamespaces:
                      type: object
                      properties:
                        names:
                          type: array
                          items:
                            type: string
                            pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')"
                                message: must have a valid format, such as shop
                            maxLength: 63
                          description: "Names of allowed namespaces. Example: shop."
                          x-kubernetes-list-type: set
                          maxItems: 64
                          nullable: true
                        selector:
                          type: object
                          properties:
                            matchLabels:
                              type: object
                              additionalProperties:
                                type: string
                                pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                                x-kubernetes-validations:
                                  - rule: "self.matches('^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')"
                                    message: must have a valid format, such as payments
                                maxLength: 63
                              description: "Labels that a namespace must have, such as example.com/hosted: 'true'."
                              x-kubernetes-validations:
                                - rule: "self.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                                  message: every key must be a qualified name, such as team or example.com/team
                              maxProperties: 64
                              nullable: true
                            matchExpressions:
                              type: array
                              items:
                                type: object
                                properties:
                                  key:
                                    type: string
                                    description: "The label key. Example: example.com/team."
                                    pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$"
                                    x-kubernetes-validations:
                                      - rule: "self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')"
                                        message: must have a valid format, such as example.com/team
                                    maxLength: 317
                                  operator:
                                    type: string
                                    description: "The relation between the label and the values. One of: In, NotIn, Exists, DoesNotExist."
                                    enum:
                                      - In
                                      - NotIn
                                      - Exists
                                      - DoesNotExist
                                  values:
                                    type: array
                                    items:
                                      type: string
                                      pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')"
                                          message: must have a valid format, such as payments
                                      maxLength: 63
                                    description: "The label values, for In and NotIn. Example: payments."
                                    x-kubernetes-list-type: atomic
                                    maxItems: 64
                                    nullable: true
                                required:
                                  - key
                                  - operator
                                x-kubernetes-validations:
                                  - rule: "(self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)"
                                    message: the operators In and NotIn require values, and Exists and DoesNotExist must not have values
                              description: "Requirements that a namespace's labels must meet, such as {key: plan, operator: Exists}."
                              x-kubernetes-list-type: atomic
                              maxItems: 64
                              nullable: true
                          x-kubernetes-map-type: atomic
                          description: Also allows the namespaces that match this label selector. An empty selector matches all namespaces.
                          nullable: true
                      description: The namespaces whose StoreTenants may use this cluster, in addition to the cluster's own namespace. If a namespace is no longer allowed, its tenants keep their data, but their credentials are revoked.
                      nullable: true
                    moveNamespaces:
                      type: array
                      items:
                        type: string
                        pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')"
                            message: must have a valid format, such as stores
                        maxLength: 63
                      description: "The namespaces of the StoreClusters to and from which tenants may move, in addition to the cluster's own namespace. Each of the two clusters must list the other's namespace. The target of a move gets root access to the source, so list only namespaces whose administrators you trust with all data. Example: stores."
                      x-kubernetes-list-type: set
                      maxItems: 64
                      nullable: true
                    maxPerNamespace:
                      type: integer
                      format: int32
                      description: "The maximum number of tenants of each namespace other than the cluster's own. Tenants whose data was retained count too. Lowering the value does not affect existing tenants. Default: 10."
                      minimum: 1
                      maximum: 10000
                    defaultQuota:
                      anyOf:
                        - enum:
                            - a fraction in quotes ('0.5') or with a unit (500m)
                        - multipleOf: 1
                      minimum: 0
                      pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                      maxLength: 32
                      x-kubernetes-int-or-string: true
                      description: "The quota of a tenant that does not set one, such as 500Mi. Default: maxQuota, or the store's default."
                      x-kubernetes-validations:
                        - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: must be a size between 1Mi and 1Pi, such as 500Mi
                    maxQuota:
                      anyOf:
                        - enum:
                            - a fraction in quotes ('0.5') or with a unit (500m)
                        - multipleOf: 1
                      minimum: 0
                      pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                      maxLength: 32
                      x-kubernetes-int-or-string: true
                      description: "The largest quota that a StoreTenant may request. Default: defaultQuota, or 2Gi."
                      x-kubernetes-validations:
                        - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: must be a size between 1Mi and 1Pi, such as 2Gi
                    defaultLimits:
                      type: object
                      properties:
                        leases:
                          type: integer
                          format: int32
                          description: Maximum number of leases, such as 10000.
                          minimum: 1
                          maximum: 1000000000
                        watches:
                          type: integer
                          format: int32
                          description: Maximum number of watches on each member, such as 10000.
                          minimum: 1
                          maximum: 1000000000
                        connections:
                          type: integer
                          format: int32
                          description: Maximum number of connections to each member, such as 1000.
                          minimum: 1
                          maximum: 1000000000
                        writeBytesPerSecond:
                          anyOf:
                            - enum:
                                - a fraction in quotes ('0.5') or with a unit (500m)
                            - multipleOf: 1
                          minimum: 0
                          pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                          maxLength: 32
                          x-kubernetes-int-or-string: true
                          description: Maximum size of the writes per second through each member, such as 4Mi.
                          x-kubernetes-validations:
                            - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Ki')) && !q.isGreaterThan(quantity('1Pi')))"
                              message: must be a size between 1Ki and 1Pi, such as 4Mi
                      description: "The limits of a tenant that does not set its own. Default: maxLimits, or the store's defaults."
                      nullable: true
                    maxLimits:
                      type: object
                      properties:
                        leases:
                          type: integer
                          format: int32
                          description: Maximum number of leases, such as 10000.
                          minimum: 1
                          maximum: 1000000000
                        watches:
                          type: integer
                          format: int32
                          description: Maximum number of watches on each member, such as 10000.
                          minimum: 1
                          maximum: 1000000000
                        connections:
                          type: integer
                          format: int32
                          description: Maximum number of connections to each member, such as 1000.
                          minimum: 1
                          maximum: 1000000000
                        writeBytesPerSecond:
                          anyOf:
                            - enum:
                                - a fraction in quotes ('0.5') or with a unit (500m)
                            - multipleOf: 1
                          minimum: 0
                          pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                          maxLength: 32
                          x-kubernetes-int-or-string: true
                          description: Maximum size of the writes per second through each member, such as 4Mi.
                          x-kubernetes-validations:
                            - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Ki')) && !q.isGreaterThan(quantity('1Pi')))"
                              message: must be a size between 1Ki and 1Pi, such as 4Mi
                      description: The highest limits that a StoreTenant may request. For an omitted field, the default limit is the maximum.
                      nullable: true
                    roleTenants:
                      type: boolean
                      description: Treats every role whose only permission is read and write access to one prefix as a tenant with the default quota and limits. Kamaji creates such a role for each control plane.
                    dataStoreSecret:
                      type: boolean
                      description: Creates the Secret NAME-datastore for a Kamaji DataStore. It contains the client CA (ca.crt and ca.key) and a certificate for root (tls.crt and tls.key), so it grants full access to the cluster. This requires tls.client.mode Mutual and a selfSigned client issuer.
                  description: Settings for tenants, which require spec.auth and TLS. If omitted, only StoreTenants in the cluster's own namespace are accepted.
                  nullable: true
                tls:
                  type: object
                  properties:
                    client:
                      type: object
                      properties:
                        mode:
                          type: string
                          description: "The TLS mode for client connections. Mutual requires a certificate from every client. Server encrypts traffic but does not request a client certificate. Plaintext disables TLS. Permissive serves both Server and Plaintext clients on the same port; use it to turn TLS on or off without downtime. Changing the mode triggers a rolling update. One of: Mutual, Server, Permissive, Plaintext. Default: Mutual."
                          default: Mutual
                          enum:
                            - Mutual
                            - Server
                            - Permissive
                            - Plaintext
                        issuer:
                          type: object
                          properties:
                            selfSigned:
                              type: object
                              properties:
                                validityHours:
                                  type: integer
                                  format: int32
                                  description: "Lifetime of a certificate, in hours. It is renewed without a restart after two thirds of its lifetime. Default: 2160."
                                  minimum: 1
                                  maximum: 876000
                                caValidityHours:
                                  type: integer
                                  format: int32
                                  description: "Lifetime of the CA, in hours. The CA is rotated after two thirds of its lifetime, without restarting the members. Default: 43800."
                                  minimum: 1
                                  maximum: 876000
                              x-kubernetes-validations:
                                - rule: "(has(self.caValidityHours) ? self.caValidityHours : 43800) >= 3 * (has(self.validityHours) ? self.validityHours : 2160)"
                                  message: selfSigned.caValidityHours must be at least three times validityHours, because a CA is rotated after two thirds of its lifetime
                              description: The operator creates a CA for this cluster and issues the certificates.
                              nullable: true
                            provided:
                              type: object
                              properties:
                                memberSecretRef:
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
                                  description: "The Secret with tls.crt, tls.key and ca.crt that every member presents and trusts. The certificate must cover each member's DNS name, such as *.NAME-peers.NAMESPACE.svc, and allow both server and client authentication."
                                operatorSecretRef:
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
                                  description: The Secret with tls.crt, tls.key and ca.crt that the operator presents to members on the client port. If omitted, the members' Secret is used.
                              required:
                                - memberSecretRef
                              description: Uses certificates from externally managed Secrets in the same namespace. The operator validates these Secrets and copies them for the members, which load updated certificates without a restart.
                            certManager:
                              type: object
                              properties:
                                issuerRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of the issuer. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                          message: must have a valid format, such as payments
                                      maxLength: 253
                                    kind:
                                      type: string
                                      description: "Kind of the issuer: Issuer (in the same namespace), ClusterIssuer, or a kind that the API group defines. Default: Issuer."
                                      pattern: "^[A-Za-z]+$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[A-Za-z]+$')"
                                          message: must have a valid format, such as ClusterIssuer
                                      maxLength: 63
                                    group:
                                      type: string
                                      description: "API group of the issuer. Default: cert-manager.io."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                          message: must have a valid format, such as cert-manager.io
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The cert-manager issuer that signs the certificates.
                                validityHours:
                                  type: integer
                                  format: int32
                                  description: "Lifetime of a certificate, in hours. It is renewed after two thirds of its lifetime. Default: 2160."
                                  minimum: 1
                                  maximum: 876000
                              required:
                                - issuerRef
                              description: Uses cert-manager to issue certificates. The operator creates a Certificate for each member, for itself and for applications, and copies the issued certificates to their Secrets. If the issuer's CA changes, the old and the new CA overlap.
                          x-kubernetes-map-type: atomic
                          x-kubernetes-validations:
                            - rule: "(has(self.selfSigned) ? 1 : 0) + (has(self.provided) ? 1 : 0) + (has(self.certManager) ? 1 : 0) == 1"
                              message: an issuer must set exactly one of 'selfSigned', 'provided' and 'certManager'
                          description: "The issuer of the client-facing certificates. Its kind can be changed only if it is currently selfSigned and the mode is Plaintext. Default: {\"selfSigned\":{}}."
                          nullable: true
                        trustBundle:
                          type: object
                          properties:
                            configMapRef:
                              type: object
                              properties:
                                name:
                                  type: string
                                  description: "Name of the object in the same namespace. Example: company-cas."
                                  pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                  x-kubernetes-validations:
                                    - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                      message: must have a valid format, such as company-cas
                                  maxLength: 253
                                key:
                                  type: string
                                  description: "Key that contains the PEM-encoded CA certificates. Default: ca.crt."
                                  pattern: "^[-._a-zA-Z0-9]+$"
                                  x-kubernetes-validations:
                                    - rule: "self.matches('^[-._a-zA-Z0-9]+$')"
                                      message: must have a valid format, such as ca.crt
                                  maxLength: 253
                              required:
                                - name
                              description: The ConfigMap that contains the CAs, such as the target of a trust-manager Bundle.
                            secretRef:
                              type: object
                              properties:
                                name:
                                  type: string
                                  description: "Name of the object in the same namespace. Example: company-cas."
                                  pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                  x-kubernetes-validations:
                                    - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                      message: must have a valid format, such as company-cas
                                  maxLength: 253
                                key:
                                  type: string
                                  description: "Key that contains the PEM-encoded CA certificates. Default: ca.crt."
                                  pattern: "^[-._a-zA-Z0-9]+$"
                                  x-kubernetes-validations:
                                    - rule: "self.matches('^[-._a-zA-Z0-9]+$')"
                                      message: must have a valid format, such as ca.crt
                                  maxLength: 253
                              required:
                                - name
                              description: The Secret that contains the CAs.
                          x-kubernetes-map-type: atomic
                          x-kubernetes-validations:
                            - rule: "has(self.configMapRef) != has(self.secretRef)"
                              message: a trust bundle must set exactly one of 'configMapRef' and 'secretRef'
                          description: Additional CAs for client connections. Members accept every client certificate that they sign, and they are added to ca.crt in the client Secret. Changes take effect without a restart.
                          nullable: true
                      x-kubernetes-validations:
                        - rule: "self.mode == 'Permissive' || oldSelf.mode == 'Permissive' || (self.mode == 'Plaintext') == (oldSelf.mode == 'Plaintext')"
                          message: "this change of tls.client.mode would disconnect all clients: set it to Permissive first, which serves plaintext and TLS, then switch the clients, then set the final mode"
                        - rule: "((has(self.issuer) && has(self.issuer.provided)) == (has(oldSelf.issuer) && has(oldSelf.issuer.provided)) && (has(self.issuer) && has(self.issuer.certManager)) == (has(oldSelf.issuer) && has(oldSelf.issuer.certManager))) || (oldSelf.mode == 'Plaintext' && (!has(oldSelf.issuer) || has(oldSelf.issuer.selfSigned)))"
                          message: the kind of tls.client.issuer can be changed only if it is currently selfSigned and tls.client.mode is Plaintext
                      description: "TLS between clients and members. Default: {}."
                      default:
                        mode: Mutual
                    peer:
                      type: object
                      properties:
                        issuer:
                          type: object
                          properties:
                            selfSigned:
                              type: object
                              properties:
                                validityHours:
                                  type: integer
                                  format: int32
                                  description: "Lifetime of a certificate, in hours. It is renewed without a restart after two thirds of its lifetime. Default: 2160."
                                  minimum: 1
                                  maximum: 876000
                                caValidityHours:
                                  type: integer
                                  format: int32
                                  description: "Lifetime of the CA, in hours. The CA is rotated after two thirds of its lifetime, without restarting the members. Default: 43800."
                                  minimum: 1
                                  maximum: 876000
                              x-kubernetes-validations:
                                - rule: "(has(self.caValidityHours) ? self.caValidityHours : 43800) >= 3 * (has(self.validityHours) ? self.validityHours : 2160)"
                                  message: selfSigned.caValidityHours must be at least three times validityHours, because a CA is rotated after two thirds of its lifetime
                              description: The operator creates a CA for this cluster and issues the certificates.
                              nullable: true
                            provided:
                              type: object
                              properties:
                                memberSecretRef:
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
                                  description: "The Secret with tls.crt, tls.key and ca.crt that every member presents and trusts. The certificate must cover each member's DNS name, such as *.NAME-peers.NAMESPACE.svc, and allow both server and client authentication."
                                operatorSecretRef:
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
                                  description: The Secret with tls.crt, tls.key and ca.crt that the operator presents to members on the client port. If omitted, the members' Secret is used.
                              required:
                                - memberSecretRef
                              description: Uses certificates from externally managed Secrets in the same namespace. The operator validates these Secrets and copies them for the members, which load updated certificates without a restart.
                            certManager:
                              type: object
                              properties:
                                issuerRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Name of the issuer. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                          message: must have a valid format, such as payments
                                      maxLength: 253
                                    kind:
                                      type: string
                                      description: "Kind of the issuer: Issuer (in the same namespace), ClusterIssuer, or a kind that the API group defines. Default: Issuer."
                                      pattern: "^[A-Za-z]+$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[A-Za-z]+$')"
                                          message: must have a valid format, such as ClusterIssuer
                                      maxLength: 63
                                    group:
                                      type: string
                                      description: "API group of the issuer. Default: cert-manager.io."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                          message: must have a valid format, such as cert-manager.io
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The cert-manager issuer that signs the certificates.
                                validityHours:
                                  type: integer
                                  format: int32
                                  description: "Lifetime of a certificate, in hours. It is renewed after two thirds of its lifetime. Default: 2160."
                                  minimum: 1
                                  maximum: 876000
                              required:
                                - issuerRef
                              description: Uses cert-manager to issue certificates. The operator creates a Certificate for each member, for itself and for applications, and copies the issued certificates to their Secrets. If the issuer's CA changes, the old and the new CA overlap.
                          x-kubernetes-map-type: atomic
                          x-kubernetes-validations:
                            - rule: "(has(self.selfSigned) ? 1 : 0) + (has(self.provided) ? 1 : 0) + (has(self.certManager) ? 1 : 0) == 1"
                              message: an issuer must set exactly one of 'selfSigned', 'provided' and 'certManager'
                          description: "The issuer of the peer certificates. Its kind is immutable. Default: {\"selfSigned\":{}}."
                          nullable: true
                        trustBundle:
                          type: object
                          properties:
                            configMapRef:
                              type: object
                              properties:
                                name:
                                  type: string
                                  description: "Name of the object in the same namespace. Example: company-cas."
                                  pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                  x-kubernetes-validations:
                                    - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                      message: must have a valid format, such as company-cas
                                  maxLength: 253
                                key:
                                  type: string
                                  description: "Key that contains the PEM-encoded CA certificates. Default: ca.crt."
                                  pattern: "^[-._a-zA-Z0-9]+$"
                                  x-kubernetes-validations:
                                    - rule: "self.matches('^[-._a-zA-Z0-9]+$')"
                                      message: must have a valid format, such as ca.crt
                                  maxLength: 253
                              required:
                                - name
                              description: The ConfigMap that contains the CAs, such as the target of a trust-manager Bundle.
                            secretRef:
                              type: object
                              properties:
                                name:
                                  type: string
                                  description: "Name of the object in the same namespace. Example: company-cas."
                                  pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                  x-kubernetes-validations:
                                    - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                      message: must have a valid format, such as company-cas
                                  maxLength: 253
                                key:
                                  type: string
                                  description: "Key that contains the PEM-encoded CA certificates. Default: ca.crt."
                                  pattern: "^[-._a-zA-Z0-9]+$"
                                  x-kubernetes-validations:
                                    - rule: "self.matches('^[-._a-zA-Z0-9]+$')"
                                      message: must have a valid format, such as ca.crt
                                  maxLength: 253
                              required:
                                - name
                              description: The Secret that contains the CAs.
                          x-kubernetes-map-type: atomic
                          x-kubernetes-validations:
                            - rule: "has(self.configMapRef) != has(self.secretRef)"
                              message: a trust bundle must set exactly one of 'configMapRef' and 'secretRef'
                          description: Additional CAs for peer connections, for an issuer whose Secrets have no ca.crt.
                          nullable: true
                      x-kubernetes-validations:
                        - rule: "((has(self.issuer) && has(self.issuer.provided)) == (has(oldSelf.issuer) && has(oldSelf.issuer.provided)) && (has(self.issuer) && has(self.issuer.certManager)) == (has(oldSelf.issuer) && has(oldSelf.issuer.certManager)))"
                          message: the kind of tls.peer.issuer is immutable; create another StoreCluster and migrate the data to it
                        - rule: "!has(self.trustBundle) || (has(self.issuer) && !has(self.issuer.selfSigned))"
                          message: tls.peer.trustBundle requires a provided or certManager issuer, because any certificate from its CAs could otherwise act as a member
                      description: "TLS between members, which always use mTLS. Default: {}."
                      default: {}
                    extraSANs:
                      type: array
                      items:
                        type: string
                        pattern: "^(([*][.])?[a-z0-9]([-a-z0-9_.]*[a-z0-9])?|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^(([*][.])?[a-z0-9]([-a-z0-9_.]*[a-z0-9])?|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)$')"
                            message: must have a valid format, such as store.example.com
                        maxLength: 253
                      description: Additional DNS names and IP addresses for the server certificates, such as store.example.com for a load balancer. Changing them does not restart the members. Ignored for provided certificates.
                      x-kubernetes-list-type: set
                      maxItems: 64
                      nullable: true
                    rotateCABefore:
                      type: string
                      description: "Rotates self-signed CAs that were created before this time, such as 2026-11-27T08:00:00Z, and reissues their certificates."
                      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$')"
                          message: "must have a valid format, such as 2026-11-27T20:34:00Z"
                        - rule: "!self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$') || timestamp(self) >= timestamp('1970-01-01T00:00:00Z')"
                          message: "must be a valid date and time, such as 2026-11-27T20:34:00Z"
                      maxLength: 35
                    distrustedCAs:
                      type: array
                      items:
                        type: string
                        pattern: "^[0-9a-f]{40}$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^[0-9a-f]{40}$')"
                            message: must have a valid format, such as 0123456789abcdef0123456789abcdef01234567
                        maxLength: 40
                      description: "Key IDs of compromised CAs, from status.tls.trustedCAs. They are removed from the trust bundles at once, without an overlap, so connections that depend on them fail. A self-signed CA is replaced. Example: 0123456789abcdef0123456789abcdef01234567."
                      x-kubernetes-list-type: set
                      maxItems: 64
                      nullable: true
                    caOverlapSeconds:
                      type: integer
                      format: int32
                      description: "Number of seconds for which the old and new CAs overlap, counted from the start of a client CA rotation. During the overlap, clients that trust only the old CA keep working. The overlap ends earlier if you confirm the rotation, or if the old CA or its certificates are about to expire. A cluster with replication.sites ignores this limit, because the other sites depend on the old CA. Default: 15552000."
                      minimum: 0
                      maximum: 999999999
                  x-kubernetes-validations:
                    - rule: "!has(self.rotateCABefore) || !has(self.client.issuer) || has(self.client.issuer.selfSigned) || !has(self.peer.issuer) || has(self.peer.issuer.selfSigned)"
                      message: tls.rotateCABefore applies only to selfSigned issuers; remove it, and rotate the CA through your issuer
                  description: "Encryption and certificates. By default, clients and members use mTLS with self-signed CAs. Default: {}."
                  default:
                    client:
                      mode: Mutual
                    peer: {}
                backup:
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
                      description: The location where backups are stored. Use a separate prefix for each cluster. By default, a new cluster does not start if the location already has backups; see spec.bootstrap.existingBackups.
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
                      description: A second location, which gets its own backups with the same encryption key and retention. An outage of one location does not affect the other. The locations must not contain each other. Not supported by images of version 0.1.0.
                      nullable: true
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
                      description: "The Secret in the same namespace that contains the backup encryption key: 32 bytes, either raw or encoded as hexadecimal or base64. Backups cannot be restored without this key, so keep a copy outside the cluster. If an RSA public key (PEM) follows the 32 bytes, restoring requires the private key, and an attacker who compromises a member's pod cannot read older backups. Required unless unencrypted is true."
                    unencrypted:
                      type: boolean
                      description: Allows backups to be stored unencrypted if encryptionKeySecretRef is not set. Anyone with read access to the backup target can then read the data, and anyone with write access can tamper with it. The agents write no unencrypted backups to a target that is encrypted.
                    fullIntervalSeconds:
                      type: integer
                      format: int32
                      description: "Interval between full backups, in seconds. On-demand and scheduled backups also reset the interval. To take full backups only from a nightly StoreBackupSchedule, set it to 90000 (25 hours). Default: 21600 (6 hours)."
                      minimum: 1
                      maximum: 999999999
                    incrementalIntervalSeconds:
                      type: integer
                      format: int32
                      description: "Interval between incremental backups, in seconds. It determines how far backups can lag behind writes. Default: 2."
                      minimum: 1
                      maximum: 999999999
                    recoveryPointSeconds:
                      type: integer
                      format: int32
                      description: "The recovery point objective (RPO), in seconds. If the latest verified recovery point is older than this, BackupReady becomes False and the chart's StoreBackupTooOld alert fires (see storeoperator_backup_last_recoverable_timestamp_seconds). The minimum is 60, because changes that do not create a revision are backed up only every 30 seconds. Default: 300."
                      minimum: 60
                      maximum: 999999999
                    retention:
                      type: object
                      properties:
                        pitrDays:
                          type: integer
                          format: int32
                          description: "The window for point-in-time recovery (PITR), in days before the latest backup. It is independent of the number of full backups. Default: 6."
                          minimum: 0
                          maximum: 100000
                        hourly:
                          type: integer
                          format: int32
                          description: "Number of hourly backups to keep. The last full backup of each hour is kept, and hours without a full backup are not counted. Point-in-time recovery is possible back to the earliest of these hours. With a full backup every 6 hours, a value of 24 covers 6 days. Default: 24."
                          minimum: 0
                          maximum: 100000
                        daily:
                          type: integer
                          format: int32
                          description: "Number of daily backups to keep. The last full backup of each day is kept. Each of these backups is a single recovery point. Default: 7."
                          minimum: 0
                          maximum: 100000
                        weekly:
                          type: integer
                          format: int32
                          description: "Number of weekly backups to keep. The last full backup of each week is kept. Default: 5."
                          minimum: 0
                          maximum: 100000
                        minimum:
                          type: integer
                          format: int32
                          description: "Minimum number of full backups to keep, regardless of their age. Default: 2."
                          minimum: 1
                          maximum: 100000
                      description: The backup retention policy. A backup is kept while any field retains it, and omitted fields use their defaults. Setting pitrDays to 30 corresponds to retentionPolicy 30d in CloudNativePG; to keep no older backups, also set 'hourly', 'daily' and 'weekly' to 0.
                      nullable: true
                    verification:
                      type: object
                      properties:
                        mode:
                          type: string
                          description: "If set to Automatic, the agent periodically restores the latest backup into a scratch directory, opens it, and compares it with the member's data. None disables restore verification. One of: Automatic, None. Default: Automatic."
                          enum:
                            - Automatic
                            - None
                        intervalSeconds:
                          type: integer
                          format: int32
                          description: "Interval between restore verifications, in seconds. Default: 604800 (one week)."
                          minimum: 1
                          maximum: 999999999
                      description: Settings for restore verification, which periodically test-restores the latest backup.
                      nullable: true
                    resources:
                      type: object
                      properties:
                        requests:
                          type: object
                          additionalProperties:
                            anyOf:
                              - enum:
                                  - a fraction in quotes ('0.5') or with a unit (500m)
                              - multipleOf: 1
                            minimum: 0
                            pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                            maxLength: 32
                            x-kubernetes-int-or-string: true
                          description: "Resources that the scheduler reserves for the container, such as cpu: 500m and memory: 1Gi."
                          maxProperties: 64
                          nullable: true
                        limits:
                          type: object
                          additionalProperties:
                            anyOf:
                              - enum:
                                  - a fraction in quotes ('0.5') or with a unit (500m)
                              - multipleOf: 1
                            minimum: 0
                            pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                            maxLength: 32
                            x-kubernetes-int-or-string: true
                          description: "Maximum resources that the container can use, such as memory: 4Gi."
                          maxProperties: 64
                          nullable: true
                      x-kubernetes-validations:
                        - rule: "!has(self.requests) || !('cpu' in self.requests) || string(self.requests['cpu']) == '0' || [quantity(string(self.requests['cpu']))].all(q, !q.isLessThan(quantity('1m')) && !q.isGreaterThan(quantity('4096')))"
                          message: requests.cpu must be between 1m and 4096, such as 500m or 2
                        - rule: "!has(self.limits) || !('cpu' in self.limits) || [quantity(string(self.limits['cpu']))].all(q, !q.isLessThan(quantity('1m')) && !q.isGreaterThan(quantity('4096')))"
                          message: limits.cpu must be between 1m and 4096, such as 500m or 2
                        - rule: "!has(self.requests) || !('cpu' in self.requests) || !has(self.limits) || !('cpu' in self.limits) || !quantity(string(self.requests['cpu'])).isGreaterThan(quantity(string(self.limits['cpu'])))"
                          message: requests.cpu must not exceed limits.cpu; lower the request or raise the limit
                        - rule: "!has(self.requests) || !('memory' in self.requests) || string(self.requests['memory']) == '0' || [quantity(string(self.requests['memory']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: requests.memory must be between 1Mi and 1Pi, such as 512Mi or 2Gi
                        - rule: "!has(self.limits) || !('memory' in self.limits) || [quantity(string(self.limits['memory']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: limits.memory must be between 1Mi and 1Pi, such as 512Mi or 2Gi
                        - rule: "!has(self.requests) || !('memory' in self.requests) || !has(self.limits) || !('memory' in self.limits) || !quantity(string(self.requests['memory'])).isGreaterThan(quantity(string(self.limits['memory'])))"
                          message: requests.memory must not exceed limits.memory; lower the request or raise the limit
                        - rule: "!has(self.requests) || !('ephemeral-storage' in self.requests) || string(self.requests['ephemeral-storage']) == '0' || [quantity(string(self.requests['ephemeral-storage']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: requests.ephemeral-storage must be between 1Mi and 1Pi, such as 1Gi
                        - rule: "!has(self.limits) || !('ephemeral-storage' in self.limits) || [quantity(string(self.limits['ephemeral-storage']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: limits.ephemeral-storage must be between 1Mi and 1Pi, such as 1Gi
                        - rule: "!has(self.requests) || !('ephemeral-storage' in self.requests) || !has(self.limits) || !('ephemeral-storage' in self.limits) || !quantity(string(self.requests['ephemeral-storage'])).isGreaterThan(quantity(string(self.limits['ephemeral-storage'])))"
                          message: requests.ephemeral-storage must not exceed limits.ephemeral-storage; lower the request or raise the limit
                        - rule: "!has(self.limits) || !('memory' in self.limits) || !quantity(string(self.limits['memory'])).isLessThan(quantity('256Mi'))"
                          message: limits.memory must be at least 256Mi, the minimum for a member or its backup agent
                      description: Resources of each member's backup agent. Defaults apply to CPU or memory only if neither its request nor its limit is set. By default, the agent gets a tenth of the store container's CPU request and a quarter of its CPU limit. The agent requests 64Mi of memory and has the same memory limit as the store container. If the store container has no memory limit, the agent is limited to the store container's memory request or 512Mi, whichever is greater. With an ephemeral-storage limit, the agent runs in its own pod.
                      nullable: true
                    scratchSize:
                      anyOf:
                        - enum:
                            - a fraction in quotes ('0.5') or with a unit (500m)
                        - multipleOf: 1
                      minimum: 0
                      pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                      maxLength: 32
                      x-kubernetes-int-or-string: true
                      description: "Maximum disk space on the node that the agent uses, such as 20Gi. A restore verification needs up to three times the size of the store for each location. Backups need none, except with images of version 0.1.0. An operation fails with an error if it needs more, or more than half of the agent's ephemeral-storage limit. Default: eight times server.quota."
                      x-kubernetes-validations:
                        - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: must be a size between 1Mi and 1Pi, such as 20Gi
                  required:
                    - target
                  x-kubernetes-validations:
                    - rule: "!has(self.incrementalIntervalSeconds) || (has(self.recoveryPointSeconds) ? self.recoveryPointSeconds : 300) >= 2 * self.incrementalIntervalSeconds"
                      message: backup.recoveryPointSeconds must be at least twice incrementalIntervalSeconds; otherwise any delayed incremental backup would violate the recovery point objective
                    - rule: "!has(self.incrementalIntervalSeconds) || !has(self.fullIntervalSeconds) || self.fullIntervalSeconds > self.incrementalIntervalSeconds"
                      message: backup.fullIntervalSeconds must be greater than incrementalIntervalSeconds
                    - rule: "has(self.encryptionKeySecretRef) || (has(self.unencrypted) && self.unencrypted)"
                      message: "backups require encryptionKeySecretRef; to store them without encryption, set unencrypted: true"
                  description: Enables backups, which are taken by an agent in each member's pod. If omitted, no backups are taken.
                replication:
                  type: object
                  properties:
                    site:
                      type: string
                      description: The name of this cluster in sites, such as east.
                      pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')"
                          message: must have a valid format, such as east
                      maxLength: 63
                    sites:
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            description: The name of the site, such as east.
                            pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')"
                                message: must have a valid format, such as east
                            maxLength: 63
                          endpoints:
                            type: array
                            items:
                              type: string
                              pattern: "^https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?$')"
                                  message: "must have a valid format, such as https://orders.east.example.com:2379"
                              maxLength: 300
                            description: "Client URLs of its cluster, such as https://orders.east.example.com:2379. Do not use a name that moves between the sites."
                            x-kubernetes-list-type: set
                            x-kubernetes-validations:
                              - rule: "size(self) > 0"
                                message: must list at least one client URL
                            maxItems: 64
                        required:
                          - name
                          - endpoints
                      description: The primary and its standbys, such as east and west. Use the same list at every site. An empty cluster becomes a standby, and if all sites are empty, the first becomes the primary. A change restarts the members.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      maxItems: 8
                      x-kubernetes-validations:
                        - rule: "size(self) > 1"
                          message: must list at least two sites
                      nullable: true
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
                      description: The Secret in the same namespace with the entry replication.key, which all sites share. It is mounted as the members' --replication-credentials-dir. Changes to the Secret take effect without a restart.
                    tlsSecretRef:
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
                      description: The Secret in the same namespace with ca.crt, tls.crt and tls.key for connections to the other sites. The certificate does not have to name a user. The members start even if the Secret does not exist yet.
                    promotion:
                      type: object
                      properties:
                        epoch:
                          type: integer
                          format: int64
                          description: The epoch that the promotion starts, such as 1. It must be status.replication.epoch plus one. A value that is left in the spec therefore cannot promote the cluster again after it has stepped down.
                          minimum: 1
                          maximum: 1000000
                        mode:
                          type: string
                          description: "Switchover fences the primary first, and loses no writes. Failover does the same if it can, and otherwise promotes the standby without the primary's latest writes. Isolate the primary before a failover. One of: Switchover, Failover. Default: Switchover."
                          enum:
                            - Switchover
                            - Failover
                        ignore:
                          type: array
                          items:
                            type: string
                            pattern: "^[A-Za-z]+$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^[A-Za-z]+$')"
                                message: must have a valid format, such as PrimaryResponds
                            maxLength: 40
                          description: The obstacles despite which a failover proceeds, such as PrimaryResponds. A rejected failover names them.
                          x-kubernetes-list-type: set
                          maxItems: 64
                          nullable: true
                      required:
                        - epoch
                      description: Promotes this standby to primary, once. Removing the field cancels a switchover that has not completed, and has no effect afterward.
                    resume:
                      type: string
                      description: Lets a restarted primary serve without contact with every site, if you know that none was promoted. Set it to status.replication.waitId, such as wait-00c0ffee00c0ffee. It has no effect on any later wait.
                      pattern: "^wait-[0-9a-f]{16}$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^wait-[0-9a-f]{16}$')"
                          message: must have a valid format, such as wait-00c0ffee00c0ffee
                      maxLength: 21
                    rejoin:
                      type: object
                      properties:
                        revision:
                          type: integer
                          format: int64
                          description: The revision of the data to discard, from status.replication.revision, such as 120000. No data is discarded at any other revision, or while the cluster can follow the primary.
                          minimum: 1
                          maximum: 9000000000000000000
                        inPlace:
                          type: boolean
                          description: "Discards the data before the copy begins, for volumes that have no room for both. Default: False."
                        allowUnrelated:
                          type: boolean
                          description: "Allows a primary that has no history in common with this cluster. Default: False."
                      required:
                        - revision
                      description: Replaces all data of a cluster that has diverged with a copy of the primary. List the lost writes first.
                  required:
                    - credentialsSecretRef
                  x-kubernetes-validations:
                    - rule: "has(self.site) == has(self.sites) && (!has(self.site) || self.sites.exists(s, s.name == self.site))"
                      message: site must be the name of one of the sites
                    - rule: "has(self.sites) || !(has(self.promotion) || has(self.rejoin))"
                      message: promotion and rejoin require sites
                    - rule: "has(self.sites) || !has(self.resume)"
                      message: resume requires sites
                  description: Makes the cluster a standby of a cluster at another site, and controls switchover, failover and failback (replica in CloudNativePG).
                shadow:
                  type: object
                  properties:
                    endpoints:
                      type: array
                      items:
                        type: string
                        pattern: "^https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?$')"
                            message: "must have a valid format, such as https://etcd-0.etcd.shop.svc:2379"
                        maxLength: 300
                      description: "Client URLs of the etcd members, such as https://etcd-0.etcd.shop.svc:2379. The shadow also learns the URLs of new members. A change restarts the shadow's members."
                      x-kubernetes-list-type: set
                      x-kubernetes-validations:
                        - rule: "size(self) > 0"
                          message: must list at least one etcd client URL
                      maxItems: 64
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
                      description: "The Secret in the same namespace that contains the etcd credentials: ca.crt, tls.crt and tls.key if etcd uses TLS, and etcd-root-password if authentication is enabled. Changes to the Secret take effect without a restart."
                    rateLimit:
                      anyOf:
                        - enum:
                            - a fraction in quotes ('0.5') or with a unit (500m)
                        - multipleOf: 1
                      minimum: 0
                      pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                      maxLength: 32
                      x-kubernetes-int-or-string: true
                      description: "Bytes per second at which the shadow copies and verifies etcd, such as 16Mi. Default: 64Mi."
                      x-kubernetes-validations:
                        - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: must be a size between 1Mi and 1Pi, such as 16Mi
                    verificationIntervalSeconds:
                      type: integer
                      format: int32
                      description: "Pause between two comparisons of all keys with etcd's. Default: 300."
                      minimum: 1
                      maximum: 604800
                    switchOver:
                      type: boolean
                      description: Makes etcd read-only, replicates its last writes, and starts serving in its place. The cluster keeps its history and backups. Setting it to false cancels a switchover that has not completed, but does not undo one that has.
                    rejoin:
                      type: object
                      properties:
                        timeline:
                          type: integer
                          format: int32
                          description: The timeline of the data to discard, from status.replication.shadow.timeline, such as 1.
                          minimum: 1
                          maximum: 1000000
                        revision:
                          type: integer
                          format: int64
                          description: The revision of the data to discard, from status.replication.revision, such as 120000.
                          minimum: 1
                          maximum: 9000000000000000000
                      required:
                        - timeline
                        - revision
                      description: Replaces all data with a new copy of etcd, if status.replication.problem is Diverged or HashMismatch. Save a snapshot of the shadow first.
                  required:
                    - endpoints
                  description: Makes a new cluster a read-only shadow of etcd, which adds backups, history and undo to it. If etcd has authentication enabled, also set spec.auth. The field can be removed only after the switchover.
                spread:
                  type: array
                  items:
                    type: object
                    properties:
                      key:
                        type: string
                        description: The node label to spread over, such as topology.kubernetes.io/zone, kubernetes.io/hostname or example.com/rack.
                        pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')"
                            message: must have a valid format, such as topology.kubernetes.io/zone
                        maxLength: 317
                      mode:
                        type: string
                        description: "If set to Preferred, members are spread evenly where possible. If set to Required, a member stays unscheduled if it would share a node with another member, or if the member counts of two zones would differ by more than one. If set to None, this label is not used for spreading. One of: Preferred, Required, None. Default: Preferred."
                        enum:
                          - Preferred
                          - Required
                          - None
                    required:
                      - key
                  description: "The node labels over which members are spread. Zones (topology.kubernetes.io/zone) and nodes (kubernetes.io/hostname) default to the Preferred mode. Add an entry to change their mode or to spread over another label, such as {key: example.com/rack, mode: Required}."
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - key
                  maxItems: 64
                  nullable: true
                disruption:
                  type: object
                  properties:
                    budget:
                      type: string
                      description: "If set to Quorum, the operator maintains a PodDisruptionBudget that prevents node drains from breaking quorum. None creates no PodDisruptionBudget. One of: Quorum, None. Default: Quorum."
                      enum:
                        - Quorum
                        - None
                  description: Protection against voluntary disruptions, such as node drains.
                  nullable: true
                update:
                  type: object
                  properties:
                    order:
                      type: string
                      description: "The order in which members are restarted. SafeFirst restarts the followers from newest to oldest, and the leader last. ByNumber restarts members from oldest to newest. A stuck member is always restarted first. One of: SafeFirst, ByNumber. Default: SafeFirst."
                      enum:
                        - SafeFirst
                        - ByNumber
                    windows:
                      type: array
                      items:
                        type: object
                        properties:
                          schedule:
                            type: string
                            description: "Start of the window as a cron expression (minute, hour, day of month, month and day of week), such as '0 2 * * 6' for Saturdays at 02:00."
                            pattern: "^[-0-9A-Za-z*,/?#@ ]+$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^[-0-9A-Za-z*,/?#@ ]+$')"
                                message: "must have a valid format, such as 0 2 * * *"
                              - rule: "self.matches('(?i)^ *(([^ @]+ +){4}[^ @]+|@(hourly|daily|midnight|weekly|monthly|yearly|annually)) *$')"
                                message: "must be a cron expression with five fields (no seconds), such as '0 2 * * *', or be a macro such as @daily"
                              - rule: "!self.matches('^ *([^ ]+ +){0}([^ ]*[-,])?([6-9][0-9]|[1-9][0-9]{2,})([^0-9]|$)')"
                                message: the minute must be 0 to 59
                              - rule: "!self.matches('^ *([^ ]+ +){1}([^ ]*[-,])?(2[4-9]|[3-9][0-9]|[1-9][0-9]{2,})([^0-9]|$)')"
                                message: the hour must be 0 to 23
                              - rule: "!self.matches('^ *([^ ]+ +){2}([^ ]*[-,])?(0+|3[2-9]|[4-9][0-9]|[1-9][0-9]{2,})([^0-9]|$)')"
                                message: the day of month must be 1 to 31
                              - rule: "!self.matches('^ *([^ ]+ +){3}([^ ]*[-,])?(0+|1[3-9]|[2-9][0-9]|[1-9][0-9]{2,})([^0-9]|$)')"
                                message: the month must be 1 to 12
                              - rule: "!self.matches('^ *([^ ]+ +){4}([^ ]*[-,])?([89]|[1-9][0-9]|[1-9][0-9]{2,})([^0-9]|$)')"
                                message: the day of week must be 0 to 7
                            maxLength: 100
                          timeZone:
                            type: string
                            description: "IANA time zone of the schedule, such as Europe/Lisbon. Default: UTC."
                            pattern: "^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$')"
                                message: must have a valid format, such as Europe/Lisbon
                              - rule: "timestamp('2000-01-01T00:00:00Z').getHours(self) >= 0"
                                message: must be an IANA time zone, such as Europe/Lisbon or UTC
                            maxLength: 64
                          durationSeconds:
                            type: integer
                            format: int32
                            description: Duration of the window in seconds, such as 7200.
                            minimum: 60
                            maximum: 604800
                        required:
                          - schedule
                          - durationSeconds
                      description: Maintenance windows in which healthy members may be restarted or replaced to apply a spec change. If omitted, updates can run at any time. An unfinished update continues in the next window. Repairs and StoreRestores do not wait for a window.
                      x-kubernetes-list-type: atomic
                      maxItems: 64
                      nullable: true
                    minReadySeconds:
                      type: integer
                      format: int32
                      description: "Number of seconds that a restarted member must be ready before the next member is restarted. Default: 5."
                      minimum: 0
                      maximum: 3600
                    memberTimeoutSeconds:
                      type: integer
                      format: int32
                      description: "Number of seconds that a restarted member may take to become ready before the update is considered failed. Default: 600."
                      minimum: 30
                      maximum: 86400
                    onFailure:
                      type: string
                      description: "The action to take if an updated member is not ready within memberTimeoutSeconds. With Pause, the member is left unchanged until the spec changes. With Retry, the member is restarted. With Rollback, the operator reverts to the last template with which all members were ready. One of: Pause, Retry, Rollback. Default: Pause."
                      enum:
                        - Pause
                        - Retry
                        - Rollback
                    featureLevel:
                      type: integer
                      format: int32
                      description: Finalizes an upgrade by raising status.featureLevel to this value, such as 2, once all members run the desired image and are ready. This cannot be undone, and earlier images can no longer run the cluster. A value that the cluster has already reached has no effect.
                      minimum: 1
                      maximum: 1000000
                    autoFinalizeAfterSeconds:
                      type: integer
                      format: int32
                      description: Finalizes each upgrade automatically this many seconds after all members were first ready with the new image, such as 604800. If omitted, an upgrade can be rolled back until featureLevel is raised.
                      minimum: 0
                      maximum: 31536000
                    skipImageCheck:
                      type: boolean
                      description: Roll out a new image without first checking in a separate pod that it can read the data. Set it if that pod cannot run, for example because of a ResourceQuota.
                  description: Settings for rolling updates, which restart the members when their pod template changes.
                  nullable: true
                healing:
                  type: object
                  properties:
                    mode:
                      type: string
                      description: "If set to Automatic, the operator replaces lost members and members that violate spec.spread. If set to Manual, it only reports them in the status, and an administrator must replace them. One of: Automatic, Manual. Default: Automatic."
                      enum:
                        - Automatic
                        - Manual
                    diskLostAfterSeconds:
                      type: integer
                      format: int32
                      description: "Number of seconds to wait before replacing a member whose disk is empty or lost. Default: 0."
                      minimum: 0
                      maximum: 86400
                    nodeLostAfterSeconds:
                      type: integer
                      format: int32
                      description: "Number of seconds to wait before replacing a member whose node is unavailable, counted from when Kubernetes marks its pod as not ready. A member that violates spec.spread is replaced after the same time. Default: 120."
                      minimum: 10
                      maximum: 86400
                  description: Determines when a lost member is replaced.
                  nullable: true
                services:
                  type: object
                  properties:
                    client:
                      type: object
                      properties:
                        type:
                          type: string
                          description: "Type of the client Service. One of: ClusterIP, NodePort, LoadBalancer. Default: ClusterIP."
                          enum:
                            - ClusterIP
                            - NodePort
                            - LoadBalancer
                        annotations:
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 4096
                          description: "Additional annotations for the Service, such as example.com/internal: \"true\" for a cloud load balancer."
                          x-kubernetes-validations:
                            - rule: "self.all(key, key.matches('(?i)^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                              message: every key must be a qualified name, such as team or example.com/team
                          maxProperties: 64
                          nullable: true
                        labels:
                          type: object
                          additionalProperties:
                            type: string
                            pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')"
                                message: must have a valid format, such as payments
                            maxLength: 63
                          description: "Additional labels for the Service, such as team: payments."
                          x-kubernetes-validations:
                            - rule: "self.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                              message: every key must be a qualified name, such as team or example.com/team
                          maxProperties: 64
                          nullable: true
                        ipFamilyPolicy:
                          type: string
                          description: "Whether the Service is single-stack or dual-stack. If omitted, the Kubernetes default applies. One of: SingleStack, PreferDualStack, RequireDualStack."
                          enum:
                            - SingleStack
                            - PreferDualStack
                            - RequireDualStack
                        loadBalancerSourceRanges:
                          type: array
                          items:
                            type: string
                            pattern: "^((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])[.](25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])[.](25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])[.](25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])/(3[0-2]|[12]?[0-9])|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])[.](25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])[.](25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])[.](25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])/(3[0-2]|[12]?[0-9])|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$')"
                                message: must have a valid format, such as 10.0.0.0/8
                            maxLength: 49
                          description: Source ranges that the load balancer accepts, such as 10.0.0.0/8. If omitted, all sources are accepted. Pods and nodes bypass the load balancer; use network.clients to restrict them.
                          x-kubernetes-list-type: atomic
                          maxItems: 64
                          nullable: true
                        loadBalancerClass:
                          type: string
                          description: The load balancer implementation, such as example.com/internal. If omitted, the cloud provider's default is used. Kubernetes does not allow this field to change while type is LoadBalancer.
                          pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')"
                              message: must have a valid format, such as example.com/internal
                          maxLength: 317
                        externalTrafficPolicy:
                          type: string
                          description: "If set to Local, client source addresses are preserved, and each node routes traffic only to members on that node. Default: Cluster. One of: Cluster, Local."
                          enum:
                            - Cluster
                            - Local
                      x-kubernetes-validations:
                        - rule: "!((has(self.loadBalancerSourceRanges) && self.loadBalancerSourceRanges.size() > 0) || has(self.loadBalancerClass)) || (has(self.type) && self.type == 'LoadBalancer')"
                          message: "services.client.loadBalancerSourceRanges and loadBalancerClass require type: LoadBalancer"
                        - rule: "!has(self.externalTrafficPolicy) || (has(self.type) && self.type != 'ClusterIP')"
                          message: "services.client.externalTrafficPolicy requires type: LoadBalancer or NodePort"
                      description: The Service that clients connect to. It has the same name as the StoreCluster.
                      nullable: true
                    members:
                      type: object
                      properties:
                        type:
                          type: string
                          description: "Type of the per-member Services. A member starts once its load balancer has an address. One of: LoadBalancer. Default: LoadBalancer."
                          enum:
                            - LoadBalancer
                        annotations:
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 4096
                          description: "Annotations for the per-member Services, such as external-dns.alpha.kubernetes.io/ttl: \"60\"."
                          x-kubernetes-validations:
                            - rule: "self.all(key, key.matches('(?i)^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                              message: every key must be a qualified name, such as team or example.com/team
                          maxProperties: 64
                          nullable: true
                        labels:
                          type: object
                          additionalProperties:
                            type: string
                            pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')"
                                message: must have a valid format, such as payments
                            maxLength: 63
                          description: "Labels for the per-member Services, such as exposed: \"true\"."
                          x-kubernetes-validations:
                            - rule: "self.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                              message: every key must be a qualified name, such as team or example.com/team
                          maxProperties: 64
                          nullable: true
                      x-kubernetes-map-type: atomic
                      description: Creates one Service per member. Each member advertises the address of its own Service. Use it for clients outside Kubernetes that discover endpoints from the member list. If omitted, no per-member Services are created.
                      nullable: true
                    allowUnauthenticated:
                      type: boolean
                      description: Allows NodePort and LoadBalancer Services even if tls.client.mode is not Mutual and spec.auth is not set. Anyone who can reach such a Service can read and write all data.
                  description: The Services that expose the members.
                  nullable: true
                network:
                  type: object
                  properties:
                    policy:
                      type: string
                      description: "If set to Managed, the operator maintains a NetworkPolicy that restricts the peer port to members, the metrics and backup ports to the operator and Prometheus, and the client port to the allowed clients. None creates no NetworkPolicy. One of: Managed, None. Default: Managed."
                      enum:
                        - Managed
                        - None
                    clients:
                      type: string
                      description: "Determines who can reach the client port: pods in this namespace (Namespace) or any source (Everywhere). Auto selects Everywhere if clients must authenticate (tls.client.mode is Mutual, or spec.auth is set) or if the Service is exposed outside Kubernetes. Otherwise, Auto selects Namespace. One of: Auto, Namespace, Everywhere. Default: Auto."
                      enum:
                        - Auto
                        - Namespace
                        - Everywhere
                    clientNamespaces:
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            description: "Name of the namespace. Example: payments."
                            pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')"
                                message: must have a valid format, such as payments
                            maxLength: 63
                        required:
                          - name
                      description: "Additional namespaces whose pods can reach the client port, such as name: payments. The namespaces in spec.tenants.allowedNamespaces can always reach it."
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      maxItems: 64
                      nullable: true
                  description: Restricts network access to the members.
                  nullable: true
                monitoring:
                  type: object
                  properties:
                    mode:
                      type: string
                      description: "If set to Annotations, the operator adds the prometheus.io/scrape, prometheus.io/port and prometheus.io/path annotations to the pods. If set to PodMonitor, it creates a PodMonitor for this cluster, which requires the Prometheus Operator and the chart value rbac.podMonitors. None does neither. One of: Annotations, PodMonitor, None. Default: Annotations."
                      enum:
                        - Annotations
                        - PodMonitor
                        - None
                    labels:
                      type: object
                      additionalProperties:
                        type: string
                        pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')"
                            message: must have a valid format, such as payments
                        maxLength: 63
                      description: "Labels that Prometheus uses to select the PodMonitor, such as release: prometheus."
                      x-kubernetes-validations:
                        - rule: "self.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                          message: every key must be a qualified name, such as team or example.com/team
                      maxProperties: 64
                      nullable: true
                    intervalSeconds:
                      type: integer
                      format: int32
                      description: "Scrape interval of the PodMonitor, in seconds. Default: 15."
                      minimum: 1
                      maximum: 3600
                  x-kubernetes-validations:
                    - rule: "!(has(self.labels) || has(self.intervalSeconds)) || (has(self.mode) && self.mode == 'PodMonitor')"
                      message: "monitoring.labels and intervalSeconds apply only to a PodMonitor; set mode: PodMonitor, or remove them"
                  description: Determines how Prometheus discovers the members.
                  nullable: true
                inheritedMetadata:
                  type: object
                  properties:
                    labels:
                      type: object
                      additionalProperties:
                        type: string
                        pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')"
                            message: must have a valid format, such as payments
                        maxLength: 63
                      description: "Labels to add, such as team: payments. Labels that the operator manages cannot be overridden."
                      x-kubernetes-validations:
                        - rule: "self.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                          message: every key must be a qualified name, such as team or example.com/team
                        - rule: "self.all(key, !key.startsWith('storecluster.io/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/managed-by']))"
                          message: "the label keys storecluster.io/*, app.kubernetes.io/name, app.kubernetes.io/instance and app.kubernetes.io/managed-by are reserved for the operator; use another key"
                      maxProperties: 64
                      nullable: true
                    annotations:
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 4096
                      description: "Annotations to add, such as example.com/owner: payments."
                      x-kubernetes-validations:
                        - rule: "self.all(key, key.matches('(?i)^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                          message: every key must be a qualified name, such as team or example.com/team
                        - rule: "self.all(key, !key.startsWith('storecluster.io/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/managed-by']))"
                          message: "the label keys storecluster.io/*, app.kubernetes.io/name, app.kubernetes.io/instance and app.kubernetes.io/managed-by are reserved for the operator; use another key"
                      maxProperties: 64
                      nullable: true
                  description: Labels and annotations to add to every object that the operator creates for this cluster. This includes the pods, so a change triggers a rolling update. Values that are set for a specific object take precedence. To label only the member pods, use podTemplate.metadata.
                  nullable: true
                podTemplate:
                  type: object
                  properties:
                    metadata:
                      type: object
                      properties:
                        labels:
                          type: object
                          additionalProperties:
                            type: string
                            pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')"
                                message: must have a valid format, such as payments
                            maxLength: 63
                          description: "Additional labels for the pods, such as team: payments. Labels that the operator manages cannot be set."
                          x-kubernetes-validations:
                            - rule: "self.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                              message: every key must be a qualified name, such as team or example.com/team
                            - rule: "self.all(key, !key.startsWith('storecluster.io/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/managed-by']))"
                              message: "the label keys storecluster.io/*, app.kubernetes.io/name, app.kubernetes.io/instance and app.kubernetes.io/managed-by are reserved for the operator; use another key"
                          maxProperties: 64
                          nullable: true
                        annotations:
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 4096
                          description: "Additional annotations for the pods, such as example.com/owner: payments."
                          x-kubernetes-validations:
                            - rule: "self.all(key, key.matches('(?i)^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                              message: every key must be a qualified name, such as team or example.com/team
                            - rule: "self.all(key, !key.startsWith('storecluster.io/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/managed-by']))"
                              message: "the label keys storecluster.io/*, app.kubernetes.io/name, app.kubernetes.io/instance and app.kubernetes.io/managed-by are reserved for the operator; use another key"
                          maxProperties: 64
                          nullable: true
                      description: Labels and annotations of the pods.
                      nullable: true
                    spec:
                      type: object
                      properties:
                        activeDeadlineSeconds:
                          type: integer
                          format: int64
                        affinity:
                          type: object
                          properties:
                            nodeAffinity:
                              type: object
                              properties:
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      preference:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                                  nullable: true
                                            nullable: true
                                          matchFields:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                                  nullable: true
                                            nullable: true
                                        nullable: true
                                      weight:
                                        type: integer
                                        format: int32
                                    required:
                                      - weight
                                  nullable: true
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: object
                                  properties:
                                    nodeSelectorTerms:
                                      type: array
                                      items:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                                  nullable: true
                                            nullable: true
                                          matchFields:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                                  nullable: true
                                            nullable: true
                                      nullable: true
                                  nullable: true
                              nullable: true
                            podAffinity:
                              type: object
                              properties:
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      podAffinityTerm:
                                        type: object
                                        properties:
                                          labelSelector:
                                            type: object
                                            properties:
                                              matchExpressions:
                                                type: array
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      type: array
                                                      items:
                                                        type: string
                                                      nullable: true
                                                nullable: true
                                              matchLabels:
                                                type: object
                                                additionalProperties:
                                                  type: string
                                                nullable: true
                                            nullable: true
                                          matchLabelKeys:
                                            type: array
                                            items:
                                              type: string
                                            nullable: true
                                          mismatchLabelKeys:
                                            type: array
                                            items:
                                              type: string
                                            nullable: true
                                          namespaceSelector:
                                            type: object
                                            properties:
                                              matchExpressions:
                                                type: array
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      type: array
                                                      items:
                                                        type: string
                                                      nullable: true
                                                nullable: true
                                              matchLabels:
                                                type: object
                                                additionalProperties:
                                                  type: string
                                                nullable: true
                                            nullable: true
                                          namespaces:
                                            type: array
                                            items:
                                              type: string
                                            nullable: true
                                          topologyKey:
                                            type: string
                                        nullable: true
                                      weight:
                                        type: integer
                                        format: int32
                                    required:
                                      - weight
                                  nullable: true
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                                  nullable: true
                                            nullable: true
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                            nullable: true
                                        nullable: true
                                      matchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                      mismatchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                      namespaceSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                                  nullable: true
                                            nullable: true
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                            nullable: true
                                        nullable: true
                                      namespaces:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                      topologyKey:
                                        type: string
                                  nullable: true
                              nullable: true
                            podAntiAffinity:
                              type: object
                              properties:
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      podAffinityTerm:
                                        type: object
                                        properties:
                                          labelSelector:
                                            type: object
                                            properties:
                                              matchExpressions:
                                                type: array
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      type: array
                                                      items:
                                                        type: string
                                                      nullable: true
                                                nullable: true
                                              matchLabels:
                                                type: object
                                                additionalProperties:
                                                  type: string
                                                nullable: true
                                            nullable: true
                                          matchLabelKeys:
                                            type: array
                                            items:
                                              type: string
                                            nullable: true
                                          mismatchLabelKeys:
                                            type: array
                                            items:
                                              type: string
                                            nullable: true
                                          namespaceSelector:
                                            type: object
                                            properties:
                                              matchExpressions:
                                                type: array
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      type: array
                                                      items:
                                                        type: string
                                                      nullable: true
                                                nullable: true
                                              matchLabels:
                                                type: object
                                                additionalProperties:
                                                  type: string
                                                nullable: true
                                            nullable: true
                                          namespaces:
                                            type: array
                                            items:
                                              type: string
                                            nullable: true
                                          topologyKey:
                                            type: string
                                        nullable: true
                                      weight:
                                        type: integer
                                        format: int32
                                    required:
                                      - weight
                                  nullable: true
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                                  nullable: true
                                            nullable: true
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                            nullable: true
                                        nullable: true
                                      matchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                      mismatchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                      namespaceSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                                  nullable: true
                                            nullable: true
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                            nullable: true
                                        nullable: true
                                      namespaces:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                      topologyKey:
                                        type: string
                                  nullable: true
                              nullable: true
                          nullable: true
                        automountServiceAccountToken:
                          type: boolean
                        containers:
                          type: array
                          items:
                            type: object
                            properties:
                              args:
                                type: array
                                items:
                                  type: string
                                nullable: true
                              command:
                                type: array
                                items:
                                  type: string
                                nullable: true
                              env:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      maxLength: 512
                                    value:
                                      type: string
                                    valueFrom:
                                      type: object
                                      properties:
                                        configMapKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            name:
                                              type: string
                                            optional:
                                              type: boolean
                                          nullable: true
                                        fieldRef:
                                          type: object
                                          properties:
                                            apiVersion:
                                              type: string
                                            fieldPath:
                                              type: string
                                          nullable: true
                                        fileKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            optional:
                                              type: boolean
                                            path:
                                              type: string
                                            volumeName:
                                              type: string
                                          nullable: true
                                        resourceFieldRef:
                                          type: object
                                          properties:
                                            containerName:
                                              type: string
                                            divisor:
                                              x-kubernetes-preserve-unknown-fields: true
                                              pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                                            resource:
                                              type: string
                                          nullable: true
                                        secretKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            name:
                                              type: string
                                            optional:
                                              type: boolean
                                          nullable: true
                                      nullable: true
                                  required:
                                    - name
                                maxItems: 256
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                                nullable: true
                              envFrom:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMapRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                        optional:
                                          type: boolean
                                      nullable: true
                                    prefix:
                                      type: string
                                    secretRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                        optional:
                                          type: boolean
                                      nullable: true
                                nullable: true
                              image:
                                type: string
                              imagePullPolicy:
                                type: string
                              lifecycle:
                                type: object
                                properties:
                                  postStart:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                            nullable: true
                                        nullable: true
                                      httpGet:
                                        type: object
                                        properties:
                                          host:
                                            type: string
                                          httpHeaders:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                name:
                                                  type: string
                                                value:
                                                  type: string
                                            nullable: true
                                          path:
                                            type: string
                                          port:
                                            x-kubernetes-int-or-string: true
                                          protocol:
                                            type: string
                                          scheme:
                                            type: string
                                        nullable: true
                                      sleep:
                                        type: object
                                        properties:
                                          seconds:
                                            type: integer
                                            format: int64
                                        required:
                                          - seconds
                                      tcpSocket:
                                        type: object
                                        properties:
                                          host:
                                            type: string
                                          port:
                                            x-kubernetes-int-or-string: true
                                        nullable: true
                                    nullable: true
                                  preStop:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                            nullable: true
                                        nullable: true
                                      httpGet:
                                        type: object
                                        properties:
                                          host:
                                            type: string
                                          httpHeaders:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                name:
                                                  type: string
                                                value:
                                                  type: string
                                            nullable: true
                                          path:
                                            type: string
                                          port:
                                            x-kubernetes-int-or-string: true
                                          protocol:
                                            type: string
                                          scheme:
                                            type: string
                                        nullable: true
                                      sleep:
                                        type: object
                                        properties:
                                          seconds:
                                            type: integer
                                            format: int64
                                        required:
                                          - seconds
                                      tcpSocket:
                                        type: object
                                        properties:
                                          host:
                                            type: string
                                          port:
                                            x-kubernetes-int-or-string: true
                                        nullable: true
                                    nullable: true
                                  stopSignal:
                                    type: string
                                nullable: true
                              livenessProbe:
                                type: object
                                properties:
                                  exec:
                                    type: object
                                    properties:
                                      command:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                    nullable: true
                                  failureThreshold:
                                    type: integer
                                    format: int32
                                  grpc:
                                    type: object
                                    properties:
                                      mode:
                                        type: string
                                      port:
                                        type: integer
                                        format: int32
                                      service:
                                        type: string
                                    required:
                                      - port
                                  httpGet:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                        nullable: true
                                      path:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                      protocol:
                                        type: string
                                      scheme:
                                        type: string
                                    nullable: true
                                  initialDelaySeconds:
                                    type: integer
                                    format: int32
                                  periodSeconds:
                                    type: integer
                                    format: int32
                                  successThreshold:
                                    type: integer
                                    format: int32
                                  tcpSocket:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                    nullable: true
                                  terminationGracePeriodSeconds:
                                    type: integer
                                    format: int64
                                  timeoutSeconds:
                                    type: integer
                                    format: int32
                                nullable: true
                              name:
                                type: string
                                maxLength: 512
                              ports:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    containerPort:
                                      type: integer
                                      format: int32
                                    hostIP:
                                      type: string
                                    hostPort:
                                      type: integer
                                      format: int32
                                    name:
                                      type: string
                                    protocol:
                                      type: string
                                  required:
                                    - containerPort
                                maxItems: 64
                                nullable: true
                              readinessProbe:
                                type: object
                                properties:
                                  exec:
                                    type: object
                                    properties:
                                      command:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                    nullable: true
                                  failureThreshold:
                                    type: integer
                                    format: int32
                                  grpc:
                                    type: object
                                    properties:
                                      mode:
                                        type: string
                                      port:
                                        type: integer
                                        format: int32
                                      service:
                                        type: string
                                    required:
                                      - port
                                  httpGet:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                        nullable: true
                                      path:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                      protocol:
                                        type: string
                                      scheme:
                                        type: string
                                    nullable: true
                                  initialDelaySeconds:
                                    type: integer
                                    format: int32
                                  periodSeconds:
                                    type: integer
                                    format: int32
                                  successThreshold:
                                    type: integer
                                    format: int32
                                  tcpSocket:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                    nullable: true
                                  terminationGracePeriodSeconds:
                                    type: integer
                                    format: int64
                                  timeoutSeconds:
                                    type: integer
                                    format: int32
                                nullable: true
                              resizePolicy:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    resourceName:
                                      type: string
                                    restartPolicy:
                                      type: string
                                nullable: true
                              resources:
                                type: object
                                properties:
                                  claims:
                                    type: array
                                    items:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                        request:
                                          type: string
                                    nullable: true
                                  limits:
                                    type: object
                                    additionalProperties:
                                      x-kubernetes-preserve-unknown-fields: true
                                      pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                                    nullable: true
                                  requests:
                                    type: object
                                    additionalProperties:
                                      x-kubernetes-preserve-unknown-fields: true
                                      pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                                    nullable: true
                                nullable: true
                              restartPolicy:
                                type: string
                              restartPolicyRules:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    action:
                                      type: string
                                    exitCodes:
                                      type: object
                                      properties:
                                        operator:
                                          type: string
                                        values:
                                          type: array
                                          items:
                                            type: integer
                                            format: int32
                                          nullable: true
                                      nullable: true
                                nullable: true
                              securityContext:
                                type: object
                                properties:
                                  allowPrivilegeEscalation:
                                    type: boolean
                                  appArmorProfile:
                                    type: object
                                    properties:
                                      localhostProfile:
                                        type: string
                                      type:
                                        type: string
                                    nullable: true
                                  capabilities:
                                    type: object
                                    properties:
                                      add:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                      drop:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                    nullable: true
                                  privileged:
                                    type: boolean
                                  procMount:
                                    type: string
                                  readOnlyRootFilesystem:
                                    type: boolean
                                  runAsGroup:
                                    type: integer
                                    format: int64
                                  runAsNonRoot:
                                    type: boolean
                                  runAsUser:
                                    type: integer
                                    format: int64
                                  seLinuxOptions:
                                    type: object
                                    properties:
                                      level:
                                        type: string
                                      role:
                                        type: string
                                      type:
                                        type: string
                                      user:
                                        type: string
                                    nullable: true
                                  seccompProfile:
                                    type: object
                                    properties:
                                      localhostProfile:
                                        type: string
                                      type:
                                        type: string
                                    nullable: true
                                  windowsOptions:
                                    type: object
                                    properties:
                                      gmsaCredentialSpec:
                                        type: string
                                      gmsaCredentialSpecName:
                                        type: string
                                      hostProcess:
                                        type: boolean
                                      runAsUserName:
                                        type: string
                                    nullable: true
                                nullable: true
                              startupProbe:
                                type: object
                                properties:
                                  exec:
                                    type: object
                                    properties:
                                      command:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                    nullable: true
                                  failureThreshold:
                                    type: integer
                                    format: int32
                                  grpc:
                                    type: object
                                    properties:
                                      mode:
                                        type: string
                                      port:
                                        type: integer
                                        format: int32
                                      service:
                                        type: string
                                    required:
                                      - port
                                  httpGet:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                        nullable: true
                                      path:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                      protocol:
                                        type: string
                                      scheme:
                                        type: string
                                    nullable: true
                                  initialDelaySeconds:
                                    type: integer
                                    format: int32
                                  periodSeconds:
                                    type: integer
                                    format: int32
                                  successThreshold:
                                    type: integer
                                    format: int32
                                  tcpSocket:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                    nullable: true
                                  terminationGracePeriodSeconds:
                                    type: integer
                                    format: int64
                                  timeoutSeconds:
                                    type: integer
                                    format: int32
                                nullable: true
                              stdin:
                                type: boolean
                              stdinOnce:
                                type: boolean
                              terminationMessagePath:
                                type: string
                              terminationMessagePolicy:
                                type: string
                              tty:
                                type: boolean
                              volumeDevices:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    devicePath:
                                      type: string
                                    name:
                                      type: string
                                nullable: true
                              volumeMounts:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    bindMountOptions:
                                      type: array
                                      items:
                                        type: string
                                      nullable: true
                                    mountPath:
                                      type: string
                                      maxLength: 512
                                    mountPropagation:
                                      type: string
                                    name:
                                      type: string
                                    readOnly:
                                      type: boolean
                                    recursiveReadOnly:
                                      type: string
                                    subPath:
                                      type: string
                                    subPathExpr:
                                      type: string
                                  required:
                                    - mountPath
                                maxItems: 64
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - mountPath
                                nullable: true
                              workingDir:
                                type: string
                            x-kubernetes-validations:
                              - rule: "(!(self.name in ['store', 'backup-agent'] || self.name in ['restore'])) == has(self.image)"
                                message: an additional container must set 'image'; the 'store', 'backup-agent' and 'restore' containers must not set it, because they use spec.image
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore']) || !(has(self.command) || has(self.args))"
                                message: the operator sets the command and args of this container; pass flags to the store in spec.server.extraArgs
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore']) || !(has(self.restartPolicy) || has(self.terminationMessagePolicy))"
                                message: the operator manages the restartPolicy and terminationMessagePolicy of this container; remove them
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore']) || !has(self.ports) || self.ports.all(p, !(p.containerPort in [2379, 2380, 2381, 2385, 2386]) || !(has(p.name) || has(p.protocol) && p.protocol != 'TCP'))"
                                message: Services and probes refer to the operator's ports by name; remove 'name' and 'protocol' from these ports
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore']) || !has(self.volumeMounts) || self.volumeMounts.all(m, !['/app/', '/data/', '/etc/store/'].exists(path, (m.mountPath + '/').startsWith(path)))"
                                message: /app, /data and /etc/store contain the store's binaries, data and credentials; choose another mountPath
                              - rule: "self.name != 'store' || !has(self.env) || self.env.all(e, !e.name.startsWith('ETCD_') && !e.name.startsWith('STORE_'))"
                                message: "ETCD_* and STORE_* environment variables could conflict with the operator's flags; use spec.server.extraArgs"
                            required:
                              - name
                          maxItems: 32
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                          nullable: true
                        dnsConfig:
                          type: object
                          properties:
                            nameservers:
                              type: array
                              items:
                                type: string
                              nullable: true
                            options:
                              type: array
                              items:
                                type: object
                                properties:
                                  name:
                                    type: string
                                  value:
                                    type: string
                              nullable: true
                            searches:
                              type: array
                              items:
                                type: string
                              nullable: true
                          nullable: true
                        dnsPolicy:
                          type: string
                        enableServiceLinks:
                          type: boolean
                        evictionResponders:
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                              priority:
                                type: integer
                                format: int32
                            required:
                              - priority
                          nullable: true
                        hostAliases:
                          type: array
                          items:
                            type: object
                            properties:
                              hostnames:
                                type: array
                                items:
                                  type: string
                                nullable: true
                              ip:
                                type: string
                          nullable: true
                        hostIPC:
                          type: boolean
                        hostNetwork:
                          type: boolean
                        hostPID:
                          type: boolean
                        hostUsers:
                          type: boolean
                        hostname:
                          type: string
                        hostnameOverride:
                          type: string
                        imagePullSecrets:
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                          nullable: true
                        initContainers:
                          type: array
                          items:
                            type: object
                            properties:
                              args:
                                type: array
                                items:
                                  type: string
                                nullable: true
                              command:
                                type: array
                                items:
                                  type: string
                                nullable: true
                              env:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      maxLength: 512
                                    value:
                                      type: string
                                    valueFrom:
                                      type: object
                                      properties:
                                        configMapKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            name:
                                              type: string
                                            optional:
                                              type: boolean
                                          nullable: true
                                        fieldRef:
                                          type: object
                                          properties:
                                            apiVersion:
                                              type: string
                                            fieldPath:
                                              type: string
                                          nullable: true
                                        fileKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            optional:
                                              type: boolean
                                            path:
                                              type: string
                                            volumeName:
                                              type: string
                                          nullable: true
                                        resourceFieldRef:
                                          type: object
                                          properties:
                                            containerName:
                                              type: string
                                            divisor:
                                              x-kubernetes-preserve-unknown-fields: true
                                              pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                                            resource:
                                              type: string
                                          nullable: true
                                        secretKeyRef:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            name:
                                              type: string
                                            optional:
                                              type: boolean
                                          nullable: true
                                      nullable: true
                                  required:
                                    - name
                                maxItems: 256
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                                nullable: true
                              envFrom:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    configMapRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                        optional:
                                          type: boolean
                                      nullable: true
                                    prefix:
                                      type: string
                                    secretRef:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                        optional:
                                          type: boolean
                                      nullable: true
                                nullable: true
                              image:
                                type: string
                              imagePullPolicy:
                                type: string
                              lifecycle:
                                type: object
                                properties:
                                  postStart:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                            nullable: true
                                        nullable: true
                                      httpGet:
                                        type: object
                                        properties:
                                          host:
                                            type: string
                                          httpHeaders:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                name:
                                                  type: string
                                                value:
                                                  type: string
                                            nullable: true
                                          path:
                                            type: string
                                          port:
                                            x-kubernetes-int-or-string: true
                                          protocol:
                                            type: string
                                          scheme:
                                            type: string
                                        nullable: true
                                      sleep:
                                        type: object
                                        properties:
                                          seconds:
                                            type: integer
                                            format: int64
                                        required:
                                          - seconds
                                      tcpSocket:
                                        type: object
                                        properties:
                                          host:
                                            type: string
                                          port:
                                            x-kubernetes-int-or-string: true
                                        nullable: true
                                    nullable: true
                                  preStop:
                                    type: object
                                    properties:
                                      exec:
                                        type: object
                                        properties:
                                          command:
                                            type: array
                                            items:
                                              type: string
                                            nullable: true
                                        nullable: true
                                      httpGet:
                                        type: object
                                        properties:
                                          host:
                                            type: string
                                          httpHeaders:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                name:
                                                  type: string
                                                value:
                                                  type: string
                                            nullable: true
                                          path:
                                            type: string
                                          port:
                                            x-kubernetes-int-or-string: true
                                          protocol:
                                            type: string
                                          scheme:
                                            type: string
                                        nullable: true
                                      sleep:
                                        type: object
                                        properties:
                                          seconds:
                                            type: integer
                                            format: int64
                                        required:
                                          - seconds
                                      tcpSocket:
                                        type: object
                                        properties:
                                          host:
                                            type: string
                                          port:
                                            x-kubernetes-int-or-string: true
                                        nullable: true
                                    nullable: true
                                  stopSignal:
                                    type: string
                                nullable: true
                              livenessProbe:
                                type: object
                                properties:
                                  exec:
                                    type: object
                                    properties:
                                      command:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                    nullable: true
                                  failureThreshold:
                                    type: integer
                                    format: int32
                                  grpc:
                                    type: object
                                    properties:
                                      mode:
                                        type: string
                                      port:
                                        type: integer
                                        format: int32
                                      service:
                                        type: string
                                    required:
                                      - port
                                  httpGet:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                        nullable: true
                                      path:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                      protocol:
                                        type: string
                                      scheme:
                                        type: string
                                    nullable: true
                                  initialDelaySeconds:
                                    type: integer
                                    format: int32
                                  periodSeconds:
                                    type: integer
                                    format: int32
                                  successThreshold:
                                    type: integer
                                    format: int32
                                  tcpSocket:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                    nullable: true
                                  terminationGracePeriodSeconds:
                                    type: integer
                                    format: int64
                                  timeoutSeconds:
                                    type: integer
                                    format: int32
                                nullable: true
                              name:
                                type: string
                                maxLength: 512
                              ports:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    containerPort:
                                      type: integer
                                      format: int32
                                    hostIP:
                                      type: string
                                    hostPort:
                                      type: integer
                                      format: int32
                                    name:
                                      type: string
                                    protocol:
                                      type: string
                                  required:
                                    - containerPort
                                maxItems: 64
                                nullable: true
                              readinessProbe:
                                type: object
                                properties:
                                  exec:
                                    type: object
                                    properties:
                                      command:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                    nullable: true
                                  failureThreshold:
                                    type: integer
                                    format: int32
                                  grpc:
                                    type: object
                                    properties:
                                      mode:
                                        type: string
                                      port:
                                        type: integer
                                        format: int32
                                      service:
                                        type: string
                                    required:
                                      - port
                                  httpGet:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                        nullable: true
                                      path:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                      protocol:
                                        type: string
                                      scheme:
                                        type: string
                                    nullable: true
                                  initialDelaySeconds:
                                    type: integer
                                    format: int32
                                  periodSeconds:
                                    type: integer
                                    format: int32
                                  successThreshold:
                                    type: integer
                                    format: int32
                                  tcpSocket:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                    nullable: true
                                  terminationGracePeriodSeconds:
                                    type: integer
                                    format: int64
                                  timeoutSeconds:
                                    type: integer
                                    format: int32
                                nullable: true
                              resizePolicy:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    resourceName:
                                      type: string
                                    restartPolicy:
                                      type: string
                                nullable: true
                              resources:
                                type: object
                                properties:
                                  claims:
                                    type: array
                                    items:
                                      type: object
                                      properties:
                                        name:
                                          type: string
                                        request:
                                          type: string
                                    nullable: true
                                  limits:
                                    type: object
                                    additionalProperties:
                                      x-kubernetes-preserve-unknown-fields: true
                                      pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                                    nullable: true
                                  requests:
                                    type: object
                                    additionalProperties:
                                      x-kubernetes-preserve-unknown-fields: true
                                      pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                                    nullable: true
                                nullable: true
                              restartPolicy:
                                type: string
                              restartPolicyRules:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    action:
                                      type: string
                                    exitCodes:
                                      type: object
                                      properties:
                                        operator:
                                          type: string
                                        values:
                                          type: array
                                          items:
                                            type: integer
                                            format: int32
                                          nullable: true
                                      nullable: true
                                nullable: true
                              securityContext:
                                type: object
                                properties:
                                  allowPrivilegeEscalation:
                                    type: boolean
                                  appArmorProfile:
                                    type: object
                                    properties:
                                      localhostProfile:
                                        type: string
                                      type:
                                        type: string
                                    nullable: true
                                  capabilities:
                                    type: object
                                    properties:
                                      add:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                      drop:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                    nullable: true
                                  privileged:
                                    type: boolean
                                  procMount:
                                    type: string
                                  readOnlyRootFilesystem:
                                    type: boolean
                                  runAsGroup:
                                    type: integer
                                    format: int64
                                  runAsNonRoot:
                                    type: boolean
                                  runAsUser:
                                    type: integer
                                    format: int64
                                  seLinuxOptions:
                                    type: object
                                    properties:
                                      level:
                                        type: string
                                      role:
                                        type: string
                                      type:
                                        type: string
                                      user:
                                        type: string
                                    nullable: true
                                  seccompProfile:
                                    type: object
                                    properties:
                                      localhostProfile:
                                        type: string
                                      type:
                                        type: string
                                    nullable: true
                                  windowsOptions:
                                    type: object
                                    properties:
                                      gmsaCredentialSpec:
                                        type: string
                                      gmsaCredentialSpecName:
                                        type: string
                                      hostProcess:
                                        type: boolean
                                      runAsUserName:
                                        type: string
                                    nullable: true
                                nullable: true
                              startupProbe:
                                type: object
                                properties:
                                  exec:
                                    type: object
                                    properties:
                                      command:
                                        type: array
                                        items:
                                          type: string
                                        nullable: true
                                    nullable: true
                                  failureThreshold:
                                    type: integer
                                    format: int32
                                  grpc:
                                    type: object
                                    properties:
                                      mode:
                                        type: string
                                      port:
                                        type: integer
                                        format: int32
                                      service:
                                        type: string
                                    required:
                                      - port
                                  httpGet:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                        nullable: true
                                      path:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                      protocol:
                                        type: string
                                      scheme:
                                        type: string
                                    nullable: true
                                  initialDelaySeconds:
                                    type: integer
                                    format: int32
                                  periodSeconds:
                                    type: integer
                                    format: int32
                                  successThreshold:
                                    type: integer
                                    format: int32
                                  tcpSocket:
                                    type: object
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        x-kubernetes-int-or-string: true
                                    nullable: true
                                  terminationGracePeriodSeconds:
                                    type: integer
                                    format: int64
                                  timeoutSeconds:
                                    type: integer
                                    format: int32
                                nullable: true
                              stdin:
                                type: boolean
                              stdinOnce:
                                type: boolean
                              terminationMessagePath:
                                type: string
                              terminationMessagePolicy:
                                type: string
                              tty:
                                type: boolean
                              volumeDevices:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    devicePath:
                                      type: string
                                    name:
                                      type: string
                                nullable: true
                              volumeMounts:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    bindMountOptions:
                                      type: array
                                      items:
                                        type: string
                                      nullable: true
                                    mountPath:
                                      type: string
                                      maxLength: 512
                                    mountPropagation:
                                      type: string
                                    name:
                                      type: string
                                    readOnly:
                                      type: boolean
                                    recursiveReadOnly:
                                      type: string
                                    subPath:
                                      type: string
                                    subPathExpr:
                                      type: string
                                  required:
                                    - mountPath
                                maxItems: 64
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - mountPath
                                nullable: true
                              workingDir:
                                type: string
                            x-kubernetes-validations:
                              - rule: "(!(self.name in ['store', 'backup-agent'] || self.name in ['restore'])) == has(self.image)"
                                message: an additional container must set 'image'; the 'store', 'backup-agent' and 'restore' containers must not set it, because they use spec.image
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore']) || !(has(self.command) || has(self.args))"
                                message: the operator sets the command and args of this container; pass flags to the store in spec.server.extraArgs
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore']) || !(has(self.restartPolicy) || has(self.terminationMessagePolicy))"
                                message: the operator manages the restartPolicy and terminationMessagePolicy of this container; remove them
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore']) || !has(self.ports) || self.ports.all(p, !(p.containerPort in [2379, 2380, 2381, 2385, 2386]) || !(has(p.name) || has(p.protocol) && p.protocol != 'TCP'))"
                                message: Services and probes refer to the operator's ports by name; remove 'name' and 'protocol' from these ports
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore']) || !has(self.volumeMounts) || self.volumeMounts.all(m, !['/app/', '/data/', '/etc/store/'].exists(path, (m.mountPath + '/').startsWith(path)))"
                                message: /app, /data and /etc/store contain the store's binaries, data and credentials; choose another mountPath
                              - rule: "self.name != 'store' || !has(self.env) || self.env.all(e, !e.name.startsWith('ETCD_') && !e.name.startsWith('STORE_'))"
                                message: "ETCD_* and STORE_* environment variables could conflict with the operator's flags; use spec.server.extraArgs"
                            required:
                              - name
                          maxItems: 32
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                          nullable: true
                        nodeName:
                          type: string
                        nodeSelector:
                          type: object
                          additionalProperties:
                            type: string
                          nullable: true
                        os:
                          type: object
                          properties:
                            name:
                              type: string
                          nullable: true
                        overhead:
                          type: object
                          additionalProperties:
                            x-kubernetes-preserve-unknown-fields: true
                            pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                          nullable: true
                        preemptionPolicy:
                          type: string
                        priority:
                          type: integer
                          format: int32
                        priorityClassName:
                          type: string
                        readinessGates:
                          type: array
                          items:
                            type: object
                            properties:
                              conditionType:
                                type: string
                          nullable: true
                        resourceClaims:
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                              resourceClaimName:
                                type: string
                              resourceClaimTemplateName:
                                type: string
                          nullable: true
                        resources:
                          type: object
                          properties:
                            claims:
                              type: array
                              items:
                                type: object
                                properties:
                                  name:
                                    type: string
                                  request:
                                    type: string
                              nullable: true
                            limits:
                              type: object
                              additionalProperties:
                                x-kubernetes-preserve-unknown-fields: true
                                pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                              nullable: true
                            requests:
                              type: object
                              additionalProperties:
                                x-kubernetes-preserve-unknown-fields: true
                                pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                              nullable: true
                          nullable: true
                        restartPolicy:
                          type: string
                        runtimeClassName:
                          type: string
                        schedulerName:
                          type: string
                        schedulingGates:
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                          nullable: true
                        schedulingGroup:
                          type: object
                          properties:
                            podGroupName:
                              type: string
                          nullable: true
                        securityContext:
                          type: object
                          properties:
                            appArmorProfile:
                              type: object
                              properties:
                                localhostProfile:
                                  type: string
                                type:
                                  type: string
                              nullable: true
                            fsGroup:
                              type: integer
                              format: int64
                            fsGroupChangePolicy:
                              type: string
                            runAsGroup:
                              type: integer
                              format: int64
                            runAsNonRoot:
                              type: boolean
                            runAsUser:
                              type: integer
                              format: int64
                            seLinuxChangePolicy:
                              type: string
                            seLinuxOptions:
                              type: object
                              properties:
                                level:
                                  type: string
                                role:
                                  type: string
                                type:
                                  type: string
                                user:
                                  type: string
                              nullable: true
                            seccompProfile:
                              type: object
                              properties:
                                localhostProfile:
                                  type: string
                                type:
                                  type: string
                              nullable: true
                            supplementalGroups:
                              type: array
                              items:
                                type: integer
                                format: int64
                              nullable: true
                            supplementalGroupsPolicy:
                              type: string
                            sysctls:
                              type: array
                              items:
                                type: object
                                properties:
                                  name:
                                    type: string
                                  value:
                                    type: string
                              nullable: true
                            windowsOptions:
                              type: object
                              properties:
                                gmsaCredentialSpec:
                                  type: string
                                gmsaCredentialSpecName:
                                  type: string
                                hostProcess:
                                  type: boolean
                                runAsUserName:
                                  type: string
                              nullable: true
                          nullable: true
                        serviceAccount:
                          type: string
                        serviceAccountName:
                          type: string
                        setHostnameAsFQDN:
                          type: boolean
                        shareProcessNamespace:
                          type: boolean
                        subdomain:
                          type: string
                        terminationGracePeriodSeconds:
                          type: integer
                          format: int64
                        tolerations:
                          type: array
                          items:
                            type: object
                            properties:
                              effect:
                                type: string
                              key:
                                type: string
                              operator:
                                type: string
                              tolerationSeconds:
                                type: integer
                                format: int64
                              value:
                                type: string
                          nullable: true
                        topologySpreadConstraints:
                          type: array
                          items:
                            type: object
                            properties:
                              labelSelector:
                                type: object
                                properties:
                                  matchExpressions:
                                    type: array
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          type: array
                                          items:
                                            type: string
                                          nullable: true
                                    nullable: true
                                  matchLabels:
                                    type: object
                                    additionalProperties:
                                      type: string
                                    nullable: true
                                nullable: true
                              matchLabelKeys:
                                type: array
                                items:
                                  type: string
                                nullable: true
                              maxSkew:
                                type: integer
                                format: int32
                              minDomains:
                                type: integer
                                format: int32
                              nodeAffinityPolicy:
                                type: string
                              nodeTaintsPolicy:
                                type: string
                              topologyKey:
                                type: string
                              whenUnsatisfiable:
                                type: string
                            required:
                              - maxSkew
                          nullable: true
                        volumes:
                          type: array
                          items:
                            type: object
                            properties:
                              awsElasticBlockStore:
                                type: object
                                properties:
                                  fsType:
                                    type: string
                                  partition:
                                    type: integer
                                    format: int32
                                  readOnly:
                                    type: boolean
                                  volumeID:
                                    type: string
                                nullable: true
                              azureDisk:
                                type: object
                                properties:
                                  cachingMode:
                                    type: string
                                  diskName:
                                    type: string
                                  diskURI:
                                    type: string
                                  fsType:
                                    type: string
                                  kind:
                                    type: string
                                  readOnly:
                                    type: boolean
                                nullable: true
                              azureFile:
                                type: object
                                properties:
                                  readOnly:
                                    type: boolean
                                  secretName:
                                    type: string
                                  shareName:
                                    type: string
                                nullable: true
                              cephfs:
                                type: object
                                properties:
                                  monitors:
                                    type: array
                                    items:
                                      type: string
                                    nullable: true
                                  path:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  secretFile:
                                    type: string
                                  secretRef:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                    nullable: true
                                  user:
                                    type: string
                                nullable: true
                              cinder:
                                type: object
                                properties:
                                  fsType:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                    nullable: true
                                  volumeID:
                                    type: string
                                nullable: true
                              configMap:
                                type: object
                                properties:
                                  defaultMode:
                                    type: integer
                                    format: int32
                                  defaultUser:
                                    type: integer
                                    format: int64
                                  items:
                                    type: array
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                        mode:
                                          type: integer
                                          format: int32
                                        path:
                                          type: string
                                        user:
                                          type: integer
                                          format: int64
                                    nullable: true
                                  name:
                                    type: string
                                  optional:
                                    type: boolean
                                nullable: true
                              csi:
                                type: object
                                properties:
                                  driver:
                                    type: string
                                  fsType:
                                    type: string
                                  nodePublishSecretRef:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                    nullable: true
                                  readOnly:
                                    type: boolean
                                  volumeAttributes:
                                    type: object
                                    additionalProperties:
                                      type: string
                                    nullable: true
                                nullable: true
                              downwardAPI:
                                type: object
                                properties:
                                  defaultMode:
                                    type: integer
                                    format: int32
                                  defaultUser:
                                    type: integer
                                    format: int64
                                  items:
                                    type: array
                                    items:
                                      type: object
                                      properties:
                                        fieldRef:
                                          type: object
                                          properties:
                                            apiVersion:
                                              type: string
                                            fieldPath:
                                              type: string
                                          nullable: true
                                        mode:
                                          type: integer
                                          format: int32
                                        path:
                                          type: string
                                        resourceFieldRef:
                                          type: object
                                          properties:
                                            containerName:
                                              type: string
                                            divisor:
                                              x-kubernetes-preserve-unknown-fields: true
                                              pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                                            resource:
                                              type: string
                                          nullable: true
                                        user:
                                          type: integer
                                          format: int64
                                    nullable: true
                                nullable: true
                              emptyDir:
                                type: object
                                properties:
                                  medium:
                                    type: string
                                  mode:
                                    type: integer
                                    format: int32
                                  sizeLimit:
                                    x-kubernetes-preserve-unknown-fields: true
                                    pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                                nullable: true
                              ephemeral:
                                type: object
                                properties:
                                  volumeClaimTemplate:
                                    type: object
                                    properties:
                                      metadata:
                                        type: object
                                        properties:
                                          annotations:
                                            type: object
                                            additionalProperties:
                                              type: string
                                            nullable: true
                                          labels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                            nullable: true
                                        nullable: true
                                      spec:
                                        type: object
                                        properties:
                                          accessModes:
                                            type: array
                                            items:
                                              type: string
                                            nullable: true
                                          dataSource:
                                            type: object
                                            properties:
                                              apiGroup:
                                                type: string
                                              kind:
                                                type: string
                                              name:
                                                type: string
                                            nullable: true
                                          dataSourceRef:
                                            type: object
                                            properties:
                                              apiGroup:
                                                type: string
                                              kind:
                                                type: string
                                              name:
                                                type: string
                                              namespace:
                                                type: string
                                            nullable: true
                                          resources:
                                            type: object
                                            properties:
                                              limits:
                                                type: object
                                                additionalProperties:
                                                  x-kubernetes-preserve-unknown-fields: true
                                                  pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                                                nullable: true
                                              requests:
                                                type: object
                                                additionalProperties:
                                                  x-kubernetes-preserve-unknown-fields: true
                                                  pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                                                nullable: true
                                            nullable: true
                                          selector:
                                            type: object
                                            properties:
                                              matchExpressions:
                                                type: array
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      type: array
                                                      items:
                                                        type: string
                                                      nullable: true
                                                nullable: true
                                              matchLabels:
                                                type: object
                                                additionalProperties:
                                                  type: string
                                                nullable: true
                                            nullable: true
                                          storageClassName:
                                            type: string
                                          volumeAttributesClassName:
                                            type: string
                                          volumeMode:
                                            type: string
                                          volumeName:
                                            type: string
                                        nullable: true
                                    nullable: true
                                nullable: true
                              fc:
                                type: object
                                properties:
                                  fsType:
                                    type: string
                                  lun:
                                    type: integer
                                    format: int32
                                  readOnly:
                                    type: boolean
                                  targetWWNs:
                                    type: array
                                    items:
                                      type: string
                                    nullable: true
                                  wwids:
                                    type: array
                                    items:
                                      type: string
                                    nullable: true
                                nullable: true
                              flexVolume:
                                type: object
                                properties:
                                  driver:
                                    type: string
                                  fsType:
                                    type: string
                                  options:
                                    type: object
                                    additionalProperties:
                                      type: string
                                    nullable: true
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                    nullable: true
                                nullable: true
                              flocker:
                                type: object
                                properties:
                                  datasetName:
                                    type: string
                                  datasetUUID:
                                    type: string
                                nullable: true
                              gcePersistentDisk:
                                type: object
                                properties:
                                  fsType:
                                    type: string
                                  partition:
                                    type: integer
                                    format: int32
                                  pdName:
                                    type: string
                                  readOnly:
                                    type: boolean
                                nullable: true
                              gitRepo:
                                type: object
                                properties:
                                  directory:
                                    type: string
                                  repository:
                                    type: string
                                  revision:
                                    type: string
                                nullable: true
                              glusterfs:
                                type: object
                                properties:
                                  endpoints:
                                    type: string
                                  path:
                                    type: string
                                  readOnly:
                                    type: boolean
                                nullable: true
                              hostPath:
                                type: object
                                properties:
                                  path:
                                    type: string
                                  type:
                                    type: string
                                nullable: true
                              image:
                                type: object
                                properties:
                                  pullPolicy:
                                    type: string
                                  reference:
                                    type: string
                                nullable: true
                              iscsi:
                                type: object
                                properties:
                                  chapAuthDiscovery:
                                    type: boolean
                                  chapAuthSession:
                                    type: boolean
                                  fsType:
                                    type: string
                                  initiatorName:
                                    type: string
                                  iqn:
                                    type: string
                                  iscsiInterface:
                                    type: string
                                  lun:
                                    type: integer
                                    format: int32
                                  portals:
                                    type: array
                                    items:
                                      type: string
                                    nullable: true
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                    nullable: true
                                  targetPortal:
                                    type: string
                                required:
                                  - lun
                              name:
                                type: string
                                maxLength: 512
                              nfs:
                                type: object
                                properties:
                                  path:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  server:
                                    type: string
                                nullable: true
                              persistentVolumeClaim:
                                type: object
                                properties:
                                  claimName:
                                    type: string
                                  readOnly:
                                    type: boolean
                                nullable: true
                              photonPersistentDisk:
                                type: object
                                properties:
                                  fsType:
                                    type: string
                                  pdID:
                                    type: string
                                nullable: true
                              portworxVolume:
                                type: object
                                properties:
                                  fsType:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  volumeID:
                                    type: string
                                nullable: true
                              projected:
                                type: object
                                properties:
                                  defaultMode:
                                    type: integer
                                    format: int32
                                  defaultUser:
                                    type: integer
                                    format: int64
                                  sources:
                                    type: array
                                    items:
                                      type: object
                                      properties:
                                        clusterTrustBundle:
                                          type: object
                                          properties:
                                            labelSelector:
                                              type: object
                                              properties:
                                                matchExpressions:
                                                  type: array
                                                  items:
                                                    type: object
                                                    properties:
                                                      key:
                                                        type: string
                                                      operator:
                                                        type: string
                                                      values:
                                                        type: array
                                                        items:
                                                          type: string
                                                        nullable: true
                                                  nullable: true
                                                matchLabels:
                                                  type: object
                                                  additionalProperties:
                                                    type: string
                                                  nullable: true
                                              nullable: true
                                            name:
                                              type: string
                                            optional:
                                              type: boolean
                                            path:
                                              type: string
                                            signerName:
                                              type: string
                                            user:
                                              type: integer
                                              format: int64
                                          nullable: true
                                        configMap:
                                          type: object
                                          properties:
                                            items:
                                              type: array
                                              items:
                                                type: object
                                                properties:
                                                  key:
                                                    type: string
                                                  mode:
                                                    type: integer
                                                    format: int32
                                                  path:
                                                    type: string
                                                  user:
                                                    type: integer
                                                    format: int64
                                              nullable: true
                                            name:
                                              type: string
                                            optional:
                                              type: boolean
                                          nullable: true
                                        downwardAPI:
                                          type: object
                                          properties:
                                            items:
                                              type: array
                                              items:
                                                type: object
                                                properties:
                                                  fieldRef:
                                                    type: object
                                                    properties:
                                                      apiVersion:
                                                        type: string
                                                      fieldPath:
                                                        type: string
                                                    nullable: true
                                                  mode:
                                                    type: integer
                                                    format: int32
                                                  path:
                                                    type: string
                                                  resourceFieldRef:
                                                    type: object
                                                    properties:
                                                      containerName:
                                                        type: string
                                                      divisor:
                                                        x-kubernetes-preserve-unknown-fields: true
                                                        pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                                                      resource:
                                                        type: string
                                                    nullable: true
                                                  user:
                                                    type: integer
                                                    format: int64
                                              nullable: true
                                          nullable: true
                                        podCertificate:
                                          type: object
                                          properties:
                                            certificateChainPath:
                                              type: string
                                            credentialBundlePath:
                                              type: string
                                            keyPath:
                                              type: string
                                            keyType:
                                              type: string
                                            maxExpirationSeconds:
                                              type: integer
                                              format: int32
                                            signerName:
                                              type: string
                                            user:
                                              type: integer
                                              format: int64
                                            userAnnotations:
                                              type: object
                                              additionalProperties:
                                                type: string
                                              nullable: true
                                          nullable: true
                                        secret:
                                          type: object
                                          properties:
                                            items:
                                              type: array
                                              items:
                                                type: object
                                                properties:
                                                  key:
                                                    type: string
                                                  mode:
                                                    type: integer
                                                    format: int32
                                                  path:
                                                    type: string
                                                  user:
                                                    type: integer
                                                    format: int64
                                              nullable: true
                                            name:
                                              type: string
                                            optional:
                                              type: boolean
                                          nullable: true
                                        serviceAccountToken:
                                          type: object
                                          properties:
                                            audience:
                                              type: string
                                            expirationSeconds:
                                              type: integer
                                              format: int64
                                            path:
                                              type: string
                                            user:
                                              type: integer
                                              format: int64
                                          nullable: true
                                    nullable: true
                                nullable: true
                              quobyte:
                                type: object
                                properties:
                                  group:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  registry:
                                    type: string
                                  tenant:
                                    type: string
                                  user:
                                    type: string
                                  volume:
                                    type: string
                                nullable: true
                              rbd:
                                type: object
                                properties:
                                  fsType:
                                    type: string
                                  image:
                                    type: string
                                  keyring:
                                    type: string
                                  monitors:
                                    type: array
                                    items:
                                      type: string
                                    nullable: true
                                  pool:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                    nullable: true
                                  user:
                                    type: string
                                nullable: true
                              scaleIO:
                                type: object
                                properties:
                                  fsType:
                                    type: string
                                  gateway:
                                    type: string
                                  protectionDomain:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                    nullable: true
                                  sslEnabled:
                                    type: boolean
                                  storageMode:
                                    type: string
                                  storagePool:
                                    type: string
                                  system:
                                    type: string
                                  volumeName:
                                    type: string
                                nullable: true
                              secret:
                                type: object
                                properties:
                                  defaultMode:
                                    type: integer
                                    format: int32
                                  defaultUser:
                                    type: integer
                                    format: int64
                                  items:
                                    type: array
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                        mode:
                                          type: integer
                                          format: int32
                                        path:
                                          type: string
                                        user:
                                          type: integer
                                          format: int64
                                    nullable: true
                                  optional:
                                    type: boolean
                                  secretName:
                                    type: string
                                nullable: true
                              storageos:
                                type: object
                                properties:
                                  fsType:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                    nullable: true
                                  volumeName:
                                    type: string
                                  volumeNamespace:
                                    type: string
                                nullable: true
                              vsphereVolume:
                                type: object
                                properties:
                                  fsType:
                                    type: string
                                  storagePolicyID:
                                    type: string
                                  storagePolicyName:
                                    type: string
                                  volumePath:
                                    type: string
                                nullable: true
                            x-kubernetes-validations:
                              - rule: "!self.name.matches('^(data|etcd-credentials|tls-(client|peer)|(backup|backup-second|restore)-(login|credentials|ca|authorization|volume|key))$')"
                                message: this volume name is reserved for the store's data or credentials; choose another name
                            required:
                              - name
                          maxItems: 128
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                          nullable: true
                      x-kubernetes-validations:
                        - rule: "!has(self.hostname) && !has(self.subdomain)"
                          message: hostname and subdomain are set by the StatefulSet, and members use them to find each other; remove them
                        - rule: "!has(self.activeDeadlineSeconds) && (!has(self.restartPolicy) || self.restartPolicy == 'Always')"
                          message: members must run indefinitely; remove activeDeadlineSeconds and restartPolicy
                        - rule: "!has(self.containers) || self.containers.all(c, !(c.name in ['restore']))"
                          message: "'restore' is an init container that the operator manages; move the entry to initContainers or rename it"
                        - rule: "!has(self.initContainers) || self.initContainers.all(c, !(c.name in ['store', 'backup-agent']))"
                          message: "'store' and 'backup-agent' are containers that the operator manages; move the entry to the 'containers' list or rename it"
                      description: "A Kubernetes PodSpec, such as nodeSelector: {disk: ssd}; see 'kubectl explain pod.spec'. It is merged into the operator's pod spec like a strategic merge patch. The operator manages the 'store' and 'backup-agent' containers and the 'restore' init container. An entry with one of these names modifies that container, except for its image, command and args. Other entries are added."
                      nullable: true
                  description: A pod template, as in a StatefulSet, that is merged into the member pods.
                  nullable: true
              x-kubernetes-validations:
                - rule: "!has(self.version) || !has(self.image) || !self.image.matches(':[^/]+$') || (self.image + '@').contains(':' + self.version + '@')"
                  message: spec.version has no effect if spec.image has its own tag or digest; remove one of them
                - rule: "self.tls.client.mode == 'Mutual' || has(self.auth) || !has(self.services) || (has(self.services.allowUnauthenticated) && self.services.allowUnauthenticated) || !(has(self.services.members) || (has(self.services.client) && has(self.services.client.type) && self.services.client.type != 'ClusterIP'))"
                  message: "a NodePort or LoadBalancer Service would expose all data without authentication: set tls.client.mode to Mutual, add spec.auth, or set services.allowUnauthenticated to true"
                - rule: "!has(self.server) || !has(self.server.quota) || 2.0 * quantity(string(self.server.quota)).asApproximateFloat() <= quantity(has(self.storage) && has(self.storage.size) ? string(self.storage.size) : '8Gi').asApproximateFloat()"
                  message: server.quota must not exceed half of storage.size (default 8Gi), because a member needs room for a second copy to catch up; lower the quota or raise the size
                - rule: "!has(self.shadow) || !(has(self.tenants) || (has(self.replication) && has(self.replication.sites)))"
                  message: a shadow cannot have tenants or replication.sites; add them after the switchover, when you remove spec.shadow
                - rule: "!has(self.shadow) || !has(self.bootstrap) || !(has(self.bootstrap.restore) || (has(self.bootstrap.existingBackups) && self.bootstrap.existingBackups == 'Restore'))"
                  message: a shadow gets its data from etcd; remove spec.shadow, or the source in spec.bootstrap
              description: The desired state of the cluster. The operator never modifies it.
              default:
                replicas: 3
                tls:
                  client:
                    mode: Mutual
                  peer: {}
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the spec that this status describes.
                phase:
                  type: string
                  description: "A summary for display: Pending, Bootstrapping, Restoring, Running, Scaling, Updating, Degraded, Unavailable, Stalled, Full, RolledBack, Suspending, Suspended, Resuming, Paused, Standby, Shadow, Fenced, Invalid or Deleting. Automation should read conditions."
                operator:
                  type: string
                  description: The operator installation that manages this cluster, identified by the namespace and name of its Lease, such as store-system/store-operator. If there are several installations, each namespace is managed by only one of them.
                successor:
                  type: string
                  description: The Lease of another operator installation that wants to take over but cannot read the Lease in status.operator. A running operator clears this field immediately. If the field is not cleared within two minutes, the other installation takes over.
                incarnation:
                  type: integer
                  format: int32
                  description: The incarnation number of the cluster. It is 1 if absent, and increases by one with each StoreRestore.
                clusterID:
                  type: string
                  description: The store's cluster ID in hexadecimal, recorded at bootstrap. Members that report a different ID are rejected.
                bootstrapTime:
                  type: string
                  format: date-time
                  description: Time at which the first member bootstrapped the cluster. After that, no member is allowed to bootstrap a new cluster.
                replicas:
                  type: integer
                  format: int32
                  description: Number of existing members, for the scale subresource.
                selector:
                  type: string
                  description: Label selector of the members' pods, for the scale subresource.
                readyReplicas:
                  type: integer
                  format: int32
                  description: Number of voting members that are ready.
                voters:
                  type: integer
                  format: int32
                  description: Number of voting members in the most recently read member list.
                term:
                  type: integer
                  format: int64
                  description: The current Raft term, which increases with each election.
                leader:
                  type: string
                  description: Name of the current leader. Absent if no leader is known.
                endpoints:
                  type: array
                  items:
                    type: string
                  description: "The client endpoints, set once the cluster has bootstrapped. They include the in-cluster Service, such as https://orders.shop.svc:2379, and the load balancer address if there is one."
                  x-kubernetes-list-type: set
                clientSecretName:
                  type: string
                  description: The Secret that applications mount to connect, with tls.crt, tls.key and ca.crt. Absent if clients use plaintext or if the operator does not issue their certificates.
                version:
                  type: string
                  description: The lowest StoreCluster version among the members.
                featureLevel:
                  type: integer
                  format: int32
                  description: The feature level, which selects the formats of the data. Only images that support it can run the cluster.
                availableFeatureLevel:
                  type: integer
                  format: int32
                  description: The highest feature level that all members support. Present only while it exceeds featureLevel.
                autoFinalizeTime:
                  type: string
                  format: date-time
                  description: Time from which spec.update.autoFinalizeAfterSeconds finalizes the current upgrade.
                restartedAt:
                  type: string
                  description: The value of the kubectl.kubernetes.io/restartedAt annotation. It is set once the requested restart of all members is complete.
                members:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        description: Name of the member and of its StatefulSet. Its pod is NAME-0.
                      role:
                        type: string
                        description: Set to Learner while the member is catching up and cannot vote. Absent for voting members.
                      state:
                        type: string
                        description: Ready, Starting, NotReady, Failed, Missing or Leaving.
                      node:
                        type: string
                        description: Name of the node on which the pod runs.
                      claimMissing:
                        type: boolean
                        description: True if the member's PVC, data-NAME-0, does not exist.
                      externalAddress:
                        type: string
                        description: Address at which clients outside Kubernetes reach the member. Present only if spec.services.members is set.
                      version:
                        type: string
                        description: Version that the member reports, if it differs from status.version.
                      reason:
                        type: string
                        description: Machine-readable reason why the member is not ready.
                      message:
                        type: string
                        description: Human-readable explanation of why the member is not ready.
                    required:
                      - name
                      - state
                  description: Status of each member.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                removedMembers:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        description: Name of the member.
                      time:
                        type: string
                        format: date-time
                        description: Time at which the member was removed.
                      reason:
                        type: string
                        description: "Machine-readable reason for the removal: NodeLost, DiskLost, DiskDamaged, ScaledDown, StorageClassChanged, RemovedExternally, ReplacedOnRequest, Relocated, Restored, Canceled or Repaired."
                      message:
                        type: string
                        description: Human-readable explanation of the removal.
                    required:
                      - name
                      - reason
                  description: The last five members that were removed and the reasons, newest first. Their numbers are never reused.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                tls:
                  type: object
                  properties:
                    nextRenewal:
                      type: object
                      properties:
                        secretName:
                          type: string
                          description: Name of the Secret that contains the certificate.
                        notAfter:
                          type: string
                          format: date-time
                          description: Time at which the certificate expires.
                        renewalTime:
                          type: string
                          format: date-time
                          description: Time at which the certificate is due for renewal, which is after two thirds of its lifetime.
                      required:
                        - secretName
                        - notAfter
                        - renewalTime
                      description: The next certificate or CA to be renewed.
                    loaded:
                      type: string
                      description: Fingerprints of the certificates that the members have presented. The operator uses them to avoid repeating TLS handshakes.
                    clientCARotation:
                      type: object
                      properties:
                        phase:
                          type: string
                          description: Announcing (members start to trust the new CA), WaitingForClients (clients can use either CA), Reissuing (members get certificates from the new CA) or Retiring (the old CA is removed).
                        replaces:
                          type: string
                          description: Key ID of the old CA. To confirm the rotation, set the storecluster.io/confirm-ca-rotation annotation to this value.
                        reason:
                          type: string
                          description: Explains why the CA is being rotated.
                        startTime:
                          type: string
                          format: date-time
                          description: Time at which the rotation started.
                        overlapEndTime:
                          type: string
                          format: date-time
                          description: Time at which the rotation continues without confirmation. Set in the WaitingForClients phase.
                      required:
                        - phase
                        - replaces
                      description: Status of the client CA rotation, if one is in progress.
                    peerCARotation:
                      type: object
                      properties:
                        phase:
                          type: string
                          description: Announcing (members start to trust the new CA), WaitingForClients (clients can use either CA), Reissuing (members get certificates from the new CA) or Retiring (the old CA is removed).
                        replaces:
                          type: string
                          description: Key ID of the old CA. To confirm the rotation, set the storecluster.io/confirm-ca-rotation annotation to this value.
                        reason:
                          type: string
                          description: Explains why the CA is being rotated.
                        startTime:
                          type: string
                          format: date-time
                          description: Time at which the rotation started.
                        overlapEndTime:
                          type: string
                          format: date-time
                          description: Time at which the rotation continues without confirmation. Set in the WaitingForClients phase.
                      required:
                        - phase
                        - replaces
                      description: Status of the peer CA rotation, if one is in progress.
                    trustedCAs:
                      type: array
                      items:
                        type: object
                        properties:
                          port:
                            type: string
                            description: "The port on which the CA is trusted: client or peer."
                          keyID:
                            type: string
                            description: Key ID of the CA. To remove a compromised CA, add this value to spec.tls.distrustedCAs.
                          subject:
                            type: string
                            description: Subject of the CA certificate.
                          notAfter:
                            type: string
                            format: date-time
                            description: Time at which the CA certificate expires.
                          trustedThrough:
                            type: string
                            description: "Set for an intermediate CA in spec.tls.distrustedCAs whose certificates are still accepted: the key ID of the trusted CA that signed it."
                        required:
                          - port
                          - keyID
                          - subject
                          - notAfter
                      description: The CAs in the members' trust bundles. Omitted while each port trusts only its self-signed CA.
                      x-kubernetes-list-type: atomic
                  description: Status of TLS and the certificates.
                backup:
                  type: object
                  properties:
                    location:
                      type: string
                      description: The location where backups are stored.
                    backupSetID:
                      type: string
                      description: Identifies this cluster's backups at the location. Use it as backupSetID in a restore.
                    cloneBackupSetIDs:
                      type: array
                      items:
                        type: string
                      description: The backup sets of copies of this cluster that use the same location. A restore from that location must then name a backup set; a StoreRestore of this cluster does so by default.
                      x-kubernetes-list-type: atomic
                    publicKey:
                      type: string
                      description: "Fingerprint of the public key with which backups are encrypted. Restoring them requires the matching private key. The value is the first 16 digits of the output of 'openssl pkey -in FILE -pubout -outform DER | sha256sum'. Absent if a symmetric key is used."
                    recoverableFrom:
                      type: string
                      format: date-time
                      description: Start of the recovery window. Any point in time from then until recoverableUntil can be restored. Absent while the window is shorter than a second.
                    olderRecoveryPoints:
                      type: array
                      items:
                        type: object
                        properties:
                          from:
                            type: string
                            format: date-time
                            description: The time of the recovery point, or the start of the range if 'until' is set.
                          until:
                            type: string
                            format: date-time
                            description: End of a range in which any point in time can be restored. Absent for a single recovery point.
                        required:
                          - from
                      description: Recovery points that precede recoverableFrom, oldest first. At most the latest 100 are listed.
                      x-kubernetes-list-type: atomic
                    holes:
                      type: array
                      items:
                        type: object
                        properties:
                          from:
                            type: string
                            format: date-time
                            description: The last recovery point before the hole.
                          until:
                            type: string
                            format: date-time
                            description: The first recovery point after the hole.
                          firstRevision:
                            type: integer
                            format: int64
                            description: The first revision in the hole. Absent if no revision is missing.
                          lastRevision:
                            type: integer
                            format: int64
                            description: The last revision in the hole. Absent if no revision is missing.
                        required:
                          - from
                          - until
                      description: Periods before recoverableFrom whose backups are damaged or were never taken, oldest first.
                      x-kubernetes-list-type: atomic
                    recoverableUntil:
                      type: string
                      format: date-time
                      description: End of the recovery window. Every write that was acknowledged before this time can be restored. Unless other status fields change, this field is updated only when the time has advanced by half of spec.backup.recoveryPointSeconds. The backup agents' metrics report the time to the second.
                    recoverableRevision:
                      type: integer
                      format: int64
                      description: The revision at recoverableUntil.
                    fullBackupCount:
                      type: integer
                      format: int32
                      description: Number of full backups in the backup target.
                    lastFull:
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
                      description: The latest full backup.
                    lastVerification:
                      type: object
                      properties:
                        time:
                          type: string
                          format: date-time
                          description: Time of the verification.
                        passed:
                          type: boolean
                          description: Whether the backup was restored and opened successfully, and matched the member's data.
                        revision:
                          type: integer
                          format: int64
                          description: The revision that was restored.
                        durationSeconds:
                          type: integer
                          format: int64
                          description: Duration of the verification, in seconds.
                        message:
                          type: string
                          description: Describes the failure, or any check that was skipped. Absent if there is nothing to report.
                      description: The result of the latest restore verification.
                    lastSuccessfulVerificationTime:
                      type: string
                      format: date-time
                      description: Time of the latest successful restore verification.
                  description: Status of the backups, as reported by the backup agents.
                secondBackup:
                  type: object
                  properties:
                    location:
                      type: string
                      description: The location where backups are stored.
                    backupSetID:
                      type: string
                      description: Identifies this cluster's backups at the location. Use it as backupSetID in a restore.
                    cloneBackupSetIDs:
                      type: array
                      items:
                        type: string
                      description: The backup sets of copies of this cluster that use the same location. A restore from that location must then name a backup set; a StoreRestore of this cluster does so by default.
                      x-kubernetes-list-type: atomic
                    publicKey:
                      type: string
                      description: "Fingerprint of the public key with which backups are encrypted. Restoring them requires the matching private key. The value is the first 16 digits of the output of 'openssl pkey -in FILE -pubout -outform DER | sha256sum'. Absent if a symmetric key is used."
                    recoverableFrom:
                      type: string
                      format: date-time
                      description: Start of the recovery window. Any point in time from then until recoverableUntil can be restored. Absent while the window is shorter than a second.
                    olderRecoveryPoints:
                      type: array
                      items:
                        type: object
                        properties:
                          from:
                            type: string
                            format: date-time
                            description: The time of the recovery point, or the start of the range if 'until' is set.
                          until:
                            type: string
                            format: date-time
                            description: End of a range in which any point in time can be restored. Absent for a single recovery point.
                        required:
                          - from
                      description: Recovery points that precede recoverableFrom, oldest first. At most the latest 100 are listed.
                      x-kubernetes-list-type: atomic
                    holes:
                      type: array
                      items:
                        type: object
                        properties:
                          from:
                            type: string
                            format: date-time
                            description: The last recovery point before the hole.
                          until:
                            type: string
                            format: date-time
                            description: The first recovery point after the hole.
                          firstRevision:
                            type: integer
                            format: int64
                            description: The first revision in the hole. Absent if no revision is missing.
                          lastRevision:
                            type: integer
                            format: int64
                            description: The last revision in the hole. Absent if no revision is missing.
                        required:
                          - from
                          - until
                      description: Periods before recoverableFrom whose backups are damaged or were never taken, oldest first.
                      x-kubernetes-list-type: atomic
                    recoverableUntil:
                      type: string
                      format: date-time
                      description: End of the recovery window. Every write that was acknowledged before this time can be restored. Unless other status fields change, this field is updated only when the time has advanced by half of spec.backup.recoveryPointSeconds. The backup agents' metrics report the time to the second.
                    recoverableRevision:
                      type: integer
                      format: int64
                      description: The revision at recoverableUntil.
                    fullBackupCount:
                      type: integer
                      format: int32
                      description: Number of full backups in the backup target.
                    lastFull:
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
                      description: The latest full backup.
                    lastVerification:
                      type: object
                      properties:
                        time:
                          type: string
                          format: date-time
                          description: Time of the verification.
                        passed:
                          type: boolean
                          description: Whether the backup was restored and opened successfully, and matched the member's data.
                        revision:
                          type: integer
                          format: int64
                          description: The revision that was restored.
                        durationSeconds:
                          type: integer
                          format: int64
                          description: Duration of the verification, in seconds.
                        message:
                          type: string
                          description: Describes the failure, or any check that was skipped. Absent if there is nothing to report.
                      description: The result of the latest restore verification.
                    lastSuccessfulVerificationTime:
                      type: string
                      format: date-time
                      description: Time of the latest successful restore verification.
                  description: The backups at the second location. Present if spec.backup.second is set.
                tenants:
                  type: object
                  properties:
                    ready:
                      type: boolean
                      description: Whether the cluster accepts tenants and spec.tenants is applied.
                    reason:
                      type: string
                      description: Why the cluster is or is not ready for tenants, in CamelCase.
                    message:
                      type: string
                      description: A description of the reason.
                    count:
                      type: integer
                      format: int32
                      description: Number of tenants in the store, including retained tenants and those that have no StoreTenant.
                    committedBytes:
                      type: integer
                      format: int64
                      description: The sum of the tenants' quotas, in bytes. Tenants without a quota are not counted.
                    clusterQuotaBytes:
                      type: integer
                      format: int64
                      description: The cluster's own quota, in bytes.
                    overcommitted:
                      type: boolean
                      description: True if the sum of the tenants' quotas exceeds the cluster's quota.
                    settingsManaged:
                      type: boolean
                      description: True while the store's tenant settings come from spec.tenants. They are reset when that field is removed.
                    dataStore:
                      type: object
                      properties:
                        endpoints:
                          type: array
                          items:
                            type: string
                          description: "The endpoints as host:port."
                          x-kubernetes-list-type: set
                        secretName:
                          type: string
                          description: The Secret with ca.crt, ca.key, tls.crt and tls.key.
                      description: The values for a Kamaji DataStore. Present if spec.tenants.dataStoreSecret is set.
                  description: A summary of the tenants. Present if spec.tenants is set or the store has tenants.
                replication:
                  type: object
                  properties:
                    role:
                      type: string
                      description: Primary, Standby, Fenced or Waiting. A standby serves only serializable reads and watches. A fenced cluster has stepped down or diverged, and a waiting one has not heard from the other sites. Neither serves keys.
                    epoch:
                      type: integer
                      format: int64
                      description: The number of promotions in the history of the data.
                    stage:
                      type: string
                      description: Copying, Following or SwitchingOver, or Monitoring while the cluster follows no other site.
                    revision:
                      type: integer
                      format: int64
                      description: The cluster's revision. On a standby, this is the last replicated revision. Absent on a healthy primary.
                    verifiedRevision:
                      type: integer
                      format: int64
                      description: The revision through which a standby's keys are known to equal the primary's.
                    promotable:
                      type: boolean
                      description: Whether a failover to this cluster would work. Absent on the primary and on a shadow.
                    detachable:
                      type: boolean
                      description: Whether the cluster is a primary to which no other site responds. Only then can its sites be removed.
                    waitId:
                      type: string
                      description: Present while a restarted primary waits for contact. It is the value for spec.replication.resume.
                    primarySite:
                      type: string
                      description: The site that was last promoted.
                    revisionTime:
                      type: string
                      format: date-time
                      description: Time at which the primary wrote the last replicated revision.
                    lagSeconds:
                      type: integer
                      format: int64
                      description: Replication lag in seconds. A failover would lose at most the writes of this period.
                    copiedBytes:
                      type: integer
                      format: int64
                      description: Number of bytes that have been copied, while the stage is Copying.
                    totalBytes:
                      type: integer
                      format: int64
                      description: Estimated size of the copy in bytes, while the stage is Copying.
                    problem:
                      type: string
                      description: The problem that blocks replication, such as SourceUnreachable.
                    message:
                      type: string
                      description: The state of replication, with the remedy for any problem.
                    divergedAfter:
                      type: integer
                      format: int64
                      description: The last revision that a diverged cluster has in common with the new primary. Later writes were lost.
                    shadow:
                      type: object
                      properties:
                        timeline:
                          type: integer
                          format: int32
                          description: Starts at 1, and increases when etcd was restored or the shadow rejoins. Each has its own backup set.
                        gaps:
                          type: integer
                          format: int32
                          description: Number of times that etcd compacted revisions before the shadow had them, so that it was copied again.
                        lastCopyTime:
                          type: string
                          format: date-time
                          description: Time of the latest copy of etcd, which ended a gap or started the timeline.
                      required:
                        - timeline
                        - gaps
                      description: Present while the cluster is a shadow, which is a standby of etcd.
                    lastFailover:
                      type: object
                      properties:
                        epoch:
                          type: integer
                          format: int64
                          description: The epoch that the failover started.
                        time:
                          type: string
                          format: date-time
                          description: Time of the failover.
                        revision:
                          type: integer
                          format: int64
                          description: The last revision that was replicated before the failover. Later writes of the former primary were lost.
                        revisionTime:
                          type: string
                          format: date-time
                          description: Time at which the former primary wrote that revision.
                      description: The latest failover in the history of the data.
                    observationTime:
                      type: string
                      format: date-time
                      description: Time at which these values were observed. Unless other fields change, progress and lag are updated at most every 30 seconds.
                  required:
                    - role
                  description: The cluster's role and the progress of replication. Present if the cluster is or was part of a standby pair.
                formerClusterID:
                  type: string
                  description: ID of the cluster that the latest StoreRestore replaced. Its backups are stored under this ID.
                survivors:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        description: Name of the member.
                      term:
                        type: integer
                        format: int64
                        description: The latest Raft term that the member has seen.
                      index:
                        type: integer
                        format: int64
                        description: Index of the last log entry that the member has applied.
                      revision:
                        type: integer
                        format: int64
                        description: The latest revision in the member's store.
                      unappliedEntries:
                        type: integer
                        format: int64
                        description: The number of later entries in the member's log. A repair applies them, which can raise the revision.
                      lastWriteTime:
                        type: string
                        format: date-time
                        description: Time of the last write to the member's WAL. Later writes are not on its disk.
                    required:
                      - name
                  description: The state of each reachable member while the cluster has no quorum, with the most up-to-date member first.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                retainedVolumes:
                  type: array
                  items:
                    type: object
                    properties:
                      claimName:
                        type: string
                        description: Name of the PVC.
                      uid:
                        type: string
                        description: UID of the PVC. To delete the PVC, add this value to spec.storage.releasedVolumes.
                      clusterID:
                        type: string
                        description: ID of the cluster whose data the volume contains, in hexadecimal. Absent if that cluster never bootstrapped or is unknown.
                      message:
                        type: string
                        description: Explains why the volume is retained.
                    required:
                      - claimName
                      - message
                  description: Unused PVCs that remain from this cluster or from an earlier cluster with the same name. A recreated StoreCluster reuses the PVCs of the cluster that ran last. Set spec.bootstrap.ignoreVolumesOf to start with new volumes instead.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - claimName
                blocked:
                  type: array
                  items:
                    type: object
                    properties:
                      rule:
                        type: string
                        description: Name of the planner rule that is blocked.
                      reason:
                        type: string
                        description: Machine-readable reason why the rule is blocked.
                      message:
                        type: string
                        description: Human-readable explanation of why the rule is blocked.
                    required:
                      - rule
                      - reason
                  description: Actions that the operator cannot perform yet, and the reasons.
                  x-kubernetes-list-type: atomic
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
                  description: "Conditions of the cluster: Ready, Available, StorageHealthy and CertificatesReady, plus AuthReady if spec.auth is set, and BackupReady if spec.backup is set. Reconciling, Stalled, Degraded and UpdatePending are present only while True."
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                journal:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: Internal state that lets the operator resume interrupted operations. Its format can change without notice, so do not rely on it.
              description: Most recently observed status of the cluster.
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: "size(self.metadata.name) <= 40"
              message: metadata.name must be at most 40 characters, because pod and volume names are derived from it
            - rule: "!self.metadata.name.contains('.')"
              message: metadata.name must not contain a dot, because it is used in DNS labels
            - rule: "self.metadata.name.matches('^[a-z]')"
              message: metadata.name must start with a letter, because Service names are derived from it
            - rule: "!self.metadata.name.endsWith('-peers')"
              message: metadata.name must not end in -peers, because it could conflict with the headless Service of another cluster
            - rule: "!self.metadata.name.matches('-[0-9]+-client$')"
              message: metadata.name must not end in a number followed by -client, because it could conflict with a member Service of another cluster
