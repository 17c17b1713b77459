# Generated from operator/Operator.Api: change the classes there, then run `make crds`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storebackupschedules.storecluster.io
  annotations:
    helm.sh/resource-policy: keep
    storecluster.io/schema-hash: "93d37a5016afc1ce"
spec:
  group: storecluster.io
  names:
    kind: StoreBackupSchedule
    listKind: StoreBackupScheduleList
    plural: storebackupschedules
    singular: storebackupschedule
    shortNames:
      - stbs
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
        - name: Schedule
          type: string
          jsonPath: ".spec.schedule"
          description: The cron expression
        - name: Zone
          type: string
          jsonPath: ".spec.timeZone"
          description: Where its hours are told
        - name: Scheduled
          type: string
          jsonPath: ".status.conditions[?(@.type=='Scheduled')].status"
          description: Whether there will be more
        - name: Last
          type: date
          jsonPath: ".status.lastScheduleTime"
          description: The last time that a StoreBackup was made for
        - name: Succeeded
          type: date
          jsonPath: ".status.lastSuccessfulTime"
          description: When the last one succeeded
        - name: Age
          type: date
          jsonPath: ".metadata.creationTimestamp"
        - name: Message
          type: string
          jsonPath: ".status.conditions[?(@.type=='Scheduled')].message"
          description: What comes next, or what is wrong
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: StoreBackupSchedule has full backups of a StoreCluster taken at the times of a cron expression, each as a StoreBackup.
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
                schedule:
                  type: string
                  description: "Minute, hour, day of month, month and day of week, such as 0 2 * * *, or a word such as @daily. Where both days are limited, one of them has to fit, as in a CronJob."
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
                  description: "Where the schedule's hours are told, by its IANA name, such as Europe/Lisbon. An hour that daylight saving skips is made up for at its end, and one that comes twice counts once. Default: UTC."
                  pattern: "^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$')"
                      message: write it like Europe/Lisbon
                    - rule: "timestamp('2000-01-01T00:00:00Z').getHours(self) >= 0"
                      message: must be an IANA time zone, such as Europe/Lisbon or UTC
                  maxLength: 64
                suspend:
                  type: boolean
                  description: No StoreBackup is made while it is set, nor afterwards for the times in between. Those under way go on.
                immediate:
                  type: boolean
                  description: The first StoreBackup is made at once, and not only at the schedule's first time.
                concurrencyPolicy:
                  type: string
                  description: "Forbid: a time is skipped while the StoreBackup before it is still under way. There is no other policy, for an agent takes one backup at a time. One of: Forbid. Default: Forbid."
                  enum:
                    - Forbid
                startingDeadlineSeconds:
                  type: integer
                  format: int32
                  description: "A time that was missed by more than so many seconds, as when no operator ran, is skipped. Of several missed ones only the last is made up for, however late it is when this is absent. Example: 7200."
                  minimum: 10
                  maximum: 31536000
                historyLimit:
                  type: object
                  properties:
                    succeeded:
                      type: integer
                      format: int32
                      description: "Of those that succeeded, the last so many. Default: 5."
                      minimum: 0
                      maximum: 1000
                    failed:
                      type: integer
                      format: int32
                      description: "Of those that failed, the last so many. Default: 5."
                      minimum: 0
                      maximum: 1000
                  description: "How many StoreBackups that ended are kept. At the location nothing is removed with them: that is spec.backup.retention of the StoreCluster."
                  nullable: true
                timeoutSeconds:
                  type: integer
                  format: int32
                  description: "After so many seconds a StoreBackup has failed. Default: 3600."
                  minimum: 60
                  maximum: 604800
              required:
                - clusterRef
                - schedule
              description: What is wanted.
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The spec's generation that this status answers to.
                inForce:
                  type: string
                  description: The schedule and zone that times are counted by; absent while it is suspended.
                settledUntil:
                  type: string
                  format: date-time
                  description: "Times up to this one are settled: a StoreBackup was made, or the time was skipped, or the schedule was not in force."
                lastScheduleTime:
                  type: string
                  format: date-time
                  description: The last time that a StoreBackup was made for.
                nextScheduleTime:
                  type: string
                  format: date-time
                  description: The next time that one is to be made for.
                lastSuccessfulTime:
                  type: string
                  format: date-time
                  description: When the last one that succeeded was seen to have.
                active:
                  type: array
                  items:
                    type: string
                  description: Names of those that are under way.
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
                  description: "Scheduled: True while there will be more. The message says what comes next, what was skipped, or what is wrong. Reconciling and then Stalled are present while user action is needed."
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: What became of it.
              default:
                observedGeneration: -1
          required:
            - spec
          x-kubernetes-validations:
            - rule: "size(self.metadata.name) <= 240"
              message: metadata.name must be at most 240 characters, because the names of StoreBackups are derived from it
