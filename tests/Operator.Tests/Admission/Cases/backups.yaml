# See sizes.yaml for the format.

- spec: {backup: {target: {s3: {bucket: backups}}, unencrypted: true, resources: {limits: {memory: 64Mi}}}}
  rejected: 'limits.memory must be at least 256Mi'

# Backup targets.
- spec: {backup: {target: {s3: {bucket: backups, prefix: etcd/}}, unencrypted: true}}
- spec: {backup: {target: {s3: {bucket: backups, prefix: /etcd, endpoint: 'https://minio.example:9000/'}}, unencrypted: true}}
- spec: {backup: {target: {s3: {bucket: backups, prefix: '', endpoint: '', region: ''}}, unencrypted: true}}
- spec: {backup: {target: {s3: {bucket: backups, endpoint: 'http://[fd00::1]:9000', region: GRA}}, unencrypted: true}}
- spec: {backup: {target: {s3: {bucket: backups, prefix: a/../b}}, unencrypted: true}}
  rejected: 'such as backups/payments'
- spec: {backup: {target: {s3: {bucket: backups, endpoint: minio}}, unencrypted: true}}
  rejected: 'such as https://'
- spec: {backup: {target: {s3: {bucket: backups, serverSideEncryption: {algorithm: AES256, kmsKeyID: a}}}, unencrypted: true}}
  rejected: 'kmsKeyID requires algorithm'
- spec: {backup: {target: {}, unencrypted: true}}
  rejected: "one of 's3', 'azure', 'gcs' and 'volume'"
- spec: {backup: {target: {s3: {bucket: backups}, volume: {claimName: backups}}, unencrypted: true}}
  rejected: "one of 's3', 'azure', 'gcs' and 'volume'"

# Encryption and intervals.
- spec: {backup: {target: {s3: {bucket: backups}}}}
  rejected: 'set unencrypted: true'
- spec: {backup: {target: {s3: {bucket: backups}}, unencrypted: false}}
  rejected: 'set unencrypted: true'
- spec: {backup: {target: {s3: {bucket: backups}}, encryptionKeySecretRef: {name: key}}}
- spec: {backup: {target: {volume: {claimName: backups}}, unencrypted: true, incrementalIntervalSeconds: 180}}
  rejected: 'at least twice'
- spec: {backup: {target: {volume: {claimName: backups}}, unencrypted: true, fullIntervalSeconds: 60, incrementalIntervalSeconds: 120}}
  rejected: 'greater than incrementalIntervalSeconds'

# Bootstrap.
- spec: {bootstrap: {restore: {from: {volume: {claimName: backups}}, time: '2026-11-27T20:34:00Z'}}}
- spec: {bootstrap: {restore: {from: {volume: {claimName: backups}}, time: '2026-02-31T20:34:00Z'}}}
  rejected: 'valid date and time'
- spec: {bootstrap: {restore: {from: {volume: {claimName: backups}}, time: yesterday}}}
  rejected: 'valid format, such as 2026'
- spec: {bootstrap: {restore: {from: {volume: {claimName: backups}}, revision: 7, time: '2026-11-27T20:34:00Z'}}}
  rejected: "both 'time' and 'revision'"
- spec: {bootstrap: {restore: {revision: 7}}}
  rejected: "one of 'backupRef', 'from' and 'snapshot'"
- spec: {bootstrap: {restore: {backupRef: {name: nightly}, from: {volume: {claimName: backups}}}}}
  rejected: "one of 'backupRef', 'from' and 'snapshot'"
- spec: {bootstrap: {restore: {backupRef: {name: nightly}, backupSetID: cafe}}}
  rejected: 'backupSetID cannot be combined with backupRef'
- spec: {bootstrap: {restore: {snapshot: {url: 'https://files.example/a.db'}, revision: 7}}}
  rejected: "omit 'backupSetID'"
- spec: {bootstrap: {restore: {snapshot: {path: a.db}}}}
  rejected: "one of 'url' and 'from'"

# The credentials and endpoint of a restore source can change, but the source itself is immutable.
- old: {bootstrap: {restore: {from: {s3: {bucket: backups, credentialsSecretRef: {name: one}}}}}}
  spec: {bootstrap: {restore: {from: {s3: {bucket: backups, credentialsSecretRef: {name: other}}}}}}
- old: {bootstrap: {restore: {from: {s3: {bucket: backups, credentialsSecretRef: {name: one}}}}}}
  spec: {bootstrap: {restore: {from: {s3: {bucket: backups, endpoint: 'https://minio.example'}}}}}
- old: {bootstrap: {restore: {from: {s3: {bucket: backups, credentialsSecretRef: {name: one}}}}}}
  spec: {bootstrap: {restore: {from: {s3: {bucket: archive}}}}}
  rejected: 'bootstrap.restore is immutable'
