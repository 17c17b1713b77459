# Each case creates an object with `spec`, or updates it from `old` to `spec`. `rejected` is a substring of the
# expected error; if it is omitted, the request must be accepted. `kind` defaults to StoreCluster.

# Quantities use the same format as in a StatefulSet.
- spec: {}
- spec: {storage: {size: 50Gi}}
- spec: {storage: {size: 100Mi}}
- spec: {storage: {size: 1.5T}}
- spec: {storage: {size: '1e10'}}
- spec: {storage: {size: 53687091200}}
- spec: {storage: {size: '53687091200'}}
- spec: {resources: {requests: {cpu: '0.3', memory: 1G}, limits: {cpu: 300m, memory: 1Gi}}}
- spec: {resources: {requests: {cpu: 1}, limits: {cpu: 2, hugepages-2Mi: 4Mi}}}
- spec: {resources: {requests: {cpu: 0, memory: 0}}}
- spec: {resources: {requests: {cpu: 0.5}}}
  rejected: 'a fraction in quotes (''0.5'') or with a unit (500m)'

# Quantities with a missing or wrong unit.
- spec: {storage: {size: 10m}}
  rejected: 'such as 50Gi'
- spec: {storage: {size: 50}}
  rejected: 'such as 50Gi'
- spec: {storage: {size: 50M}}
  rejected: 'such as 50Gi'
- spec: {storage: {size: 50GB}}
  rejected: 'such as 50Gi'
- spec: {storage: {size: 50gi}}
  rejected: 'such as 50Gi'
- spec: {storage: {size: 0}}
  rejected: 'such as 50Gi'
- spec: {storage: {size: much}}
  rejected: 'such as 50Gi'
- spec: {storage: {size: 99E}}
  rejected: 'such as 50Gi'
- spec: {server: {quota: 4}}
  rejected: 'such as 4Gi'
- spec: {server: {maxRequestSize: 4}}
  rejected: 'such as 4Mi'
- spec: {backup: {target: {volume: {claimName: backups}}, unencrypted: true, scratchSize: 20m}}
  rejected: 'such as 20Gi'
- spec: {resources: {limits: {memory: 512}}}
  rejected: 'limits.memory must be between 1Mi'
- spec: {resources: {requests: {memory: 512m}}}
  rejected: 'requests.memory must be between 1Mi'
- spec: {resources: {requests: {cpu: lots}}}
  rejected: 'spec.resources.requests.cpu'
- spec: {resources: {requests: {cpu: -1}}}
  rejected: 'spec.resources.requests.cpu'
- spec: {backup: {target: {volume: {claimName: backups}}, unencrypted: true, resources: {limits: {memory: 512m}}}}
  rejected: 'limits.memory must be between 1Mi'

# A memory limit that is too low for a member to start.
- spec: {resources: {limits: {memory: 128Mi}}}
  rejected: 'limits.memory must be at least 256Mi'

# Requests that exceed their limits.
- spec: {resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}}
  rejected: 'requests.memory must not exceed limits.memory'
- spec: {resources: {requests: {cpu: 2}, limits: {cpu: 1500m}}}
  rejected: 'requests.cpu must not exceed limits.cpu'
- spec: {resources: {requests: {ephemeral-storage: 2Gi}, limits: {ephemeral-storage: 1Gi}}}
  rejected: 'requests.ephemeral-storage must not exceed'
- spec: {backup: {target: {volume: {claimName: backups}}, unencrypted: true, resources: {requests: {cpu: 2}, limits: {cpu: 1}}}}
  rejected: 'requests.cpu must not exceed limits.cpu'

# Two copies of the data must fit on the volume.
- spec: {server: {quota: 4Gi}}
- spec: {server: {quota: 5Gi}, storage: {size: 10Gi}}
- spec: {server: {quota: 5Gi}}
  rejected: 'must not exceed half of storage.size'
- spec: {server: {quota: 2Gi}, storage: {size: 2Gi}}
  rejected: 'must not exceed half of storage.size'

# Volume classes.
- spec: {storage: {storageClassName: '', volumeAttributesClassName: ''}}
- spec: {storage: {storageClassName: fast, volumeAttributesClassName: high-iops}}
- spec: {storage: {storageClassName: Fast}}
  rejected: 'such as fast'
