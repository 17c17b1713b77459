# See sizes.yaml for the format.

- spec: {replication: {source: {endpoints: ['https://east:2379']}, promotion: {epoch: 1}, rejoin: {revision: 7}}}
- spec: {replication: {promotion: {epoch: 1, mode: Failover}}}
- spec: {replication: {source: {backup: {s3: {bucket: backups}}}, promotion: {epoch: 1, mode: Failover}}}
- spec: {replication: {source: {backup: {s3: {bucket: backups}}}, promotion: {epoch: 1}}}
  rejected: 'set promotion.mode to Failover'
- spec: {replication: {source: {}}}
  rejected: 'exactly one of'
- spec: {replication: {source: {endpoints: ['east:2379']}}}
  rejected: 'such as https://'
- spec: {replication: {source: {backup: {volume: {claimName: backups}}}}}
  rejected: 'cannot follow backups on a volume'
- spec: {replication: {source: {backup: {s3: {bucket: backups}}, credentialsSecretRef: {name: east}}}}
  rejected: 'credentialsSecretRef applies to'
- spec: {replication: {source: {endpoints: ['https://east:2379'], encryptionKeySecretRef: {name: key}}}}
  rejected: 'applies only to'
- spec: {replication: {rejoin: {revision: 7}}}
  rejected: 'requires source'