- old: {bootstrap: {restore: {from: {s3: {bucket: backups, credentialsSecretRef: {name: one}}}}}}
  spec: {bootstrap: {restore: {from: {s3: {bucket: backups, prefix: orders}}}}}
  rejected: 'bootstrap.restore is immutable'
- old: {bootstrap: {restore: {from: {s3: {bucket: backups, credentialsSecretRef: {name: one}}}}}}
  spec: {bootstrap: {restore: {from: {volume: {claimName: backups}}}}}
  rejected: 'bootstrap.restore is immutable'
- old: {bootstrap: {restore: {from: {s3: {bucket: backups, credentialsSecretRef: {name: one}}}}}}
  spec: {bootstrap: {restore: {from: {s3: {bucket: backups, credentialsSecretRef: {name: one}}}, time: '2026-11-27T20:34:00Z'}}}
  rejected: 'bootstrap.restore is immutable'
- old: {bootstrap: {restore: {from: {s3: {bucket: backups, credentialsSecretRef: {name: one}}}}}}
  spec: {bootstrap: {restore: {from: {s3: {bucket: backups, credentialsSecretRef: {name: one}}}, backupSetID: cafe}}}
  rejected: 'bootstrap.restore is immutable'
- old: {bootstrap: {restore: {from: {s3: {bucket: backups, credentialsSecretRef: {name: one}}}}}}
  spec: {bootstrap: {restore: {backupRef: {name: monday}}}}
  rejected: 'bootstrap.restore is immutable'

# StoreBackup and StoreBackupSchedule.
- kind: StoreBackup
  spec: {clusterRef: {name: orders}}
- kind: StoreBackup
  spec: {clusterRef: {name: Orders}}
  rejected: 'spec.clusterRef.name'
- kind: StoreBackup
  old: {clusterRef: {name: orders}}
  spec: {clusterRef: {name: other}}
  rejected: 'StoreBackup is immutable'
- kind: StoreBackupSchedule
  spec: {clusterRef: {name: orders}, schedule: '0 2 * * *'}
- kind: StoreBackupSchedule
  spec: {clusterRef: {name: orders}, schedule: 'every night'}
  rejected: 'five fields'
- kind: StoreBackupSchedule
  spec: {clusterRef: {name: orders}, schedule: '@daily', timeZone: Lisbon}
  rejected: 'IANA time zone'

# StoreRestore.
- kind: StoreRestore
  spec: {clusterRef: {name: orders}}
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, time: '2026-11-27T20:34:00Z', confirm: orders@incarnation=12}
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, from: {s3: {bucket: backups}}, backupSetID: cafe, encryptionKeySecretRef: {name: key}}
- kind: StoreRestore
  spec: {}
  rejected: 'clusterRef'
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, confirm: 'yes'}
  rejected: 'spec.confirm'
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, time: '2026-13-01T00:00:00Z'}
  rejected: 'valid date and time'
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, revision: 0}
  rejected: 'spec.revision'
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, revision: 9, time: '2026-11-27T20:34:00Z'}
  rejected: "both 'time' and 'revision'"
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, backupRef: {name: monday}, from: {volume: {claimName: backups}}}
  rejected: "one of 'backupRef' and 'from'"
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, backupRef: {name: monday}, backupSetID: cafe}
  rejected: 'backupSetID cannot be combined with backupRef'
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, member: Best, revision: 9}
  rejected: 'restore from a member'
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, from: {}}
  rejected: "one of 's3', 'azure', 'gcs' and 'volume'"
- kind: StoreRestore
  spec: {tenantRef: {name: shop}, time: '2026-11-27T20:34:00Z', confirm: shop@incarnation=7.120}
- kind: StoreRestore
  spec: {tenantRef: {name: shop}}
  rejected: "must set 'time' or 'revision'"
- kind: StoreRestore
  spec: {tenantRef: {name: shop}, clusterRef: {name: orders}, revision: 9}
  rejected: "one of 'clusterRef' and 'tenantRef'"
- kind: StoreRestore
  spec: {tenantRef: {name: shop}, revision: 9, from: {s3: {bucket: backups}}}
  rejected: 'its own history'
- kind: StoreRestore
  spec: {tenantRef: {name: shop}, revision: 9, backupRef: {name: monday}}
  rejected: 'its own history'
- kind: StoreRestore
  spec: {tenantRef: {name: shop}, revision: 9, backupSetID: cafe}
  rejected: 'its own history'
- kind: StoreRestore
  spec: {tenantRef: {name: shop}, revision: 9, encryptionKeySecretRef: {name: key}}
  rejected: 'its own history'
- kind: StoreRestore
  old: {tenantRef: {name: shop}, revision: 9}
  spec: {tenantRef: {name: shop}, revision: 9, confirm: shop@incarnation=7.0}
