# See sizes.yaml for the format.

- spec: {replication: {credentialsSecretRef: {name: key}, site: a, promotion: {epoch: 1}, rejoin: {revision: 7},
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
