# Generated from operator/Operator.Api: change the classes there, then run `make crds`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storeclusters.storecluster.io
  annotations:
    helm.sh/resource-policy: keep
    storecluster.io/schema-hash: "7eb697a64378096e"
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
          description: Matches its spec
        - name: Status
          type: string
          jsonPath: ".status.phase"
          description: What the cluster is doing
        - name: Members
          type: integer
          jsonPath: ".status.readyReplicas"
          description: Members that serve
        - name: Desired
          type: integer
          jsonPath: ".spec.replicas"
          description: Members that are wanted
        - name: Leader
          type: string
          jsonPath: ".status.leader"
          description: The member that leads
        - name: Version
          type: string
          jsonPath: ".status.version"
          description: The lowest version that runs
        - name: Reason
          type: string
          jsonPath: ".status.conditions[0].reason"
          description: Of Stalled, Reconciling or Ready
        - name: Age
          type: date
          jsonPath: ".metadata.creationTimestamp"
        - name: Blocked
          type: string
          jsonPath: ".status.blocked[0].reason"
          description: Why nothing moves
          priority: 1
        - name: Backup
          type: string
          jsonPath: ".status.conditions[?(@.type==\"BackupReady\")].status"
          description: Backups are recent enough
          priority: 1
        - name: Message
          type: string
          jsonPath: ".status.conditions[0].message"
          description: Details
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: StoreCluster is an etcd-compatible, Raft-replicated key-value store that the operator forms, heals and scales.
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
                version:
                  type: string
                  description: "Version of the store, such as 1.4.0: the tag of the operator's default image, or of image where that has none. The operator's default when absent."
                  pattern: "^[0-9]+([.][0-9]+){1,2}(-[0-9A-Za-z.-]+)?$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[0-9]+([.][0-9]+){1,2}(-[0-9A-Za-z.-]+)?$')"
                      message: write it like 1.4.0
                  maxLength: 64
                image:
                  type: string
                  description: "The store's image, such as registry.example/store:1.4.0 or registry.example/store@sha256:... (imageName in CloudNativePG). The operator's default image when absent."
                  pattern: "^[a-z0-9]+([._:/-]+[a-z0-9]+)*(:[A-Za-z0-9_][A-Za-z0-9_.-]*)?(@sha256:[0-9a-f]{64})?$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[a-z0-9]+([._:/-]+[a-z0-9]+)*(:[A-Za-z0-9_][A-Za-z0-9_.-]*)?(@sha256:[0-9a-f]{64})?$')"
                      message: "write it like registry.example/store:1.4.0"
                  maxLength: 512
                imagePullPolicy:
                  type: string
                  description: "When the kubelet pulls the image. One of: Always, IfNotPresent, Never. Default: IfNotPresent."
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
                                  message: write it like payments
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
                          description: Where the backups are, when no StoreBackup is named.
                          nullable: true
                        snapshot:
                          type: object
                          properties:
                            url:
                              type: string
                              description: "Where the file is, such as https://files.example/etcd.db. Its server needs a public address, unless the operator allows the URL (--allowed-snapshot-urls)."
                              pattern: "^https://[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:[0-9]{1,5})?/[A-Za-z0-9/._~%!$&()*+,;=:@?-]+$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^https://[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:[0-9]{1,5})?/[A-Za-z0-9/._~%!$&()*+,;=:@?-]+$')"
                                  message: "write it like https://files.example/etcd.db"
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
                                      message: write it like payments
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
                              description: The volume, bucket or container that the file lies in, where it has no URL.
                              nullable: true
                            path:
                              type: string
                              description: The file's path there, below its prefix, such as old/etcd.db.
                              pattern: "^[A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*$"
                              x-kubernetes-validations:
                                - rule: "self.matches('^[A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*$')"
                                  message: write it like old/etcd.db
                              maxLength: 512
                          x-kubernetes-validations:
                            - rule: "has(self.url) != has(self.from)"
                              message: a snapshot is at one of url and from
                            - rule: has(self.from) == has(self.path)
                              message: from and path go together
                            - rule: "has(self.url) || !(has(self.credentialsSecretRef) || has(self.caSecretRef))"
                              message: credentialsSecretRef and caSecretRef go with url; from has its own
                          description: A file that etcdctl snapshot save wrote, of etcd or of this store, instead of backups.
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
                          description: The Secret, in the same namespace, with the key that reads them. A StoreBackup knows which it was encrypted with. Backups for a public key need another one here, with the private key; delete that Secret afterwards. For backups that are not encrypted it is absent.
                        backupSetID:
                          type: string
                          description: "Selects one cluster's backups if the location holds several: status.backupSetID of one of its StoreBackups, or its status.clusterID if no copy of it shares the location. Example: 8e9e05c52164694d."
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
                      x-kubernetes-validations:
                        - rule: "(has(self.backupRef) ? 1 : 0) + (has(self.from) ? 1 : 0) + (has(self.snapshot) ? 1 : 0) == 1"
                          message: a restore is from one of backupRef, from and snapshot
                        - rule: "!has(self.snapshot) || !(has(self.backupSetID) || has(self.time) || has(self.revision) || has(self.encryptionKeySecretRef))"
                          message: a snapshot is a single unencrypted state; omit backupSetID, time, revision and encryptionKeySecretRef
                        - rule: "!has(self.backupRef) || !has(self.backupSetID)"
                          message: a restore from a StoreBackup has its backupSetID from there; leave it out, or write from instead of backupRef
                        - rule: "!has(self.time) || !has(self.revision)"
                          message: bootstrap.restore has time and revision; give one of them, or neither for the latest
                        - rule: "has(self.backupRef) == has(oldSelf.backupRef) && (!has(self.backupRef) || self.backupRef == oldSelf.backupRef) && has(self.backupSetID) == has(oldSelf.backupSetID) && (!has(self.backupSetID) || self.backupSetID == oldSelf.backupSetID) && has(self.time) == has(oldSelf.time) && (!has(self.time) || self.time == oldSelf.time) && has(self.revision) == has(oldSelf.revision) && (!has(self.revision) || self.revision == oldSelf.revision) && has(self.snapshot) == has(oldSelf.snapshot) && has(self.from) == has(oldSelf.from) && (!has(self.from) || !has(self.from.s3) || (has(oldSelf.from.s3) && self.from.s3.bucket == oldSelf.from.s3.bucket && has(self.from.s3.prefix) == has(oldSelf.from.s3.prefix) && (!has(self.from.s3.prefix) || self.from.s3.prefix == oldSelf.from.s3.prefix))) && (!has(self.from) || !has(self.from.azure) || (has(oldSelf.from.azure) && self.from.azure.container == oldSelf.from.azure.container && has(self.from.azure.prefix) == has(oldSelf.from.azure.prefix) && (!has(self.from.azure.prefix) || self.from.azure.prefix == oldSelf.from.azure.prefix) && has(self.from.azure.account) == has(oldSelf.from.azure.account) && (!has(self.from.azure.account) || self.from.azure.account == oldSelf.from.azure.account))) && (!has(self.from) || !has(self.from.volume) || (has(oldSelf.from.volume) && self.from.volume == oldSelf.from.volume))"
                          message: "bootstrap.restore cannot be changed: it says how the cluster begins, so make another StoreCluster. It can be removed when the cluster has formed"
                      description: Begin with what was backed up. Empty when absent.
                      nullable: true
                    etcd:
                      type: object
                      properties:
                        endpoints:
                          type: array
                          items:
                            type: string
                            pattern: "^https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?/?$')"
                                message: "write it like https://etcd-0.etcd.shop.svc:2379"
                            maxLength: 300
                          description: "Client URLs of its members, such as https://etcd-0.etcd.shop.svc:2379. While one does not answer, the next is asked."
                          x-kubernetes-list-type: set
                          x-kubernetes-validations:
                            - rule: "size(self) > 0"
                              message: must list at least one client URL of etcd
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
                                  message: write it like payments
                              maxLength: 253
                          required:
                            - name
                          description: "The Secret, in the same namespace, with what etcd wants to see: ca.crt, tls.crt and tls.key where it speaks https, and etcd-root-password where authentication is on."
                        switchOver:
                          type: boolean
                          description: False copies etcd, follows its writes, and serves nobody. True has etcd take no more writes, copies the rest, and serves. That takes seconds once Ready is True.
                      required:
                        - endpoints
                      description: Begin as a copy of a running etcd, follow it, and take its place when told to.
                    ignoreVolumesOf:
                      type: array
                      items:
                        type: string
                        maxLength: 4096
                      description: Store ids (status.keptVolumes.clusterID), such as 8e9e05c52164694d, of clusters whose volumes are kept and not used. Without it, a StoreCluster that is applied again goes on with the volumes that are left of its name.
                      x-kubernetes-list-type: atomic
                      maxItems: 64
                      nullable: true
                  x-kubernetes-validations:
                    - rule: "!has(self.restore) || !has(self.etcd)"
                      message: a cluster begins with one of restore and etcd
                  description: How the cluster begins; empty when absent. It cannot be changed, and can be removed when the cluster has formed.
                  nullable: true
                replicas:
                  type: integer
                  format: int32
                  description: "Voting members (instances in CloudNativePG). An even number would tolerate no more failures than the odd one below it. One of: 1, 3, 5, 7. Default: 3."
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
                  description: Change nothing, whatever the spec says and whatever fails; status is kept up to date.
                suspend:
                  type: boolean
                  description: "Stop all members and keep everything else: volumes, Services, certificates. Set to false, they start again with what they had."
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
                      description: "Size of each member's volume, such as 50Gi. Volumes grow where the StorageClass allows it, and never shrink; what could not grow can be taken back. Default: 8Gi."
                      x-kubernetes-validations:
                        - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('100Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: must be a size between 100Mi and 1Pi; write it like 50Gi
                    storageClassName:
                      type: string
                      description: "StorageClass of the volumes (storageClass in CloudNativePG), such as fast; the default class when absent. The empty string binds existing PersistentVolumes that have no class. Changing it replaces the members one at a time: a new member joins before an old one leaves."
                      pattern: "^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$')"
                          message: write it like fast
                      maxLength: 253
                    volumeAttributesClassName:
                      type: string
                      description: VolumeAttributesClass of the volumes, such as high-iops. Changing it modifies the existing PVCs in place; removing it leaves them as they are. Requires Kubernetes 1.34, or the feature gate VolumeAttributesClass.
                      pattern: "^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$')"
                          message: write it like high-iops
                      maxLength: 253
                    retentionPolicy:
                      type: object
                      properties:
                        whenDeleted:
                          type: string
                          description: "The volumes of all members when the StoreCluster is deleted. One of: Retain, Delete. Default: Retain."
                          enum:
                            - Retain
                            - Delete
                        whenScaled:
                          type: string
                          description: "The volume of a member that was removed from the cluster. It can never be used by another member again. One of: Retain, Delete. Default: Delete."
                          enum:
                            - Retain
                            - Delete
                      description: What becomes of volumes that are no longer used.
                      nullable: true
                  description: The volume of each member.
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
                      description: "What the scheduler sets aside for each member, such as cpu: 500m and memory: 1Gi."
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
                      description: "What a member may use at most, such as memory: 4Gi."
                      maxProperties: 64
                      nullable: true
                  x-kubernetes-validations:
                    - rule: "!has(self.requests) || !('cpu' in self.requests) || string(self.requests['cpu']) == '0' || [quantity(string(self.requests['cpu']))].all(q, !q.isLessThan(quantity('1m')) && !q.isGreaterThan(quantity('4096')))"
                      message: requests.cpu must be between 1m and 4096; write it like 500m or 2
                    - rule: "!has(self.limits) || !('cpu' in self.limits) || [quantity(string(self.limits['cpu']))].all(q, !q.isLessThan(quantity('1m')) && !q.isGreaterThan(quantity('4096')))"
                      message: limits.cpu must be between 1m and 4096; write it like 500m or 2
                    - rule: "!has(self.requests) || !('cpu' in self.requests) || !has(self.limits) || !('cpu' in self.limits) || !quantity(string(self.requests['cpu'])).isGreaterThan(quantity(string(self.limits['cpu'])))"
                      message: requests.cpu must not exceed limits.cpu; lower the request or raise the limit
                    - rule: "!has(self.requests) || !('memory' in self.requests) || string(self.requests['memory']) == '0' || [quantity(string(self.requests['memory']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                      message: requests.memory must be between 1Mi and 1Pi; write it like 512Mi or 2Gi
                    - rule: "!has(self.limits) || !('memory' in self.limits) || [quantity(string(self.limits['memory']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                      message: limits.memory must be between 1Mi and 1Pi; write it like 512Mi or 2Gi
                    - rule: "!has(self.requests) || !('memory' in self.requests) || !has(self.limits) || !('memory' in self.limits) || !quantity(string(self.requests['memory'])).isGreaterThan(quantity(string(self.limits['memory'])))"
                      message: requests.memory must not exceed limits.memory; lower the request or raise the limit
                    - rule: "!has(self.requests) || !('ephemeral-storage' in self.requests) || string(self.requests['ephemeral-storage']) == '0' || [quantity(string(self.requests['ephemeral-storage']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                      message: requests.ephemeral-storage must be between 1Mi and 1Pi; write it like 1Gi
                    - rule: "!has(self.limits) || !('ephemeral-storage' in self.limits) || [quantity(string(self.limits['ephemeral-storage']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                      message: limits.ephemeral-storage must be between 1Mi and 1Pi; write it like 1Gi
                    - rule: "!has(self.requests) || !('ephemeral-storage' in self.requests) || !has(self.limits) || !('ephemeral-storage' in self.limits) || !quantity(string(self.requests['ephemeral-storage'])).isGreaterThan(quantity(string(self.limits['ephemeral-storage'])))"
                      message: requests.ephemeral-storage must not exceed limits.ephemeral-storage; lower the request or raise the limit
                    - rule: "!has(self.limits) || !('memory' in self.limits) || !quantity(string(self.limits['memory'])).isLessThan(quantity('256Mi'))"
                      message: limits.memory must be at least 256Mi, the minimum for a member
                  description: "CPU and memory of each member. Defaults apply to a resource that has neither a request nor a limit: requests of cpu 100m and memory 256Mi, and limits of cpu 1 and memory 512Mi. The memory limit must be at least 256Mi."
                  nullable: true
                server:
                  type: object
                  properties:
                    heartbeatIntervalMs:
                      type: integer
                      format: int32
                      description: Milliseconds between the leader's heartbeats; 100 when absent. About the round trip between members.
                      minimum: 10
                      maximum: 10000
                    electionTimeoutMs:
                      type: integer
                      format: int32
                      description: Milliseconds without a heartbeat after which a follower stands for election; 1000 when absent.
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
                      description: Live bytes above which writes are refused with NOSPACE, such as 4Gi; when absent the store's 2Gi, or half of a volume that is smaller than 4Gi. At most four fifths of the volume.
                      x-kubernetes-validations:
                        - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: must be a size between 1Mi and 1Pi; write it like 4Gi
                    autoCompaction:
                      type: object
                      properties:
                        disabled:
                          type: boolean
                          description: Keep all history until a client compacts it. Without such a client, the quota fills up.
                        retainSeconds:
                          type: integer
                          format: int32
                          description: The history of so many seconds is kept, such as 3600.
                          minimum: 1
                          maximum: 999999999
                        retainRevisions:
                          type: integer
                          format: int64
                          description: So many revisions are kept, such as 1000.
                          minimum: 1
                          maximum: 9000000000000000000
                      x-kubernetes-validations:
                        - rule: "[has(self.disabled) && self.disabled, has(self.retainSeconds), has(self.retainRevisions)].filter(given, given).size() <= 1"
                          message: server.autoCompaction takes only one of disabled, retainSeconds and retainRevisions
                      description: Automatic compaction. By default, one hour of history is kept, or twice backup.deltaIntervalSeconds if that is longer.
                      nullable: true
                    snapshotCatchUpEntries:
                      type: integer
                      format: int32
                      description: "Log entries kept for followers that lag; who needs older ones gets a snapshot. Example: 5000."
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
                      description: Largest request that is accepted, such as 4Mi; the store's 1.5Mi when absent.
                      x-kubernetes-validations:
                        - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Ki')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: must be a size between 1Ki and 1Pi; write it like 4Mi
                    maxTxnOps:
                      type: integer
                      format: int32
                      description: Most operations in one transaction; 128 when absent.
                      minimum: 1
                      maximum: 100000
                    extraArgs:
                      type: array
                      items:
                        type: string
                        pattern: "^--[a-z][a-z0-9-]*(=.*)?$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^--[a-z][a-z0-9-]*(=.*)?$')"
                            message: write it like --max-concurrent-streams=100
                          - rule: "!self.matches('^--(auth-setup-password(=|$)|require-auth(=|$))')"
                            message: the operator manages this flag; use spec.auth instead
                          - rule: "!self.matches('^--(auto-compaction-)')"
                            message: the operator manages this flag; use spec.server.autoCompaction instead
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
                          - rule: "!self.matches('^--(snapshot-catchup-entries(=|$))')"
                            message: the operator manages this flag; use spec.server.snapshotCatchUpEntries instead
                        maxLength: 4096
                      description: More flags of the store, such as --max-concurrent-streams=100. Flags that the operator sets, or that have a field, are refused. One that the store does not know stops the update at the first member.
                      x-kubernetes-list-type: atomic
                      maxItems: 64
                      nullable: true
                    logLevel:
                      type: string
                      description: "How much the store logs; Info when absent. One of: Debug, Info, Warn, Error."
                      enum:
                        - Debug
                        - Info
                        - Warn
                        - Error
                  x-kubernetes-validations:
                    - rule: "!has(self.electionTimeoutMs) || self.electionTimeoutMs >= 5 * (has(self.heartbeatIntervalMs) ? self.heartbeatIntervalMs : 100)"
                      message: server.electionTimeoutMs must be at least five heartbeat intervals, or a late heartbeat deposes the leader
                    - rule: "!has(self.heartbeatIntervalMs) || has(self.electionTimeoutMs) || self.heartbeatIntervalMs <= 200"
                      message: server.heartbeatIntervalMs above 200 needs an electionTimeoutMs of at least five times as much
                  description: How the store itself is tuned. What is absent keeps the store's own default.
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
                              message: write it like payments
                          maxLength: 253
                        key:
                          type: string
                          description: "Key of its data. Default: password."
                          pattern: "^[-._a-zA-Z0-9]+$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^[-._a-zA-Z0-9]+$')"
                              message: write it like password
                          maxLength: 253
                      required:
                        - name
                      description: The Secret, in the same namespace, with the password of the user root (superuserSecret in CloudNativePG). When it changes, so does root's password. After a restore root has it again, whatever the backup says.
                  required:
                    - rootSecretRef
                  description: Enables authentication. Members reject clients until it is on. Adding or removing it restarts them one by one. Create more users and roles with etcdctl.
                tls:
                  type: object
                  properties:
                    client:
                      type: object
                      properties:
                        mode:
                          type: string
                          description: "Mutual requires a certificate from every client. Server encrypts, but requests no client certificate. Plaintext does neither. Permissive serves both Server and Plaintext clients on the same port; use it to turn TLS on or off without downtime. A change causes a rolling update. One of: Mutual, Server, Permissive, Plaintext. Default: Mutual."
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
                                  description: "Lifetime of a certificate. It is renewed after two thirds of it, without a restart. Default: 2160."
                                  minimum: 1
                                  maximum: 876000
                                caValidityHours:
                                  type: integer
                                  format: int32
                                  description: "Lifetime of the CA. Its rotation starts after two thirds of it, and restarts no member. Default: 43800."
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
                                          message: write it like payments
                                      maxLength: 253
                                  required:
                                    - name
                                  description: "Secret with tls.crt, tls.key and ca.crt: what every member shows, and whom it trusts. The certificate has to be for each member's name, such as *.NAME-peers.NAMESPACE.svc, and good for servers and clients."
                                operatorSecretRef:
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
                                  description: "Secret with tls.crt, tls.key and ca.crt: what the operator shows to members, on the client side. The members' own when absent."
                              required:
                                - memberSecretRef
                              description: Secrets that somebody else keeps, in the same namespace. The operator reads them and writes none; what is put into them reaches members without a restart.
                            certManager:
                              type: object
                              properties:
                                issuerRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Its name. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                          message: write it like payments
                                      maxLength: 253
                                    kind:
                                      type: string
                                      description: "Issuer, in the same namespace, or ClusterIssuer; or a kind of the group's. Default: Issuer."
                                      pattern: "^[A-Za-z]+$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[A-Za-z]+$')"
                                          message: write it like ClusterIssuer
                                      maxLength: 63
                                    group:
                                      type: string
                                      description: "Its API group. Default: cert-manager.io."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                          message: write it like cert-manager.io
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The issuer that signs.
                                validityHours:
                                  type: integer
                                  format: int32
                                  description: "Life of a certificate; it is renewed after two thirds of it. Default: 2160."
                                  minimum: 1
                                  maximum: 876000
                              required:
                                - issuerRef
                              description: "cert-manager signs: the operator makes a Certificate for each member, for itself and for applications, and cert-manager keeps their Secrets. The issuer is responsible for rotating its CA."
                          x-kubernetes-map-type: atomic
                          x-kubernetes-validations:
                            - rule: "(has(self.selfSigned) ? 1 : 0) + (has(self.provided) ? 1 : 0) + (has(self.certManager) ? 1 : 0) == 1"
                              message: an issuer needs exactly one of selfSigned, provided and certManager
                          description: "Where the certificates come from. Its kind can change only from selfSigned, while the mode is Plaintext. Default: {\"selfSigned\":{}}."
                          nullable: true
                      x-kubernetes-validations:
                        - rule: "self.mode == 'Permissive' || oldSelf.mode == 'Permissive' || (self.mode == 'Plaintext') == (oldSelf.mode == 'Plaintext')"
                          message: "this change of tls.client.mode would disconnect all clients: set it to Permissive first, which serves plaintext and TLS, then switch the clients, then set the final mode"
                        - rule: "((has(self.issuer) && has(self.issuer.provided)) == (has(oldSelf.issuer) && has(oldSelf.issuer.provided)) && (has(self.issuer) && has(self.issuer.certManager)) == (has(oldSelf.issuer) && has(oldSelf.issuer.certManager))) || (oldSelf.mode == 'Plaintext' && (!has(oldSelf.issuer) || has(oldSelf.issuer.selfSigned)))"
                          message: the kind of tls.client.issuer can change only from selfSigned, and only while the mode is Plaintext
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
                                  description: "Lifetime of a certificate. It is renewed after two thirds of it, without a restart. Default: 2160."
                                  minimum: 1
                                  maximum: 876000
                                caValidityHours:
                                  type: integer
                                  format: int32
                                  description: "Lifetime of the CA. Its rotation starts after two thirds of it, and restarts no member. Default: 43800."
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
                                          message: write it like payments
                                      maxLength: 253
                                  required:
                                    - name
                                  description: "Secret with tls.crt, tls.key and ca.crt: what every member shows, and whom it trusts. The certificate has to be for each member's name, such as *.NAME-peers.NAMESPACE.svc, and good for servers and clients."
                                operatorSecretRef:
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
                                  description: "Secret with tls.crt, tls.key and ca.crt: what the operator shows to members, on the client side. The members' own when absent."
                              required:
                                - memberSecretRef
                              description: Secrets that somebody else keeps, in the same namespace. The operator reads them and writes none; what is put into them reaches members without a restart.
                            certManager:
                              type: object
                              properties:
                                issuerRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: "Its name. Example: payments."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                          message: write it like payments
                                      maxLength: 253
                                    kind:
                                      type: string
                                      description: "Issuer, in the same namespace, or ClusterIssuer; or a kind of the group's. Default: Issuer."
                                      pattern: "^[A-Za-z]+$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[A-Za-z]+$')"
                                          message: write it like ClusterIssuer
                                      maxLength: 63
                                    group:
                                      type: string
                                      description: "Its API group. Default: cert-manager.io."
                                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                      x-kubernetes-validations:
                                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                                          message: write it like cert-manager.io
                                      maxLength: 253
                                  required:
                                    - name
                                  description: The issuer that signs.
                                validityHours:
                                  type: integer
                                  format: int32
                                  description: "Life of a certificate; it is renewed after two thirds of it. Default: 2160."
                                  minimum: 1
                                  maximum: 876000
                              required:
                                - issuerRef
                              description: "cert-manager signs: the operator makes a Certificate for each member, for itself and for applications, and cert-manager keeps their Secrets. The issuer is responsible for rotating its CA."
                          x-kubernetes-map-type: atomic
                          x-kubernetes-validations:
                            - rule: "(has(self.selfSigned) ? 1 : 0) + (has(self.provided) ? 1 : 0) + (has(self.certManager) ? 1 : 0) == 1"
                              message: an issuer needs exactly one of selfSigned, provided and certManager
                          description: "Where the certificates come from. Its kind is immutable. Default: {\"selfSigned\":{}}."
                          nullable: true
                      x-kubernetes-validations:
                        - rule: "((has(self.issuer) && has(self.issuer.provided)) == (has(oldSelf.issuer) && has(oldSelf.issuer.provided)) && (has(self.issuer) && has(self.issuer.certManager)) == (has(oldSelf.issuer) && has(oldSelf.issuer.certManager)))"
                          message: "the kind of tls.peer.issuer is immutable: create another StoreCluster, and migrate the data to it"
                      description: "TLS between members, which is always mutual. Default: {}."
                      default: {}
                    extraSANs:
                      type: array
                      items:
                        type: string
                        pattern: "^(([*][.])?[a-z0-9]([-a-z0-9_.]*[a-z0-9])?|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^(([*][.])?[a-z0-9]([-a-z0-9_.]*[a-z0-9])?|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)$')"
                            message: write it like store.example.com
                        maxLength: 253
                      description: Additional DNS names and IP addresses for the server certificates, such as store.example.com for a load balancer. Changing them restarts no member. Ignored for provided certificates.
                      x-kubernetes-list-type: set
                      maxItems: 64
                      nullable: true
                    rotateCABefore:
                      type: string
                      description: "A time, such as 2026-11-27T08:00:00Z. Self-signed CAs that were created before it are rotated, together with their certificates."
                      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,7})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,7})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$')"
                          message: "write it like 2026-11-27T20:34:00Z"
                        - rule: "!self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,7})?(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$') || timestamp(self) >= timestamp('1970-01-01T00:00:00Z')"
                          message: "must be a valid date and time, such as 2026-11-27T20:34:00Z"
                      maxLength: 33
                    caOverlapSeconds:
                      type: integer
                      format: int32
                      description: "How long clients that know only the old self-signed client CA keep working after its rotation starts. The overlap ends earlier if you confirm the rotation, or if the old CA is about to expire. Default: 15552000."
                      minimum: 0
                      maximum: 999999999
                  x-kubernetes-validations:
                    - rule: "!has(self.rotateCABefore) || !has(self.client.issuer) || has(self.client.issuer.selfSigned) || !has(self.peer.issuer) || has(self.peer.issuer.selfSigned)"
                      message: "tls.rotateCABefore applies only to selfSigned issuers: remove it, and rotate the CA at your issuer"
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
                      description: "Where backups are kept. Clusters may share one: each has a folder of its own there."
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
                      description: "The Secret, in the same namespace, with the key that backups are encrypted with: 32 bytes, or these in hexadecimal or base64. Without that key nothing can be restored, so keep it elsewhere, too. With an RSA public key (PEM) behind them only who has the private key can restore, and whoever takes over a member's pod cannot read older backups. Without a Secret unencrypted has to be true."
                    unencrypted:
                      type: boolean
                      description: "Keep backups in clear where encryptionKeySecretRef is absent: whoever reads the location reads the data, and whoever writes there can forge it."
                    fullIntervalSeconds:
                      type: integer
                      format: int32
                      description: From one full backup to the next, whoever had it taken; 21600 (6 hours) when absent. With a StoreBackupSchedule for each night, 90000 leaves full backups to that.
                      minimum: 1
                      maximum: 999999999
                    deltaIntervalSeconds:
                      type: integer
                      format: int32
                      description: How far backups may lag behind the writes between full ones; 2 when absent.
                      minimum: 1
                      maximum: 999999999
                    recoveryPointSeconds:
                      type: integer
                      format: int32
                      description: "How old the newest verified recoverable moment may be. BackupReady is False beyond it. At least 60, as what changes without a write is stored every 30 s. The chart's alert StoreBackupTooOld tells of it (storeoperator_backup_last_recoverable_timestamp_seconds). Default: 300."
                      minimum: 60
                      maximum: 999999999
                    retention:
                      type: object
                      properties:
                        everyMomentDays:
                          type: integer
                          format: int32
                          description: Any moment of so many days before the newest backup can be restored, however many full backups there are; 6 when absent, and 0 when only hourly is given.
                          minimum: 0
                          maximum: 100000
                        hourly:
                          type: integer
                          format: int32
                          description: "Of so many hours that have one the newest full backup, and any moment since the first of these hours; 24 when absent. With a full backup every 6 hours these are 6 days, and more full backups make it fewer: say everyMomentDays."
                          minimum: 0
                          maximum: 100000
                        daily:
                          type: integer
                          format: int32
                          description: Of so many days the newest full backup, which is a single moment; 7 when absent.
                          minimum: 0
                          maximum: 100000
                        weekly:
                          type: integer
                          format: int32
                          description: Of so many weeks the newest full backup; 5 when absent.
                          minimum: 0
                          maximum: 100000
                        minimum:
                          type: integer
                          format: int32
                          description: So many full backups are kept however old they are; 2 when absent.
                          minimum: 1
                          maximum: 100000
                      description: "What is kept. everyMomentDays: 30 is CloudNativePG's retentionPolicy 30d; with hourly, daily and weekly: 0 beside it nothing older is kept. What is absent keeps the agent's own default."
                      nullable: true
                    drill:
                      type: object
                      properties:
                        mode:
                          type: string
                          description: "Automatic: the newest backup is restored from time to time into a scratch folder, opened and compared with the member. None: it is not. One of: Automatic, None. Default: Automatic."
                          enum:
                            - Automatic
                            - None
                        intervalSeconds:
                          type: integer
                          format: int32
                          description: How often; 604800 (a week) when absent.
                          minimum: 1
                          maximum: 999999999
                      description: Restoring the newest backup for practice.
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
                          description: "What the scheduler sets aside for each member, such as cpu: 500m and memory: 1Gi."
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
                          description: "What a member may use at most, such as memory: 4Gi."
                          maxProperties: 64
                          nullable: true
                      x-kubernetes-validations:
                        - rule: "!has(self.requests) || !('cpu' in self.requests) || string(self.requests['cpu']) == '0' || [quantity(string(self.requests['cpu']))].all(q, !q.isLessThan(quantity('1m')) && !q.isGreaterThan(quantity('4096')))"
                          message: requests.cpu must be between 1m and 4096; write it like 500m or 2
                        - rule: "!has(self.limits) || !('cpu' in self.limits) || [quantity(string(self.limits['cpu']))].all(q, !q.isLessThan(quantity('1m')) && !q.isGreaterThan(quantity('4096')))"
                          message: limits.cpu must be between 1m and 4096; write it like 500m or 2
                        - rule: "!has(self.requests) || !('cpu' in self.requests) || !has(self.limits) || !('cpu' in self.limits) || !quantity(string(self.requests['cpu'])).isGreaterThan(quantity(string(self.limits['cpu'])))"
                          message: requests.cpu must not exceed limits.cpu; lower the request or raise the limit
                        - rule: "!has(self.requests) || !('memory' in self.requests) || string(self.requests['memory']) == '0' || [quantity(string(self.requests['memory']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: requests.memory must be between 1Mi and 1Pi; write it like 512Mi or 2Gi
                        - rule: "!has(self.limits) || !('memory' in self.limits) || [quantity(string(self.limits['memory']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: limits.memory must be between 1Mi and 1Pi; write it like 512Mi or 2Gi
                        - rule: "!has(self.requests) || !('memory' in self.requests) || !has(self.limits) || !('memory' in self.limits) || !quantity(string(self.requests['memory'])).isGreaterThan(quantity(string(self.limits['memory'])))"
                          message: requests.memory must not exceed limits.memory; lower the request or raise the limit
                        - rule: "!has(self.requests) || !('ephemeral-storage' in self.requests) || string(self.requests['ephemeral-storage']) == '0' || [quantity(string(self.requests['ephemeral-storage']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: requests.ephemeral-storage must be between 1Mi and 1Pi; write it like 1Gi
                        - rule: "!has(self.limits) || !('ephemeral-storage' in self.limits) || [quantity(string(self.limits['ephemeral-storage']))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: limits.ephemeral-storage must be between 1Mi and 1Pi; write it like 1Gi
                        - rule: "!has(self.requests) || !('ephemeral-storage' in self.requests) || !has(self.limits) || !('ephemeral-storage' in self.limits) || !quantity(string(self.requests['ephemeral-storage'])).isGreaterThan(quantity(string(self.limits['ephemeral-storage'])))"
                          message: requests.ephemeral-storage must not exceed limits.ephemeral-storage; lower the request or raise the limit
                      description: "CPU and memory of the agent in each member's pod. Defaults apply to a resource that has neither a request nor a limit: a tenth of the member's CPU request, a quarter of its CPU limit, a request of 64Mi, and its memory limit (without one, its memory request or 512Mi, whichever is more)."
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
                      description: Most that the agent takes of the node's disk for unfinished backups and drills, such as 20Gi; eight times server.quota when absent. They need up to four times the size of the store. A backup that needs more fails, and says so.
                      x-kubernetes-validations:
                        - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                          message: must be a size between 1Mi and 1Pi; write it like 20Gi
                  required:
                    - target
                  x-kubernetes-validations:
                    - rule: "!has(self.deltaIntervalSeconds) || (has(self.recoveryPointSeconds) ? self.recoveryPointSeconds : 300) >= 2 * self.deltaIntervalSeconds"
                      message: backup.recoveryPointSeconds must be at least twice deltaIntervalSeconds, or each late delta would break it
                    - rule: "!has(self.deltaIntervalSeconds) || !has(self.fullIntervalSeconds) || self.fullIntervalSeconds > self.deltaIntervalSeconds"
                      message: backup.fullIntervalSeconds must be more than deltaIntervalSeconds
                    - rule: "has(self.encryptionKeySecretRef) || (has(self.unencrypted) && self.unencrypted)"
                      message: "backups need encryptionKeySecretRef; to store them without encryption, set unencrypted: true"
                  description: Backups, taken by an agent in each member's pod. None when absent.
                spread:
                  type: array
                  items:
                    type: object
                    properties:
                      key:
                        type: string
                        description: The nodes' label, such as topology.kubernetes.io/zone, kubernetes.io/hostname or example.com/rack.
                        pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$"
                        x-kubernetes-validations:
                          - rule: "self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')"
                            message: write it like topology.kubernetes.io/zone
                        maxLength: 317
                      mode:
                        type: string
                        description: "Preferred spreads evenly where it can. Required leaves a member unscheduled rather than make one zone two members richer than another, or put two onto one node. None does not care. One of: Preferred, Required, None. Default: Preferred."
                        enum:
                          - Preferred
                          - Required
                          - None
                    required:
                      - key
                  description: "What members are spread over, each by a label of nodes. Zones (topology.kubernetes.io/zone) and nodes (kubernetes.io/hostname) are Preferred unless they are named here. Example: key: example.com/rack and mode: Required."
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
                      description: "Quorum keeps a PodDisruptionBudget that lets no drain take the quorum; None keeps none. One of: Quorum, None. Default: Quorum."
                      enum:
                        - Quorum
                        - None
                  description: What node drains may do.
                  nullable: true
                update:
                  type: object
                  properties:
                    order:
                      type: string
                      description: "SafeFirst restarts followers, the youngest first, and the leader last; ByNumber goes from the oldest member to the youngest. A stuck member always comes first. One of: SafeFirst, ByNumber. Default: SafeFirst."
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
                            description: "When it opens, as in a CronJob: minute, hour, day of month, month and day of week, such as 0 2 * * 6 for Saturdays at two."
                            pattern: "^[-0-9A-Za-z*,/?#@ ]+$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^[-0-9A-Za-z*,/?#@ ]+$')"
                                message: "write it like 0 2 * * *"
                              - rule: "self.matches('(?i)^ *(([^ @]+ +){4}[^ @]+|@(hourly|daily|midnight|weekly|monthly|yearly|annually)) *$')"
                                message: "must have five fields and no seconds, such as 0 2 * * *, or be a macro such as @daily"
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
                            description: "Where the schedule's hours are told, by its IANA name, such as Europe/Lisbon. Default: UTC."
                            pattern: "^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$"
                            x-kubernetes-validations:
                              - rule: "self.matches('^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$')"
                                message: write it like Europe/Lisbon
                              - rule: "timestamp('2000-01-01T00:00:00Z').getHours(self) >= 0"
                                message: must be an IANA time zone, such as Europe/Lisbon or UTC
                            maxLength: 64
                          durationSeconds:
                            type: integer
                            format: int32
                            description: How long it stays open, such as 7200.
                            minimum: 60
                            maximum: 604800
                        required:
                          - schedule
                          - durationSeconds
                      description: When members that serve may be restarted or replaced for a change of the spec; at any time when absent. An update that has begun goes on in the next window. Repairs and a StoreRestore do not wait.
                      x-kubernetes-list-type: atomic
                      maxItems: 64
                      nullable: true
                    soakSeconds:
                      type: integer
                      format: int32
                      description: "How long a restarted member must serve before the next is restarted. Default: 5."
                      minimum: 0
                      maximum: 3600
                    memberTimeoutSeconds:
                      type: integer
                      format: int32
                      description: "How long a restarted member may take to serve before the update counts as failed. Default: 600."
                      minimum: 30
                      maximum: 86400
                    onFailure:
                      type: string
                      description: "After memberTimeoutSeconds: Pause leaves the member as it is until the spec changes, Retry restarts it, Rollback brings back the last template from which all members served. One of: Pause, Retry, Rollback. Default: Pause."
                      enum:
                        - Pause
                        - Retry
                        - Rollback
                  description: How members are restarted when their template changes.
                  nullable: true
                healing:
                  type: object
                  properties:
                    mode:
                      type: string
                      description: "Automatic replaces members that are gone; with Manual status names them and a person removes them. One of: Automatic, Manual. Default: Automatic."
                      enum:
                        - Automatic
                        - Manual
                    diskLostAfterSeconds:
                      type: integer
                      format: int32
                      description: "How long a member whose disk is empty or lost is left before it is replaced. Default: 0."
                      minimum: 0
                      maximum: 86400
                    nodeLostAfterSeconds:
                      type: integer
                      format: int32
                      description: "How long a member whose node does not come back is left before it is replaced, from when Kubernetes calls its pod unready. Default: 120."
                      minimum: 10
                      maximum: 86400
                  description: When a member that is gone is replaced by a new one.
                  nullable: true
                services:
                  type: object
                  properties:
                    client:
                      type: object
                      properties:
                        type:
                          type: string
                          description: "How it is reached. One of: ClusterIP, NodePort, LoadBalancer. Default: ClusterIP."
                          enum:
                            - ClusterIP
                            - NodePort
                            - LoadBalancer
                        annotations:
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 4096
                          description: "More annotations, such as example.com/internal: \"true\" for a cloud's load balancer."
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
                                message: write it like payments
                            maxLength: 63
                          description: "More labels, such as team: payments."
                          x-kubernetes-validations:
                            - rule: "self.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                              message: every key must be a qualified name, such as team or example.com/team
                          maxProperties: 64
                          nullable: true
                        ipFamilyPolicy:
                          type: string
                          description: "Addresses of one or of both families; the cluster's default when absent. One of: SingleStack, PreferDualStack, RequireDualStack."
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
                                message: write it like 10.0.0.0/8
                            maxLength: 49
                          description: "Addresses that the load balancer lets in, such as 10.0.0.0/8; all when absent. Pods and nodes reach the members without it: see network.clients."
                          x-kubernetes-list-type: atomic
                          maxItems: 64
                          nullable: true
                        loadBalancerClass:
                          type: string
                          description: The load balancer implementation, such as example.com/internal; the cloud's default when absent. Kubernetes does not allow it to change while type is LoadBalancer.
                          pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$"
                          x-kubernetes-validations:
                            - rule: "self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')"
                              message: write it like example.com/internal
                          maxLength: 317
                        externalTrafficPolicy:
                          type: string
                          description: "Local keeps clients' addresses, and sends them only to members on the node that they came to; Cluster when absent. One of: Cluster, Local."
                          enum:
                            - Cluster
                            - Local
                      x-kubernetes-validations:
                        - rule: "!((has(self.loadBalancerSourceRanges) && self.loadBalancerSourceRanges.size() > 0) || has(self.loadBalancerClass)) || (has(self.type) && self.type == 'LoadBalancer')"
                          message: "services.client.loadBalancerSourceRanges and loadBalancerClass go with type: LoadBalancer"
                        - rule: "!has(self.externalTrafficPolicy) || (has(self.type) && self.type != 'ClusterIP')"
                          message: "services.client.externalTrafficPolicy goes with type: LoadBalancer or NodePort"
                      description: The Service that clients use; it has the StoreCluster's name.
                      nullable: true
                    members:
                      type: object
                      properties:
                        type:
                          type: string
                          description: "How members are reached. A member starts when its load balancer has an address. One of: LoadBalancer. Default: LoadBalancer."
                          enum:
                            - LoadBalancer
                        annotations:
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 4096
                          description: "Annotations of these Services, such as external-dns.alpha.kubernetes.io/ttl: \"60\"."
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
                                message: write it like payments
                            maxLength: 63
                          description: "Labels of these Services, such as exposed: \"true\"."
                          x-kubernetes-validations:
                            - rule: "self.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                              message: every key must be a qualified name, such as team or example.com/team
                          maxProperties: 64
                          nullable: true
                      x-kubernetes-map-type: atomic
                      description: "A Service for each member, whose address the member advertises: for clients outside of Kubernetes that follow the member list. None when absent."
                      nullable: true
                    allowUnauthenticated:
                      type: boolean
                      description: Allow NodePort and LoadBalancer Services without tls.client.mode Mutual or auth. Anyone who reaches them can read and write all data.
                  description: The Services in front of the members.
                  nullable: true
                network:
                  type: object
                  properties:
                    policy:
                      type: string
                      description: "Managed keeps a NetworkPolicy: members alone reach the peers' port, the operator and Prometheus those for metrics and backups, and clients the clients' port. None creates no NetworkPolicy. One of: Managed, None. Default: Managed."
                      enum:
                        - Managed
                        - None
                    clients:
                      type: string
                      description: "Who reaches the clients' port: pods of this namespace, or everybody. Auto is everybody where clients have to prove who they are (tls.client in mode Mutual, or auth) or the Service is reached from outside, and this namespace otherwise. One of: Auto, Namespace, Everywhere. Default: Auto."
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
                                message: write it like payments
                            maxLength: 63
                        required:
                          - name
                      description: "More namespaces whose pods reach the clients' port, such as name: payments."
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      maxItems: 64
                      nullable: true
                  description: Who reaches the members.
                  nullable: true
                monitoring:
                  type: object
                  properties:
                    mode:
                      type: string
                      description: "Annotations puts prometheus.io/scrape, port and path onto pods. PodMonitor makes one for this cluster, which needs the Prometheus operator and the chart's rbac.podMonitors. None does nothing. One of: Annotations, PodMonitor, None. Default: Annotations."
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
                            message: write it like payments
                        maxLength: 63
                      description: "Labels of the PodMonitor, by which a Prometheus selects it, such as release: prometheus."
                      x-kubernetes-validations:
                        - rule: "self.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                          message: every key must be a qualified name, such as team or example.com/team
                      maxProperties: 64
                      nullable: true
                    intervalSeconds:
                      type: integer
                      format: int32
                      description: How often the PodMonitor has members scraped; 15 when absent.
                      minimum: 1
                      maximum: 3600
                  x-kubernetes-validations:
                    - rule: "!(has(self.labels) || has(self.intervalSeconds)) || (has(self.mode) && self.mode == 'PodMonitor')"
                      message: "monitoring.labels and intervalSeconds are a PodMonitor's: write mode: PodMonitor, or leave them out"
                  description: How Prometheus finds the members.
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
                            message: write it like payments
                        maxLength: 63
                      description: "Labels, such as team: payments. Those of the operator's own cannot be overridden."
                      x-kubernetes-validations:
                        - rule: "self.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                          message: every key must be a qualified name, such as team or example.com/team
                        - rule: "self.all(key, !key.startsWith('storecluster.io/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/managed-by']))"
                          message: "the operator sets storecluster.io/* and app.kubernetes.io/name, instance and managed-by; use another key"
                      maxProperties: 64
                      nullable: true
                    annotations:
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 4096
                      description: "Annotations, such as example.com/owner: payments."
                      x-kubernetes-validations:
                        - rule: "self.all(key, key.matches('(?i)^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                          message: every key must be a qualified name, such as team or example.com/team
                        - rule: "self.all(key, !key.startsWith('storecluster.io/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/managed-by']))"
                          message: "the operator sets storecluster.io/* and app.kubernetes.io/name, instance and managed-by; use another key"
                      maxProperties: 64
                      nullable: true
                  description: "Labels and annotations of every object that the operator makes for this cluster, also of pods, which are restarted for it one by one. What an object says itself comes first. For pods alone there is podTemplate.metadata: the members' are the only ones."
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
                                message: write it like payments
                            maxLength: 63
                          description: "Additional labels of the pods, such as team: payments. The operator's own labels cannot be set."
                          x-kubernetes-validations:
                            - rule: "self.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                              message: every key must be a qualified name, such as team or example.com/team
                            - rule: "self.all(key, !key.startsWith('storecluster.io/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/managed-by']))"
                              message: "the operator sets storecluster.io/* and app.kubernetes.io/name, instance and managed-by; use another key"
                          maxProperties: 64
                          nullable: true
                        annotations:
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 4096
                          description: "Additional annotations of the pods, such as example.com/owner: payments."
                          x-kubernetes-validations:
                            - rule: "self.all(key, key.matches('(?i)^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                              message: every key must be a qualified name, such as team or example.com/team
                            - rule: "self.all(key, !key.startsWith('storecluster.io/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/managed-by']))"
                              message: "the operator sets storecluster.io/* and app.kubernetes.io/name, instance and managed-by; use another key"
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
                              - rule: "(!(self.name in ['store', 'backup-agent'] || self.name in ['restore', 'migrate'])) == has(self.image)"
                                message: an added container needs an image; store, backup-agent, restore and migrate take theirs from spec.image
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore', 'migrate']) || !(has(self.command) || has(self.args))"
                                message: the operator sets command and args of this container; pass flags to the store in spec.server.extraArgs
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore', 'migrate']) || !(has(self.restartPolicy) || has(self.terminationMessagePolicy))"
                                message: the operator depends on restartPolicy and terminationMessagePolicy of this container; remove them
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore', 'migrate']) || !has(self.ports) || self.ports.all(p, !(p.containerPort in [2379, 2380, 2381, 2385, 2386]) || !(has(p.name) || has(p.protocol) && p.protocol != 'TCP'))"
                                message: Services and probes refer to the operator's ports by name; remove name and protocol from such a port
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore', 'migrate']) || !has(self.volumeMounts) || self.volumeMounts.all(m, !['/app/', '/data/', '/etc/store/'].exists(path, (m.mountPath + '/').startsWith(path)))"
                                message: /app, /data and /etc/store hold the store's program, data and credentials; choose another mountPath
                              - rule: "self.name != 'store' || !has(self.env) || self.env.all(e, !e.name.startsWith('ETCD_') && !e.name.startsWith('STORE_'))"
                                message: "ETCD_* and STORE_* variables could contradict the operator's flags; use spec.server.extraArgs"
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
                              - rule: "(!(self.name in ['store', 'backup-agent'] || self.name in ['restore', 'migrate'])) == has(self.image)"
                                message: an added container needs an image; store, backup-agent, restore and migrate take theirs from spec.image
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore', 'migrate']) || !(has(self.command) || has(self.args))"
                                message: the operator sets command and args of this container; pass flags to the store in spec.server.extraArgs
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore', 'migrate']) || !(has(self.restartPolicy) || has(self.terminationMessagePolicy))"
                                message: the operator depends on restartPolicy and terminationMessagePolicy of this container; remove them
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore', 'migrate']) || !has(self.ports) || self.ports.all(p, !(p.containerPort in [2379, 2380, 2381, 2385, 2386]) || !(has(p.name) || has(p.protocol) && p.protocol != 'TCP'))"
                                message: Services and probes refer to the operator's ports by name; remove name and protocol from such a port
                              - rule: "!(self.name in ['store', 'backup-agent'] || self.name in ['restore', 'migrate']) || !has(self.volumeMounts) || self.volumeMounts.all(m, !['/app/', '/data/', '/etc/store/'].exists(path, (m.mountPath + '/').startsWith(path)))"
                                message: /app, /data and /etc/store hold the store's program, data and credentials; choose another mountPath
                              - rule: "self.name != 'store' || !has(self.env) || self.env.all(e, !e.name.startsWith('ETCD_') && !e.name.startsWith('STORE_'))"
                                message: "ETCD_* and STORE_* variables could contradict the operator's flags; use spec.server.extraArgs"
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
                              - rule: "!self.name.matches('^(data|switch-over|etcd-credentials|tls-(client|peer)|(backup|restore)-(login|credentials|authority|authorization|volume|key))$')"
                                message: the operator uses a volume with this name for data or credentials; choose another name
                            required:
                              - name
                          maxItems: 128
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                          nullable: true
                      x-kubernetes-validations:
                        - rule: "!has(self.hostname) && !has(self.subdomain)"
                          message: members find each other by hostname and subdomain, which the StatefulSet sets; remove them
                        - rule: "!has(self.activeDeadlineSeconds) && (!has(self.restartPolicy) || self.restartPolicy == 'Always')"
                          message: members run until they are stopped; remove activeDeadlineSeconds and restartPolicy
                        - rule: "!has(self.containers) || self.containers.all(c, !(c.name in ['restore', 'migrate']))"
                          message: restore and migrate are the operator's init containers; move the entry to initContainers or rename it
                        - rule: "!has(self.initContainers) || self.initContainers.all(c, !(c.name in ['store', 'backup-agent']))"
                          message: store and backup-agent are the operator's containers; move the entry to containers or rename it
                      description: "A Kubernetes PodSpec, such as nodeSelector: {disk: ssd}; see kubectl explain pod.spec. It is merged over the operator's like a strategic merge patch. The containers store and backup-agent and the init containers restore and migrate are the operator's: an entry with such a name changes that container, except for its image, command and args. Other entries are added."
                      nullable: true
                  description: A pod template, as in a StatefulSet, that is merged over the members' pods.
                  nullable: true
              x-kubernetes-validations:
                - rule: "!has(self.version) || !has(self.image) || !self.image.matches(':[^/]+$') || (self.image + '@').contains(':' + self.version + '@')"
                  message: "version does nothing beside an image with a tag or digest of its own: leave one of them out"
                - rule: "self.tls.client.mode == 'Mutual' || has(self.auth) || !has(self.services) || (has(self.services.allowUnauthenticated) && self.services.allowUnauthenticated) || !(has(self.services.members) || (has(self.services.client) && has(self.services.client.type) && self.services.client.type != 'ClusterIP'))"
                  message: "a NodePort or LoadBalancer Service would expose all data without authentication: set tls.client.mode to Mutual, add auth, or set services.allowUnauthenticated to true"
                - rule: "!has(self.server) || !has(self.server.quota) || 5.0 * quantity(string(self.server.quota)).asApproximateFloat() <= 4.0 * quantity(has(self.storage) && has(self.storage.size) ? string(self.storage.size) : '8Gi').asApproximateFloat()"
                  message: "server.quota must not exceed 80% of storage.size (default 8Gi), because the log shares the volume; lower the quota or raise the size"
              description: What is wanted. The operator never writes here.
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
                  description: The spec's generation that this status answers to.
                phase:
                  type: string
                  description: "A summary for display: Pending, Bootstrapping, Restoring, Following, Running, Scaling, Updating, Degraded, Unavailable, Stalled, Full, RolledBack, Suspending, Suspended, Resuming, Paused, Invalid or Deleting. Automation should read conditions."
                operator:
                  type: string
                  description: "Who looks after it: namespace and name of its operator's Lease, such as store-system/store-operator. Of several installations one looks after a namespace, and the others leave it alone."
                successor:
                  type: string
                  description: "The Lease of another operator, which may not read that of `operator` and asks here whether that one still runs. The one that runs takes this out at once. Without an answer the other one takes over after two minutes."
                epoch:
                  type: integer
                  format: int32
                  description: "How often the cluster has begun: 1 when absent, and one more with each StoreRestore."
                clusterID:
                  type: string
                  description: The store's own cluster id (hexadecimal), latched when the cluster formed. Members with another id are refused.
                formationTime:
                  type: string
                  format: date-time
                  description: When the first member formed the cluster. From then on no member may ever form one again.
                replicas:
                  type: integer
                  format: int32
                  description: Members that exist, for the scale subresource.
                selector:
                  type: string
                  description: Label selector of the members' pods, for the scale subresource.
                readyReplicas:
                  type: integer
                  format: int32
                  description: Voting members that serve.
                voters:
                  type: integer
                  format: int32
                  description: Members that vote, by the store's own list when it was last read.
                term:
                  type: integer
                  format: int64
                  description: "Raft's term: it grows with each election."
                leader:
                  type: string
                  description: Name of the member that leads; absent when none is known.
                endpoints:
                  type: array
                  items:
                    type: string
                  description: "Where clients connect, once the cluster has formed: the Service inside Kubernetes, such as https://orders.shop.svc:2379, and a load balancer's address where there is one."
                  x-kubernetes-list-type: set
                clientSecretName:
                  type: string
                  description: "The Secret that applications mount to connect: tls.crt, tls.key and ca.crt. Absent where clients speak in clear, or bring certificates that are not made here."
                version:
                  type: string
                  description: The lowest version that a member reports.
                restartedAt:
                  type: string
                  description: The value of the annotation kubectl.kubernetes.io/restartedAt, once all members have restarted for it.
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
                        description: Learner while it catches up without a vote; absent otherwise.
                      state:
                        type: string
                        description: Ready, Starting, NotReady, Failed, Missing or Leaving.
                      node:
                        type: string
                        description: Node that the pod runs on.
                      claimMissing:
                        type: boolean
                        description: True while its PVC, data-NAME-0, does not exist.
                      externalAddress:
                        type: string
                        description: Where clients outside of Kubernetes reach it, with spec.services.members.
                      version:
                        type: string
                        description: Version that the member reports, if it differs from status.version.
                      reason:
                        type: string
                        description: Why it is not Ready, in one word.
                      message:
                        type: string
                        description: Why it is not Ready, in a sentence.
                    required:
                      - name
                      - state
                  description: The members one by one.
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
                        description: When it was gone.
                      reason:
                        type: string
                        description: "Why, in one word: NodeLost, DiskLost, DiskDamaged, ScaledDown, StorageClassChanged, RemovedElsewhere, ReplacedOnRequest, Restored or Repaired."
                      message:
                        type: string
                        description: Why, in a sentence.
                    required:
                      - name
                      - reason
                  description: The last five members that were given up, the newest first, and why. Their numbers are never used again.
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
                          description: The Secret that contains it.
                        notAfter:
                          type: string
                          format: date-time
                          description: When it expires.
                        renewalTime:
                          type: string
                          format: date-time
                          description: "When it is due for renewal: after two thirds of its lifetime."
                      required:
                        - secretName
                        - notAfter
                        - renewalTime
                      description: The certificate or CA that has to be renewed next.
                    loaded:
                      type: string
                      description: Fingerprints of the certificates that members have presented. It saves the operator further handshakes.
                    clientCARotation:
                      type: object
                      properties:
                        phase:
                          type: string
                          description: Announcing (members start to trust the new CA), WaitingForClients (clients can use either CA), Reissuing (members get certificates from the new CA) or Retiring (the old CA is removed).
                        replaces:
                          type: string
                          description: Key ID of the old CA. Confirm the rotation with this value in storecluster.io/confirm-ca-rotation.
                        reason:
                          type: string
                          description: Why the CA is rotated.
                        startTime:
                          type: string
                          format: date-time
                          description: When the rotation started.
                        overlapEndTime:
                          type: string
                          format: date-time
                          description: "In WaitingForClients: when the rotation continues without confirmation."
                      required:
                        - phase
                        - replaces
                      description: The rotation of the client CA, while one is in progress.
                    peerCARotation:
                      type: object
                      properties:
                        phase:
                          type: string
                          description: Announcing (members start to trust the new CA), WaitingForClients (clients can use either CA), Reissuing (members get certificates from the new CA) or Retiring (the old CA is removed).
                        replaces:
                          type: string
                          description: Key ID of the old CA. Confirm the rotation with this value in storecluster.io/confirm-ca-rotation.
                        reason:
                          type: string
                          description: Why the CA is rotated.
                        startTime:
                          type: string
                          format: date-time
                          description: When the rotation started.
                        overlapEndTime:
                          type: string
                          format: date-time
                          description: "In WaitingForClients: when the rotation continues without confirmation."
                      required:
                        - phase
                        - replaces
                      description: The rotation of the peer CA, while one is in progress.
                  description: What is encrypted, and the certificates.
                backup:
                  type: object
                  properties:
                    location:
                      type: string
                      description: Where backups are kept.
                    publicKey:
                      type: string
                      description: "Backups are encrypted for this public key, and only who has its private key can restore them: the first 16 digits that openssl pkey -in FILE -pubout -outform DER | sha256sum prints. Absent where one key does both."
                    recoverableFrom:
                      type: string
                      format: date-time
                      description: Every moment since can be restored, until recoverableUntil.
                    olderMoments:
                      type: array
                      items:
                        type: object
                        properties:
                          from:
                            type: string
                            format: date-time
                            description: The moment, or the first of several.
                          until:
                            type: string
                            format: date-time
                            description: Every moment up to this one can be restored, too; absent for a single one.
                        required:
                          - from
                      description: "What can be restored of before: single moments, oldest first. The last hundred of them."
                      x-kubernetes-list-type: atomic
                    recoverableUntil:
                      type: string
                      format: date-time
                      description: Everything that was acknowledged before can be restored. By itself it is written when it has moved by half of spec.backup.recoveryPointSeconds; the agents' metrics have it to the second.
                    recoverableRevision:
                      type: integer
                      format: int64
                      description: The revision that goes with it.
                    fulls:
                      type: integer
                      format: int32
                      description: Full backups that are there.
                    lastFull:
                      type: object
                      properties:
                        id:
                          type: string
                          description: Its name at the location.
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
                      required:
                        - id
                      description: The newest full backup.
                    lastDrill:
                      type: object
                      properties:
                        time:
                          type: string
                          format: date-time
                          description: When it was.
                        passed:
                          type: boolean
                          description: Whether the backup was restored, opened, and found to be what the member had.
                        revision:
                          type: integer
                          format: int64
                          description: The revision that was restored.
                        seconds:
                          type: integer
                          format: int64
                          description: How long it took.
                        message:
                          type: string
                          description: What was wrong, or was not tried; absent when there is nothing to say.
                      description: The last time that a backup was restored for practice.
                    lastPassedDrill:
                      type: string
                      format: date-time
                      description: When a drill last passed.
                  description: The backups, as the agents found them.
                etcd:
                  type: object
                  properties:
                    clusterID:
                      type: string
                      description: The id (hexadecimal) of the etcd that is copied.
                    revision:
                      type: integer
                      format: int64
                      description: The revision that etcd is at.
                    copiedRevision:
                      type: integer
                      format: int64
                      description: The revision that the copy is at; absent until there is one.
                    lagRevisions:
                      type: integer
                      format: int64
                      description: Revisions that the copy has yet to take over.
                    lagSeconds:
                      type: integer
                      format: int64
                      description: The copy has everything that was written longer ago than this.
                    observationTime:
                      type: string
                      format: date-time
                      description: When these numbers were taken. They alone are written at most every 30 seconds.
                  description: "With spec.bootstrap.etcd, until the cluster has taken its place: how far the copy is."
                formerClusterID:
                  type: string
                  description: The store's id of the cluster that the last StoreRestore gave up, under which its backups are.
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
                        description: Raft's term that it has seen.
                      index:
                        type: integer
                        format: int64
                        description: The last entry of the log that it has applied.
                      revision:
                        type: integer
                        format: int64
                        description: The newest revision that it holds.
                      lastWriteTime:
                        type: string
                        format: date-time
                        description: When something was last written to its log. What was written later is not on its disk.
                    required:
                      - name
                  description: "While there is no quorum: what each member that answers has, the best first."
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                keptVolumes:
                  type: array
                  items:
                    type: object
                    properties:
                      claimName:
                        type: string
                        description: Name of the volume claim.
                      clusterID:
                        type: string
                        description: The store's id (hexadecimal) of the cluster whose data it holds; absent when that never formed, or is not known.
                      message:
                        type: string
                        description: Why it is there.
                    required:
                      - claimName
                      - message
                  description: Volume claims of this name that no member uses. A StoreCluster that is made anew goes on with those of the cluster that served last; spec.bootstrap.ignoreVolumesOf starts beside them.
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
                        description: The planner's rule that declined.
                      reason:
                        type: string
                        description: Why, in one word.
                      message:
                        type: string
                        description: Why, in a sentence.
                    required:
                      - rule
                      - reason
                  description: What the operator would do but may not yet, and why.
                  x-kubernetes-list-type: atomic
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
                  description: Ready, Available, StorageHealthy and CertificatesReady; AuthReady with spec.auth; BackupReady with spec.backup. Reconciling, Stalled, Degraded and UpdatePending are present only while True.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                journal:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: "The operator's own notes, by which it goes on where it stopped. They change without notice: read nothing here."
              description: What the operator saw last.
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: "size(self.metadata.name) <= 40"
              message: "metadata.name must be at most 40 characters: the names of pods and volumes are made from it"
            - rule: "!self.metadata.name.contains('.')"
              message: "metadata.name must not contain a dot: it is a part of DNS names of one label"
            - rule: "self.metadata.name.matches('^[a-z]')"
              message: "metadata.name must begin with a letter: Services are named after it"
            - rule: "!self.metadata.name.endsWith('-peers')"
              message: "metadata.name must not end in -peers: another cluster's headless Service could have that name"
            - rule: "!self.metadata.name.matches('-[0-9]+-client$')"
              message: "metadata.name must not end in a number and -client: the Service of another cluster's member could have that name"
