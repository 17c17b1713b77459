# See sizes.yaml for the format.

# Names.
- name: orders-1
  spec: {}
- name: orders-client
  spec: {}
- name: orders-1-client
  spec: {}
  rejected: 'member Service of another cluster'
- name: orders-peers
  spec: {}
  rejected: 'headless Service of another cluster'
- name: 3d-orders
  spec: {}
  rejected: 'must start with a letter'
- name: orders.eu
  spec: {}
  rejected: 'must not contain a dot'
- name: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
  spec: {}
  rejected: 'at most 40 characters'

# Individual fields.
- spec: {replicas: 2}
  rejected: 'spec.replicas'
- spec: {storage: {retentionPolicy: {whenDeleted: Forget}}}
  rejected: 'whenDeleted'
- spec: {server: {logLevel: Loud}}
  rejected: 'spec.server.logLevel'
- spec: {auth: {rootSecretRef: {name: ''}}}
  rejected: 'spec.auth.rootSecretRef.name'
- spec: {update: {memberTimeoutSeconds: 5}}
  rejected: 'spec.update.memberTimeoutSeconds'
- spec: {spread: [{key: rack}, {key: rack}]}
  rejected: 'duplicate entries'

# Image and version.
- spec: {image: 'a/b:1.4.0', version: 1.4.0}
- spec: {image: 'host:5000/a/b', version: 1.4.0}
- spec: {image: 'a/b:1.4.0', version: 1.5.0}
  rejected: 'version has no effect'

# Server settings.
- spec: {server: {heartbeatIntervalMs: 300, electionTimeoutMs: 1500}}
- spec: {server: {electionTimeoutMs: 400}}
  rejected: 'five times the heartbeat interval'
- spec: {server: {heartbeatIntervalMs: 300}}
  rejected: 'requires an electionTimeoutMs'
- spec: {server: {autoCompaction: {retainRevisions: 1000}}}
- spec: {server: {autoCompaction: {retainSeconds: 300, retainRevisions: 1000}}}
  rejected: 'spec.server.autoCompaction'
- spec: {server: {extraArgs: [--max-concurrent-streams=100, --pre-vote, --namespace=a]}}
- spec: {server: {extraArgs: [--data-dir=/elsewhere]}}
  rejected: 'the operator manages this flag; remove it'
- spec: {server: {extraArgs: [--force-new-cluster]}}
  rejected: 'remove it'
- spec: {server: {extraArgs: [--unsafe-no-fsync]}}
  rejected: 'remove it'
- spec: {server: {extraArgs: [--pre-vote, --quota-backend-bytes=1]}}
  rejected: 'use spec.server.quota instead'
- spec: {server: {extraArgs: [max-concurrent-streams=100]}}
  rejected: 'such as --max'
- spec: {server: {extraArgs: [--a b]}}
  rejected: 'such as --max'

# Update windows.
- spec: {update: {windows: [{schedule: '0 2 * * 6', timeZone: Europe/Lisbon, durationSeconds: 3600}]}}
- spec: {update: {windows: [{schedule: '@daily', timeZone: UTC, durationSeconds: 3600}]}}
- spec: {update: {windows: [{schedule: '*/15 0-23 1,31 JAN-DEC MON-FRI', timeZone: UTC, durationSeconds: 3600}]}}
- spec: {update: {windows: [{schedule: '0 0 2 * * *', timeZone: UTC, durationSeconds: 3600}]}}
  rejected: "five fields (no seconds)"
- spec: {update: {windows: [{schedule: '60 2 * * *', timeZone: UTC, durationSeconds: 3600}]}}
  rejected: 'minute must be 0 to 59'
- spec: {update: {windows: [{schedule: '0 2-24 * * *', timeZone: UTC, durationSeconds: 3600}]}}
  rejected: 'hour must be 0 to 23'
- spec: {update: {windows: [{schedule: '0 2 0 * *', timeZone: UTC, durationSeconds: 3600}]}}
  rejected: 'day of month must be 1 to 31'
- spec: {update: {windows: [{schedule: '0 2 * 13 *', timeZone: UTC, durationSeconds: 3600}]}}
  rejected: 'month must be 1 to 12'
- spec: {update: {windows: [{schedule: '0 2 * * 1,8', timeZone: UTC, durationSeconds: 3600}]}}
  rejected: 'day of week must be 0 to 7'
- spec: {update: {windows: [{schedule: '@daily', timeZone: Mars/Olympus, durationSeconds: 3600}]}}
  rejected: 'IANA time zone'

# Services and monitoring.
- spec: {services: {client: {type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.0/8, 'fd00::/64']}}}
- spec: {services: {client: {type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.0]}}}
  rejected: 'such as 10.0.0.0/8'
- spec: {services: {client: {type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.256/8]}}}
  rejected: 'such as 10.0.0.0/8'
- spec: {services: {client: {loadBalancerSourceRanges: []}}}
- spec: {services: {client: {loadBalancerSourceRanges: [10.0.0.0/8]}}}
  rejected: 'require type: LoadBalancer'
- spec: {services: {client: {loadBalancerClass: example.com/internal}}}
  rejected: 'require type: LoadBalancer'
- spec: {services: {client: {externalTrafficPolicy: Local}}}
  rejected: 'externalTrafficPolicy requires type'
- spec: {monitoring: {labels: {release: prometheus}}}
  rejected: 'set mode: PodMonitor'
- spec: {monitoring: {labels: {release: prometheus}, mode: PodMonitor}}

# Labels and annotations.
- spec: {inheritedMetadata: {labels: {example.com/a_B.c: ''}, annotations: {Example.com/a: any text!}}}
- spec: {inheritedMetadata: {labels: {team: my shop!}}}
  rejected: 'such as payments'
- spec: {inheritedMetadata: {labels: {my team: shop}}}
  rejected: 'qualified name'
- spec: {inheritedMetadata: {annotations: {a/b/c: x}}}
  rejected: 'qualified name'
- spec: {inheritedMetadata: {labels: {storecluster.io/cluster: other}}}
  rejected: 'spec.inheritedMetadata.labels'
- spec: {services: {client: {labels: {-a: b}}}}
  rejected: 'qualified name'

# Certificates.
- spec: {tls: {extraSANs: ['*.example.com', 10.0.0.7, 'fd00::1']}}
- spec: {tls: {extraSANs: [Store.Example]}}
  rejected: 'such as store.example.com'
- spec: {tls: {rotateCABefore: '2026-02-30T00:00:00Z'}}
  rejected: 'valid date and time'
