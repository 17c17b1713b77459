# Generated from operator/Operator.Api: change the classes there, then run `make crds`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storetenants.storecluster.io
  annotations:
    helm.sh/resource-policy: keep
    storecluster.io/schema-hash: "09481dabae85db66"
spec:
  group: storecluster.io
  names:
    kind: StoreTenant
    listKind: StoreTenantList
    plural: storetenants
    singular: storetenant
    shortNames:
      - stt
  scope: Namespaced
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
          description: Whether the tenant is served, or is suspended as its spec requests
        - name: Cluster
          type: string
          jsonPath: ".status.clusterRef.name"
          description: The StoreCluster that serves the tenant
        - name: Used
          type: string
          jsonPath: ".status.usage.size"
          description: Size of the current keys and values
        - name: Quota
          type: string
          jsonPath: ".status.quota"
          description: The quota in effect
        - name: Reason
          type: string
          jsonPath: ".status.conditions[0].reason"
          description: Reason of the first condition
        - name: Age
          type: date
          jsonPath: ".metadata.creationTimestamp"
        - name: Keys
          type: integer
          jsonPath: ".status.usage.keys"
          description: Number of keys
          priority: 1
        - name: Endpoint
          type: string
          jsonPath: ".status.endpoints[0]"
          description: The client URL
          priority: 1
        - name: Message
          type: string
          jsonPath: ".status.conditions[0].message"
          description: Details
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: StoreTenant is an isolated keyspace in a StoreCluster, with its own endpoint, credentials and quota.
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
                      description: "Name of the StoreCluster. Example: shared."
                      pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')"
                          message: must have a valid format, such as shared
                      maxLength: 40
                    namespace:
                      type: string
                      description: "Namespace of the StoreCluster. If omitted, the namespace of the StoreTenant is used. Example: stores."
                      pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')"
                          message: must have a valid format, such as stores
                      maxLength: 63
                  required:
                    - name
                  description: The StoreCluster that hosts the tenant. It must have spec.auth, serve TLS and allow this namespace in spec.tenants. Changing this field moves the tenant to that cluster, with the same endpoint and credentials.
                quota:
                  anyOf:
                    - enum:
                        - a fraction in quotes ('0.5') or with a unit (500m)
                    - multipleOf: 1
                  minimum: 0
                  pattern: "^\\+?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$"
                  maxLength: 32
                  x-kubernetes-int-or-string: true
                  description: Maximum size of the tenant's current keys and values, such as 500Mi. History does not count. At the quota, new keys are rejected with NOSPACE. If omitted, the cluster's spec.tenants.defaultQuota applies.
                  x-kubernetes-validations:
                    - rule: "isQuantity(string(self)) && [quantity(string(self))].all(q, !q.isLessThan(quantity('1Mi')) && !q.isGreaterThan(quantity('1Pi')))"
                      message: must be a size between 1Mi and 1Pi, such as 500Mi
                limits:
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
                  description: Limits that replace the cluster's spec.tenants.defaultLimits. They must not exceed the cluster's spec.tenants.maxLimits.
                  nullable: true
                suspend:
                  type: boolean
                  description: If true, the store rejects the tenant's requests, but keeps its keys and leases. This field cannot resume a tenant that the cluster's administrator has suspended.
                secret:
                  type: object
                  properties:
                    name:
                      type: string
                      description: "Name of the Secret, which must not exist yet. For the ClusterAPI format, this is the name of the Cluster API cluster. Example: shop-etcd."
                      pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                          message: must have a valid format, such as shop-etcd
                      maxLength: 63
                    format:
                      type: string
                      description: "The keys of the Secret. TLS has ca.crt, tls.crt and tls.key. EtcdClient has etcd-client-ca.crt, etcd-client.crt and etcd-client.key. Password has username, password and ca.crt. ClusterAPI creates the Secrets NAME-apiserver-etcd-client (tls.crt and tls.key) and NAME-etcd (the CA as tls.crt). One of: TLS, EtcdClient, ClusterAPI, Password. Default: TLS."
                      default: TLS
                      enum:
                        - TLS
                        - EtcdClient
                        - ClusterAPI
                        - Password
                  required:
                    - name
                  description: The Secret in this namespace to which the operator writes the credentials. This field is immutable.
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: secret is immutable; set deletionPolicy to Retain, then delete and recreate the StoreTenant, which keeps its data
                deletionPolicy:
                  type: string
                  description: "Determines what happens to the data when the StoreTenant is deleted. Retain keeps the data for a new StoreTenant with the same namespace and name. The credentials are revoked in both cases. One of: Retain, Delete. Default: Retain."
                  default: Retain
                  enum:
                    - Retain
                    - Delete
              required:
                - clusterRef
                - secret
              description: The desired state of the tenant.
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the spec that this status describes.
                clusterRef:
                  type: object
                  properties:
                    name:
                      type: string
                      description: "Name of the StoreCluster. Example: shared."
                      pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"
                      maxLength: 40
                    namespace:
                      type: string
                      description: "Namespace of the StoreCluster. If omitted, the namespace of the StoreTenant is used. Example: stores."
                      pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                      maxLength: 63
                  required:
                    - name
                  description: The StoreCluster that serves the tenant. It differs from spec.clusterRef until a move has switched over.
                move:
                  type: object
                  properties:
                    source:
                      type: object
                      properties:
                        name:
                          type: string
                          description: "Name of the StoreCluster. Example: shared."
                          pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"
                          maxLength: 40
                        namespace:
                          type: string
                          description: "Namespace of the StoreCluster. If omitted, the namespace of the StoreTenant is used. Example: stores."
                          pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                          maxLength: 63
                      required:
                        - name
                      description: The StoreCluster that the tenant is leaving.
                    target:
                      type: object
                      properties:
                        name:
                          type: string
                          description: "Name of the StoreCluster. Example: shared."
                          pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"
                          maxLength: 40
                        namespace:
                          type: string
                          description: "Namespace of the StoreCluster. If omitted, the namespace of the StoreTenant is used. Example: stores."
                          pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                          maxLength: 63
                      required:
                        - name
                      description: The StoreCluster to which the tenant is moving.
                    phase:
                      type: string
                      description: "The phase of the move. In Copying and SwitchingOver, the move can still be canceled. In Draining, the target serves the tenant, and the source's copy is about to be deleted. One of: Copying, SwitchingOver, Draining, Canceling."
                      enum:
                        - Copying
                        - SwitchingOver
                        - Draining
                        - Canceling
                    phaseTime:
                      type: string
                      format: date-time
                      description: Time at which the phase began. In Draining, it is the time at which the Service pointed to the target.
                    operation:
                      type: integer
                      format: int64
                      description: Identifies the copy in the target's store. It is set when a switchover is requested.
                    previousAttempt:
                      type: integer
                      format: int64
                      description: Identifies the target's last switchover attempt before the current one, or is 0 if there was none.
                    progress:
                      type: object
                      properties:
                        copiedBytes:
                          type: integer
                          format: int64
                          description: Bytes copied so far. Absent once the initial copy is complete.
                        totalBytes:
                          type: integer
                          format: int64
                          description: The estimated size of the initial copy, in bytes. Absent once that copy is complete.
                        lagMilliseconds:
                          type: integer
                          format: int64
                          description: How far the target is behind the source, in milliseconds. Absent until the initial copy is complete.
                        updateTime:
                          type: string
                          format: date-time
                          description: Time at which these values were read.
                      description: The progress of the replication. It is updated about every five seconds.
                  required:
                    - source
                    - target
                    - phase
                  description: The move to another StoreCluster that is in progress, if any.
                tenantName:
                  type: string
                  description: The tenant's name in the store, for store tenant commands and in the tenant label of metrics. Once it is set, the operator does not create the tenant again.
                suspended:
                  type: boolean
                  description: True if the tenant is suspended, either by spec.suspend or with store tenant suspend.
                user:
                  type: string
                  description: The user that the credentials authenticate as.
                endpoints:
                  type: array
                  items:
                    type: string
                  description: "The client URLs, such as https://shop-tenant.shop.svc:2379. The credentials are valid only for these URLs."
                  x-kubernetes-list-type: set
                quota:
                  type: string
                  description: The quota in effect, such as 500Mi. Absent if the tenant has no quota.
                usage:
                  type: object
                  properties:
                    bytes:
                      type: integer
                      format: int64
                      description: Size of the current keys, values and leases, in bytes. This size counts toward the quota.
                    size:
                      type: string
                      description: The same size, rounded for display, such as 12.5Mi.
                    keys:
                      type: integer
                      format: int64
                      description: Number of keys.
                    leases:
                      type: integer
                      format: int64
                      description: Number of leases.
                    updateTime:
                      type: string
                      format: date-time
                      description: Time at which these values were read.
                  description: The tenant's usage. To limit writes to the API server, small changes are reported only every ten minutes.
                passwordVersion:
                  type: string
                  description: The versions of the Secret and the cluster for which the password was set. Only for the Password format.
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
                  description: The client certificate or CA of the tenant that is due for renewal first. For the CA, notAfter is the time at which its successor takes over.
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
                  description: "Conditions of the tenant. Ready is always present. Reconciling, Stalled and Degraded are present only while True. During a move, Reconciling or Stalled describes it. Degraded means that the tenant uses at least 90% of its quota."
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: Most recently observed status of the tenant.
              default:
                observedGeneration: -1
          required:
            - spec
          x-kubernetes-validations:
            - rule: "size(self.metadata.name) <= 56 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')"
              message: metadata.name must start with a letter, contain no dot and have at most 56 characters, because the name of a Service is derived from it