- kind: StoreRestore
  old: {tenantRef: {name: shop}, revision: 9}
  spec: {tenantRef: {name: blog}, revision: 9}
  rejected: "except 'cancel', 'confirm' and 'keepSafetyBackup' are immutable"
- kind: StoreRestore
  old: {tenantRef: {name: shop}, revision: 9}
  spec: {clusterRef: {name: shop}, revision: 9}
  rejected: "except 'cancel', 'confirm' and 'keepSafetyBackup' are immutable"
- kind: StoreRestore
  old: {clusterRef: {name: orders}}
  spec: {clusterRef: {name: orders}, confirm: orders@incarnation=1}
- kind: StoreRestore
  old: {clusterRef: {name: orders}}
  spec: {clusterRef: {name: orders}, time: '2026-11-27T20:34:00Z'}
  rejected: "except 'cancel', 'confirm' and 'keepSafetyBackup' are immutable"
- kind: StoreRestore
  old: {clusterRef: {name: orders}}
  spec: {clusterRef: {name: orders}, safetyBackup: None}
  rejected: "except 'cancel', 'confirm' and 'keepSafetyBackup' are immutable"
- kind: StoreRestore
  old: {clusterRef: {name: orders}}
  spec: {clusterRef: {name: orders}, backupRef: {name: monday}}
  rejected: "except 'cancel', 'confirm' and 'keepSafetyBackup' are immutable"
- kind: StoreRestore
  old: {clusterRef: {name: orders}}
  spec: {clusterRef: {name: orders}, from: {volume: {claimName: backups}}}
  rejected: "except 'cancel', 'confirm' and 'keepSafetyBackup' are immutable"

# Workload identity. Its token must not be sent to an arbitrary server.
- spec: {backup: {target: {gcs: {bucket: backups}}, second: {azure: {container: backups, account: shop}}, unencrypted: true}}
- spec: {backup: {target: {gcs: {bucket: backups, endpoint: 'https://storage-shop.p.googleapis.com'}}, unencrypted: true}}
- spec: {backup: {target: {gcs: {bucket: backups, endpoint: 'http://gcs.example', credentialsSecretRef: {name: gcs}}}, unencrypted: true}}
- spec: {backup: {target: {gcs: {bucket: backups, endpoint: 'https://googleapis.com.example'}}, unencrypted: true}}
  rejected: 'only to Google'
- spec: {backup: {target: {azure: {container: backups}}, unencrypted: true}}
  rejected: "'account' for workload identity"
- spec: {backup: {target: {azure: {container: backups, account: shop, endpoint: 'https://blob.example'}}, unencrypted: true}}
  rejected: 'only to Azure'

# Second locations and earlier versions of a bucket.
- spec: {bootstrap: {restore: {from: {gcs: {bucket: backups}}, clusterName: shop/orders, locationAsOf: '2026-11-27T20:34:00Z'}}}
- spec: {bootstrap: {restore: {from: {volume: {claimName: backups}}, locationAsOf: '2026-11-27T20:34:00Z'}}}
  rejected: 'with versioning'
- spec: {bootstrap: {restore: {from: {gcs: {bucket: backups}}, fromSecond: true}}}
  rejected: 'fromSecond requires backupRef'
- old: {bootstrap: {restore: {from: {gcs: {bucket: backups}}}}}
  spec: {bootstrap: {restore: {from: {gcs: {bucket: others}}}}}
  rejected: 'bootstrap.restore is immutable'
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, fromSecond: true, from: {gcs: {bucket: backups}}}
  rejected: 'fromSecond cannot be combined'
- kind: StoreRestore
  old: {clusterRef: {name: orders}}
  spec: {clusterRef: {name: orders}, locationAsOf: '2026-11-27T20:34:00Z'}
  rejected: 'are immutable'

# A release cannot be undone.
- kind: StoreBackup
  old: {clusterRef: {name: orders}}
  spec: {clusterRef: {name: orders}, keep: false}
- kind: StoreBackup
  old: {clusterRef: {name: orders}, keep: false}
  spec: {clusterRef: {name: orders}}
  rejected: 'cannot be kept again'
- kind: StoreRestore
  old: {clusterRef: {name: orders}, cancel: IfUnused}
  spec: {clusterRef: {name: orders}, cancel: DiscardWrites}
- kind: StoreRestore
  spec: {clusterRef: {name: orders}, member: Best, cancel: IfUnused}
  rejected: 'can be canceled'
- kind: StoreRestore
  spec: {tenantRef: {name: shop}, revision: 9, cancel: IfUnused}
  rejected: 'can be canceled'
- kind: StoreRestore
  old: {clusterRef: {name: orders}}
  spec: {clusterRef: {name: orders}, keepSafetyBackup: false}
- kind: StoreRestore
  old: {clusterRef: {name: orders}, keepSafetyBackup: false}
  spec: {clusterRef: {name: orders}, keepSafetyBackup: true}
  rejected: 'cannot be kept again'
