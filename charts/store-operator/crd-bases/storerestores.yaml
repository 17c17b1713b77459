# Generated from operator/Operator.Api: change the classes there, then run `make crds`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storerestores.storecluster.io
  annotations:
    helm.sh/resource-policy: keep
    storecluster.io/schema-hash: "1834cdff76039fd7"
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
          description: The StoreCluster
        - name: Phase
          type: string
          jsonPath: ".status.phase"
          description: Pending, AwaitingConfirmation, SafetyBackup, Restoring, Joining, Succeeded or Failed
        - name: Time
          type: string
          jsonPath: ".spec.time"
          description: The wanted moment
        - name: Epoch
          type: integer
          jsonPath: ".status.epochAfter"
          description: The cluster's epoch that it begins
        - name: Age
          type: date
          jsonPath: ".metadata.creationTimestamp"
        - name: Message
          type: string
          jsonPath: ".status.message"
          description: What is waited for, what to confirm, or what went wrong
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: StoreRestore takes an existing StoreCluster back to what was backed up, in place and once, after it was confirmed.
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
                  description: The StoreCluster, in the same namespace.
                backupRef:
                  type: object
                  properties:
                    name:
                      type: string
                      description: "Name of an object in the same namespace. Example: payments."
                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                          message: write it like payments
                      maxLength: 253
                  required:
                    - name
                  description: "A StoreBackup in the same namespace. What it holds is restored, unless time or revision ask for another state of that cluster. When neither this nor from is given: the backups that the StoreCluster itself has taken."
                from:
                  type: object
                  properties:
                    s3:
                      type: object
                      properties:
                        bucket:
                          type: string
                          description: "Name of the bucket. It has to be there. Example: backups."
                          pattern: "^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$')"
                              message: write it like backups
                          maxLength: 63
                        prefix:
                          type: string
                          description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                          pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$')"
                              message: write it like backups/payments
                          maxLength: 512
                        endpoint:
                          type: string
                          description: "URL of the server, such as http://minio.example:9000; Amazon's own when absent."
                          pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?)?$')"
                              message: "write it like https://minio.example:9000"
                          maxLength: 253
                        region:
                          type: string
                          description: "Region of the bucket; us-east-1 when absent. Example: eu-west-1."
                          pattern: "^([A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^([A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?)?$')"
                              message: write it like eu-west-1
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
                              x-kubernetes-validations:
                                - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                  message: write it like payments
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
                              x-kubernetes-validations:
                                - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                  message: write it like payments
                              maxLength: 253
                            key:
                              type: string
                              description: "Key of its data, which holds certificates as PEM. Default: ca.crt."
                              pattern: "^[-._a-zA-Z0-9]+$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^[-._a-zA-Z0-9]+$')"
                                  message: write it like ca.crt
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
                              x-kubernetes-validations:
                                - rule: "self.matches('^[A-Za-z0-9][A-Za-z0-9:/_-]*$')"
                                  message: write it like alias/backups
                              maxLength: 2048
                          required:
                            - algorithm
                          x-kubernetes-validations:
                            - rule: "!has(self.kmsKeyID) || self.algorithm == 'aws:kms'"
                              message: "kmsKeyID goes with algorithm: aws:kms"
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
                          x-kubernetes-validations:
                            - rule: "self.matches('^[a-z0-9](-?[a-z0-9])*$')"
                              message: write it like backups
                          maxLength: 63
                        prefix:
                          type: string
                          description: The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.
                          pattern: "^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^/?([A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*/?)?$')"
                              message: write it like backups/payments
                          maxLength: 512
                        account:
                          type: string
                          description: "The storage account, unless the credentials name it. Example: payments."
                          pattern: "^[a-z0-9]+$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[a-z0-9]+$')"
                              message: write it like payments
                          maxLength: 24
                        endpoint:
                          type: string
                          description: "URL of the account's blob service, for emulators and other clouds; https://ACCOUNT.blob.core.windows.net when absent. Example: https://payments.blob.core.windows.net."
                          pattern: "^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?(/[A-Za-z0-9]+)?/?)?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^(https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?(/[A-Za-z0-9]+)?/?)?$')"
                              message: "write it like https://payments.blob.core.windows.net"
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
                                  message: write it like payments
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
                          x-kubernetes-validations:
                            - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                              message: write it like backups
                          maxLength: 253
                      required:
                        - claimName
                      description: A volume that every member mounts.
                  x-kubernetes-validations:
                    - rule: "(has(self.s3) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.volume) ? 1 : 0) == 1"
                      message: a backup target is one of s3, azure and volume
                  description: Where the backups are, when they are not the StoreCluster's own.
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
                          message: write it like payments
                      maxLength: 253
                    key:
                      type: string
                      description: "Key of its data. Default: key."
                      pattern: "^[-._a-zA-Z0-9]+$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[-._a-zA-Z0-9]+$')"
                          message: write it like key
                      maxLength: 253
                  required:
                    - name
                  description: "The Secret, in the same namespace, with the key that reads the backups. When absent and there is no from: the one that they are encrypted with. Backups for a public key need another one here, with the private key; delete that Secret afterwards."
                backupSetID:
                  type: string
                  description: "Selects one cluster's backups: status.backupSetID of a StoreBackup, or a cluster ID. By default the StoreCluster's current backups; use its status.formerClusterID for a time before an earlier restore. Example: 8e9e05c52164694d."
                  pattern: "^[0-9a-f]{1,16}$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[0-9a-f]{1,16}$')"
                      message: write it like 8e9e05c52164694d
                  maxLength: 16
                time:
                  type: string
                  description: "The state of this moment, with its zone, such as 2026-11-27T20:34:00Z, and nothing that was written later. When neither this nor revision is given: the latest, or what the named StoreBackup holds."
                  pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,7})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,7})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$')"
                      message: "write it like 2026-11-27T20:34:00Z"
                    - rule: "!self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,7})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$') || timestamp(self) >= timestamp('1970-01-01T00:00:00Z')"
                      message: "must be a valid date and time, such as 2026-11-27T20:34:00Z"
                  maxLength: 33
                revision:
                  type: integer
                  format: int64
                  description: The state of this revision, such as 120000.
                  minimum: 1
                  maximum: 9000000000000000000
                member:
                  type: string
                  description: "For a cluster that has lost its quorum for good: form it anew from the disk of this member, such as orders-1, or of the Best. status.survivors of the StoreCluster says what each has. It needs no backup and no other member."
                  pattern: "^(Best|[a-z]([-a-z0-9]*[a-z0-9])?)$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^(Best|[a-z]([-a-z0-9]*[a-z0-9])?)$')"
                      message: write it like orders-1
                  maxLength: 63
                safetyBackup:
                  type: string
                  description: "One more full backup first, so that what is there now can be gone back to. Required: without it nothing is restored. IfPossible: when it fails, the restore goes on. None: it is not taken. One of: Required, IfPossible, None. Default: Required."
                  enum:
                    - Required
                    - IfPossible
                    - None
                confirm:
                  type: string
                  description: "The value of status.confirmation, CLUSTER@epoch=N. Nothing changes until it is set. It names the epoch that is given up, so it is valid only once. Example: payments@epoch=1."
                  pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?@epoch=[0-9]{1,9}$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?@epoch=[0-9]{1,9}$')"
                      message: "write it like payments@epoch=1"
                  maxLength: 56
              required:
                - clusterRef
              x-kubernetes-validations:
                - rule: "!has(self.backupRef) || !has(self.from)"
                  message: a restore is from a StoreBackup or from a location, and not from both
                - rule: "!has(self.backupRef) || !has(self.backupSetID)"
                  message: a restore from a StoreBackup has its backupSetID from there; leave it out
                - rule: "!has(self.time) || !has(self.revision)"
                  message: there are time and revision; give one of them, or neither for the latest
                - rule: "!has(self.member) || !(has(self.backupRef) || has(self.from) || has(self.backupSetID) || has(self.time) || has(self.revision))"
                  message: "a restore from a member's disk takes all that is on it: leave backupRef, from, backupSetID, time and revision out"
                - rule: "self.clusterRef == oldSelf.clusterRef && has(self.safetyBackup) == has(oldSelf.safetyBackup) && (!has(self.safetyBackup) || self.safetyBackup == oldSelf.safetyBackup) && has(self.backupRef) == has(oldSelf.backupRef) && (!has(self.backupRef) || self.backupRef == oldSelf.backupRef) && has(self.from) == has(oldSelf.from) && (!has(self.from) || self.from == oldSelf.from) && has(self.encryptionKeySecretRef) == has(oldSelf.encryptionKeySecretRef) && (!has(self.encryptionKeySecretRef) || self.encryptionKeySecretRef == oldSelf.encryptionKeySecretRef) && has(self.backupSetID) == has(oldSelf.backupSetID) && (!has(self.backupSetID) || self.backupSetID == oldSelf.backupSetID) && has(self.time) == has(oldSelf.time) && (!has(self.time) || self.time == oldSelf.time) && has(self.revision) == has(oldSelf.revision) && (!has(self.revision) || self.revision == oldSelf.revision) && has(self.member) == has(oldSelf.member) && (!has(self.member) || self.member == oldSelf.member)"
                  message: "a StoreRestore cannot be changed but for confirm: make another one"
              description: What is wanted. Nothing of it can be changed but confirm.
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the spec that this status describes.
                phase:
                  type: string
                  description: Pending, AwaitingConfirmation, SafetyBackup, Restoring, Joining, Succeeded or Failed. The last two are final.
                message:
                  type: string
                  description: What is waited for, what to confirm, or what went wrong and where the former state is.
                confirmation:
                  type: string
                  description: The value to put into spec.confirm to start the restore. Set once the restore has been planned.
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
                      description: "The simplest way to copy a cluster: any StoreBackup of it, in the same namespace. It says where the backups are and what they are encrypted with, also when its StoreCluster is gone. What it holds is restored unless time or revision ask for another state of that cluster. What is not there or not ready yet is waited for."
                    from:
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
                      description: Where the backups are, when no StoreBackup is named.
                    snapshot:
                      type: object
                      properties:
                        url:
                          type: string
                          description: "Where the file is, such as https://files.example/etcd.db. Its server needs a public address, unless the operator allows the URL (--allowed-snapshot-urls)."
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
                          description: "The Secret, in the same namespace, with authorization: what the server of url wants in the header of that name, such as Bearer and a token."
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
                          description: The Secret, in the same namespace, with the authority that the certificate of url's server is of. The usual ones when absent.
                        from:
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
                          description: The volume, bucket or container that the file lies in, where it has no URL.
                        path:
                          type: string
                          description: The file's path there, below its prefix, such as old/etcd.db.
                          pattern: "^[A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*$"
                          maxLength: 512
                      description: A file that etcdctl snapshot save wrote, of etcd or of this store, instead of backups.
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
                      description: The Secret, in the same namespace, with the key that reads them. A StoreBackup knows which it was encrypted with. Backups for a public key need another one here, with the private key; delete that Secret afterwards. For backups that are not encrypted it is absent.
                    backupSetID:
                      type: string
                      description: "Selects one cluster's backups if the location holds several: status.backupSetID of one of its StoreBackups, or its status.clusterID if no copy of it shares the location. Example: 8e9e05c52164694d."
                      pattern: "^[0-9a-f]{1,16}$"
                      maxLength: 16
                    time:
                      type: string
                      description: "The state of this moment, with its zone, such as 2026-11-27T20:34:00Z, and nothing that was written later. When neither this nor revision is given: the latest, or what the named StoreBackup holds."
                      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,7})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$"
                      maxLength: 33
                    revision:
                      type: integer
                      format: int64
                      description: The state of this revision, such as 120000.
                      minimum: 1
                      maximum: 9000000000000000000
                  description: What is restored, and from where.
                member:
                  type: string
                  description: The member whose disk the cluster is formed anew from.
                clusterUID:
                  type: string
                  description: Uid of the StoreCluster that it is for. A confirmation is for that one, and for none that is made under its name later.
                clusterID:
                  type: string
                  description: The store's id of the cluster that is given up.
                epochAfter:
                  type: integer
                  format: int32
                  description: The epoch that the StoreCluster begins with it.
                currentRevision:
                  type: integer
                  format: int64
                  description: The newest revision of the cluster when it was planned, as far as the backups know. What was written after the wanted state is lost to it.
                planTime:
                  type: string
                  format: date-time
                  description: When that was looked at; every 30 seconds until it is confirmed.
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
                  description: The full backup that was taken first.
                startTime:
                  type: string
                  format: date-time
                  description: When it was confirmed.
                completionTime:
                  type: string
                  format: date-time
                  description: When it was seen to have succeeded or failed.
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
