# Generated from operator/Operator.Api: change the classes there, then run `make crds`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storebackupschedules.storecluster.io
  annotations:
    helm.sh/resource-policy: keep
    storecluster.io/schema-hash: "89d9925b9d226a4e"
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
          description: Name of the StoreCluster
        - name: Schedule
          type: string
          jsonPath: ".spec.schedule"
          description: The cron expression
        - name: Zone
          type: string
          jsonPath: ".spec.timeZone"
          description: Time zone of the schedule
        - name: Scheduled
          type: string
          jsonPath: ".status.conditions[?(@.type=='Scheduled')].status"
          description: Whether further backups are scheduled
        - name: Last
          type: date
          jsonPath: ".status.lastScheduleTime"
          description: Scheduled time of the latest StoreBackup
        - name: Succeeded
          type: date
          jsonPath: ".status.lastSuccessfulTime"
          description: Time of the latest successful backup
        - name: Age
          type: date
          jsonPath: ".metadata.creationTimestamp"
        - name: Message
          type: string
          jsonPath: ".status.conditions[?(@.type=='Scheduled')].message"
          description: Details about the next run or the failure
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: StoreBackupSchedule takes full backups of a StoreCluster on a cron schedule, by creating a StoreBackup for each run.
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
                schedule:
                  type: string
                  description: "A cron expression (minute, hour, day of month, month and day of week) such as 0 2 * * *, or a macro such as @daily. As in a CronJob, if both day fields are restricted, a day matches if either field matches."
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
                  description: "IANA time zone of the schedule, such as Europe/Lisbon. If daylight saving time skips a scheduled time, the backup runs at the end of the skipped hour. If a scheduled time occurs twice, the backup runs only once. Default: UTC."
                  pattern: "^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$"
                  x-kubernetes-validations:
                    - rule: "self.matches('^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$')"
                      message: must have a valid format, such as Europe/Lisbon
                    - rule: "timestamp('2000-01-01T00:00:00Z').getHours(self) >= 0"
                      message: must be an IANA time zone, such as Europe/Lisbon or UTC
                  maxLength: 64
                suspend:
                  type: boolean
                  description: Suspends the schedule. Runs that fall in the suspended period are skipped and are not started later. Backups that are already running continue.
                immediate:
                  type: boolean
                  description: Creates the first StoreBackup immediately instead of waiting for the first scheduled time.
                concurrencyPolicy:
                  type: string
                  description: "With the Forbid policy, a run is skipped if the previous StoreBackup is still in progress. It is the only policy, because an agent takes one backup at a time. One of: Forbid. Default: Forbid."
                  enum:
                    - Forbid
                startingDeadlineSeconds:
                  type: integer
                  format: int32
                  description: "Deadline in seconds for starting a run that missed its scheduled time, for example because the operator was down. If several runs were missed, only the latest is started. If omitted, there is no deadline. Example: 7200."
                  minimum: 10
                  maximum: 31536000
                historyLimit:
                  type: object
                  properties:
                    succeeded:
                      type: integer
                      format: int32
                      description: "Number of successful StoreBackups to keep. Default: 5."
                      minimum: 0
                      maximum: 1000
                    failed:
                      type: integer
                      format: int32
                      description: "Number of failed StoreBackups to keep. Default: 5."
                      minimum: 0
                      maximum: 1000
                  description: Number of finished StoreBackup objects to keep. Deleting them does not remove data from the backup target, which is governed by spec.backup.retention of the StoreCluster.
                  nullable: true
                timeoutSeconds:
                  type: integer
                  format: int32
                  description: "Number of seconds after which each StoreBackup is marked as failed. Default: 3600."
                  minimum: 60
                  maximum: 604800
              required:
                - clusterRef
                - schedule
              description: Specification of the schedule.
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the spec that this status describes.
                activeSchedule:
                  type: string
                  description: The cron expression and time zone that are in effect. Absent while the schedule is suspended.
                processedUntil:
                  type: string
                  format: date-time
                  description: The time up to which the schedule has been processed. For each scheduled run until then, a StoreBackup was created, the run was skipped, or the schedule was not in effect.
                lastScheduleTime:
                  type: string
                  format: date-time
                  description: The most recent scheduled time for which a StoreBackup was created.
                nextScheduleTime:
                  type: string
                  format: date-time
                  description: The next scheduled time.
                lastSuccessfulTime:
                  type: string
                  format: date-time
                  description: Time at which the latest successful StoreBackup completed.
                active:
                  type: array
                  items:
                    type: string
                  description: Names of the StoreBackups that are in progress.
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
                  description: Conditions of the schedule. Scheduled is True while further backups are scheduled, and its message describes the next run, a skipped run, or an error. If user action is needed, Reconciling is set first and Stalled is set later.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: Most recently observed status of the schedule.
              default:
                observedGeneration: -1
          required:
            - spec
          x-kubernetes-validations:
            - rule: "size(self.metadata.name) <= 240"
              message: metadata.name must be at most 240 characters, because the names of StoreBackups are derived from it
