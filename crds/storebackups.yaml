# Generated from operator/Operator.Api: change the classes there, then run `make crds`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storebackups.storecluster.io
  annotations:
    helm.sh/resource-policy: keep
    storecluster.io/schema-hash: "02a38ce08411a7fb"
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
          description: The StoreCluster
        - name: Phase
          type: string
          jsonPath: ".status.phase"
          description: Pending, Running, Succeeded or Failed
        - name: Revision
          type: integer
          jsonPath: ".status.revision"
          description: The revision that it holds
        - name: Bytes
          type: integer
          jsonPath: ".status.storedBytes"
          description: What is stored of it
        - name: Age
          type: date
          jsonPath: ".metadata.creationTimestamp"
        - name: Message
          type: string
          jsonPath: ".status.message"
          description: What is waited for, or what went wrong
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: StoreBackup has one full backup of a StoreCluster taken, now and once.
          properties:
            apiVersion:
              type: string
              description: Version of the schema of this object.
            kind:
              type: string
              description: Kind of this object.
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
                          message: write it like payments
                      maxLength: 40
                  required:
                    - name
                  description: The StoreCluster, in the same namespace. It has to have spec.backup, which says where backups go.
                timeoutSeconds:
                  type: integer
                  format: int32
                  description: "After so many seconds it has failed, also when it could not begin. What an agent has begun it still ends. Default: 3600."
                  minimum: 60
                  maximum: 604800
              required:
                - clusterRef
              description: What is wanted. It cannot be changed.
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: "a StoreBackup cannot be changed: make another one"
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
                  description: What is waited for, or what went wrong.
                cluster:
                  type: string
                  description: The StoreCluster that it is of, as it was when it began.
                clusterID:
                  type: string
                  description: The status.clusterID of that StoreCluster.
                backupSetID:
                  type: string
                  description: Identifies that cluster's backups at the location, for backupSetID in a restore. Set when it succeeds.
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
                              description: "Name of the bucket. It has to be there. Example: backups."
                              pattern: "^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$"
                              maxLength: 63
                            prefix:
                              type: string
                              description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                              pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                              maxLength: 512
                            endpoint:
                              type: string
                              description: "URL of the server, such as http://minio.example:9000; Amazon's own when absent."
                              pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                              maxLength: 253
                            region:
                              type: string
                              description: "Region of the bucket; us-east-1 when absent. Example: eu-west-1."
                              pattern: "^([A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?)?$"
                              maxLength: 63
                            pathStyle:
                              type: boolean
                              description: The bucket in the path and not in the host's name, as most servers other than Amazon's want it.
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
                              description: The Secret, in the same namespace, with access-key-id, secret-access-key and perhaps session-token. When it changes, so do the credentials, without a restart. What Amazon's tools would take when absent.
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
                                  description: "Key of its data, which holds certificates as PEM. Default: ca.crt."
                                  pattern: "^[-._a-zA-Z0-9]+$"
                                  maxLength: 253
                              required:
                                - name
                              description: The Secret, in the same namespace, with the authority that the certificate of endpoint is of. The usual ones when absent.
                            serverSideEncryption:
                              type: object
                              properties:
                                algorithm:
                                  type: string
                                  description: "In S3's words: AES256 with the server's own key, aws:kms with one of its key management. One of: AES256, aws:kms."
                                  enum:
                                    - AES256
                                    - "aws:kms"
                                kmsKeyID:
                                  type: string
                                  description: Id or ARN of the key, such as alias/backups; the account's own when absent.
                                  pattern: "^[A-Za-z0-9][A-Za-z0-9:/_-]*$"
                                  maxLength: 2048
                              required:
                                - algorithm
                              description: What the server is told to encrypt objects with, where a policy demands it. The bucket decides when absent.
                          required:
                            - bucket
                          description: A bucket of S3, or of a server that speaks like it.
                        azure:
                          type: object
                          properties:
                            container:
                              type: string
                              description: "Name of the container. It has to be there. Example: backups."
                              pattern: "^[a-z0-9](-?[a-z0-9])*$"
                              maxLength: 63
                            prefix:
                              type: string
                              description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                              pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                              maxLength: 512
                            account:
                              type: string
                              description: "The storage account, unless the credentials name it. Example: payments."
                              pattern: "^[a-z0-9]+$"
                              maxLength: 24
                            endpoint:
                              type: string
                              description: "URL of the account's blob service, for emulators and other clouds; https://ACCOUNT.blob.core.windows.net when absent. Example: https://payments.blob.core.windows.net."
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
                              description: The Secret, in the same namespace, with connection-string, account-key or sas-token, and perhaps account-name. When it changes, so do the credentials, without a restart.
                          required:
                            - container
                            - credentialsSecretRef
                          description: A container of Azure Blob Storage.
                        volume:
                          type: object
                          properties:
                            claimName:
                              type: string
                              description: "A volume claim in the same namespace, ReadWriteMany where members are on several nodes. Example: backups."
                              pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                              maxLength: 253
                          required:
                            - claimName
                          description: A volume that every member mounts.
                      description: Where backups are kept.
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
                          description: "Key of its data. Default: key."
                          pattern: "^[-._a-zA-Z0-9]+$"
                          maxLength: 253
                      required:
                        - name
                      description: The Secret, in the same namespace, with the key that they are encrypted with; absent when they are not.
                  required:
                    - target
                  description: Where backups of that cluster went when it began, and what they are encrypted with.
                after:
                  type: string
                  description: The newest full backup when it began; the next one is this.
                startTime:
                  type: string
                  format: date-time
                  description: When it began, or since when it is waited for. It is written here before the first request.
                completionTime:
                  type: string
                  format: date-time
                  description: When it was seen to have succeeded or failed.
                location:
                  type: string
                  description: Where it is.
                id:
                  type: string
                  description: Its name there.
                revision:
                  type: integer
                  format: int64
                  description: The revision that it holds.
                time:
                  type: string
                  format: date-time
                  description: The moment that it holds.
                bytes:
                  type: integer
                  format: int64
                  description: Bytes of its content.
                storedBytes:
                  type: integer
                  format: int64
                  description: Bytes that are stored of it, compressed.
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        description: What the condition is about.
                      status:
                        type: string
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                        description: Why, in one word.
                      message:
                        type: string
                        description: Why, in a sentence.
                      observedGeneration:
                        type: integer
                        format: int64
                        description: The spec's generation that was looked at.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: When status last changed.
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                  description: Reconciling until it ends, then Complete or Failed. Stalled if it has failed or needs user action.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: What became of it.
              default:
                observedGeneration: -1
          required:
            - spec
