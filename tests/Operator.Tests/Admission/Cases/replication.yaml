# See sizes.yaml for the format.

- spec: {replication: {credentialsSecretRef: {name: key}, site: a, promotion: {epoch: 1}, rejoin: {revision: 7},
    resume: wait-00c0ffee00c0ffee,
    sites: [{name: a, endpoints: ['https://a:2379']}, {name: b, endpoints: ['https://b:2379']}]}}
- spec: {replication: {credentialsSecretRef: {name: key}}}
- spec: {replication: {credentialsSecretRef: {name: key}, site: c,
    sites: [{name: a, endpoints: ['https://a:2379']}, {name: b, endpoints: ['https://b:2379']}]}}
  rejected: 'one of the sites'
- spec: {replication: {credentialsSecretRef: {name: key}, site: a, sites: [{name: a, endpoints: ['https://a:2379']}]}}
  rejected: 'at least two sites'
- spec: {replication: {credentialsSecretRef: {name: key}, site: a,
    sites: [{name: a, endpoints: ['https://a:2379']}, {name: b, endpoints: ['b:2379']}]}}
  rejected: 'such as https://'
- spec: {replication: {credentialsSecretRef: {name: key}, rejoin: {revision: 7}}}
  rejected: 'require sites'
- spec: {replication: {credentialsSecretRef: {name: key}, resume: wait-00c0ffee00c0ffee}}
  rejected: 'resume requires sites'
- spec: {replication: {credentialsSecretRef: {name: key}, site: a, resume: 'true',
    sites: [{name: a, endpoints: ['https://a:2379']}, {name: b, endpoints: ['https://b:2379']}]}}
  rejected: 'such as wait-'

# Shadows.
- spec: {shadow: {endpoints: ['https://a:2379'], credentialsSecretRef: {name: etcd}, rateLimit: 16Mi,
    verificationIntervalSeconds: 60, switchOver: true, rejoin: {timeline: 1, revision: 7}},
    bootstrap: {existingBackups: Ignore}, replication: {credentialsSecretRef: {name: key}}}
- spec: {shadow: {endpoints: ['https://etcd-0.etcd:2379/']}}
- spec: {shadow: {endpoints: ['etcd:2379']}}
  rejected: 'such as https://'
- spec: {shadow: {endpoints: ['http://a:2379,http://b:2379']}}
  rejected: 'such as https://'
- spec: {shadow: {endpoints: []}}
  rejected: 'at least one etcd client URL'
- spec: {shadow: {endpoints: ['https://a:2379'], rateLimit: 64}}
  rejected: 'such as 16Mi'
- spec: {shadow: {endpoints: ['https://a:2379']}, replication: {credentialsSecretRef: {name: key}, site: a,
    sites: [{name: a, endpoints: ['https://a:2379']}, {name: b, endpoints: ['https://b:2379']}]}}
  rejected: 'cannot have tenants or replication.sites'
- spec: {shadow: {endpoints: ['https://a:2379']}, auth: {rootSecretRef: {name: root}}, tenants: {}}
  rejected: 'cannot have tenants or replication.sites'
- spec: {shadow: {endpoints: ['https://a:2379']}, bootstrap: {restore: {backupRef: {name: nightly}}}}
  rejected: 'gets its data from etcd'
- spec: {shadow: {endpoints: ['https://a:2379']}, bootstrap: {existingBackups: Restore}}
  rejected: 'gets its data from etcd'
- spec: {server: {extraArgs: ['--auto-finalize-after=1h']}}
  rejected: 'use spec.update.autoFinalizeAfterSeconds instead'
- spec: {server: {extraArgs: ['--shadow-of=https://a:2379']}}
  rejected: 'use spec.shadow instead'
