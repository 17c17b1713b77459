{{- $policy := (.Values.admissionPolicies).operator | default dict }}
{{- if $policy.enabled }}
{{- $user := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "store-operator.serviceAccountName" .) }}
{{- $domain := $policy.clusterDomain | default "cluster.local" | replace "." "[.]" }}
{{ include "store-operator.admissionPolicy" (dict "root" . "name" "objects") }}
# Limits what an attacker can write with a stolen operator token. See operator/docs/threat-model.md.
spec:
  failurePolicy: Fail
  matchConditions:
    - name: operator
      expression: "request.userInfo.username == '{{ $user }}'"
  matchConstraints:
    resourceRules:
      - apiGroups: ["", apps, policy, networking.k8s.io, cert-manager.io, monitoring.coreos.com]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: ["*"]
  variables:
    - name: kind
      expression: "request.operation == 'DELETE' ? '' : request.kind.kind"
    - name: written
      expression: "dyn(object)"
    - name: metadata
      expression: "dyn(request.operation == 'CREATE' ? object : oldObject).metadata"
    # The Service of a StoreTenant, which is a DNS alias for the Service of its cluster.
    - name: isAlias
      expression: >-
        variables.kind == 'Service' && variables.written.spec.?type.orValue('') == 'ExternalName'
    # The labels by which a Service, NetworkPolicy or PodDisruptionBudget selects pods.
    - name: selector
      expression: >-
        variables.kind == 'Service' ? variables.written.spec.?selector.orValue({})
        : variables.kind == 'NetworkPolicy' ? variables.written.spec.?podSelector.?matchLabels.orValue({})
        : variables.written.spec.?selector.?matchLabels.orValue({})
  validations:
    - expression: >-
        !(request.namespace in {{ toJson ($policy.deniedNamespaces | default list) }})
      message: the operator is not allowed to write to this namespace (admissionPolicies.operator.deniedNamespaces)
    # An annotation is also sufficient, because the operator restores labels that were removed from its objects.
    - expression: >-
        variables.metadata.?labels.orValue({}).exists(key, key.startsWith('storecluster.io/'))
        || variables.metadata.?annotations.orValue({}).exists(key, key.startsWith('storecluster.io/'))
      message: the operator may only write objects that have a storecluster.io label or annotation
    - expression: >-
        !(variables.kind in ['Pod', 'PersistentVolumeClaim']) || request.operation != 'CREATE' || request.dryRun
        || (variables.kind == 'Pod' && variables.metadata.name.matches('^(restore|image)-check-'))
      message: the operator may create pods and PVCs only as a dry run, except to check backups or an image
    - expression: >-
        variables.kind != 'Pod' || request.operation != 'UPDATE' || variables.written.spec == dyn(oldObject).spec
      message: the operator may only change the metadata of a pod
    - expression: >-
        variables.kind != 'Secret'
        || variables.written.?type.orValue('Opaque') in ['Opaque', 'kubernetes.io/tls', 'kubernetes.io/basic-auth']
      message: the operator must not write Secrets of this type (for example, ServiceAccount or bootstrap tokens)
    - expression: >-
        variables.kind != 'Service' || (size(variables.written.spec.?externalIPs.orValue([])) == 0
        && !has(variables.written.spec.loadBalancerIP))
      message: the operator's Services must not have externalIPs or loadBalancerIP
    - expression: >-
        !variables.isAlias || (variables.metadata.name.endsWith('-tenant')
        && variables.written.spec.externalName.matches('^[-a-z0-9]+[.][-a-z0-9]+[.]svc[.]{{ $domain }}$')
        && (oldObject == null || dyn(oldObject).spec.?type.orValue('') == 'ExternalName'))
      message: the operator may use externalName only to point an alias NAME-tenant to a Service in this cluster
    - expression: >-
        variables.isAlias || !(variables.kind in ['Service', 'NetworkPolicy', 'PodDisruptionBudget', 'StatefulSet'])
        || variables.selector.exists(key, key.startsWith('storecluster.io/'))
      message: the operator's objects may only select members and must use a storecluster.io label in the selector
    - expression: "variables.kind != 'Certificate' || !variables.written.spec.?isCA.orValue(false)"
      message: the operator must not request a CA certificate
{{ include "store-operator.admissionPolicy" (dict "root" . "name" "pods") }}
# Enforces the restricted Pod Security Standard on the pods that the operator creates, regardless of namespace labels.
spec:
  failurePolicy: Fail
  matchConditions:
    - name: operator
      expression: "request.userInfo.username == '{{ $user }}'"
    - name: template-changes
      expression: "oldObject == null || dyn(object).spec.template != dyn(oldObject).spec.template"
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [statefulsets]
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  variables:
    - name: isPod
      expression: "request.kind.kind == 'Pod'"
    - name: isPodDryRun
      expression: "variables.isPod && request.dryRun"
    - name: template
      expression: "variables.isPod ? dyn(object) : dyn(object).spec.template"
    - name: pod
      expression: "variables.template.spec"
    - name: volumes
      expression: "variables.pod.?volumes.orValue([])"
    - name: containers
      expression: "variables.pod.containers + variables.pod.?initContainers.orValue([])"
    - name: podContext
      expression: "variables.pod.?securityContext.orValue({})"
    - name: containerContexts
      expression: "variables.containers.map(c, c.?securityContext.orValue({}))"
    - name: contexts
      expression: "variables.containerContexts + [variables.podContext]"
  validations:
    - expression: "['hostNetwork', 'hostPID', 'hostIPC'].all(field, !variables.pod[?field].orValue(false))"
      message: "restricted profile: pods must not use hostNetwork, hostPID or hostIPC"
    - expression: "variables.containers.all(c, c.?ports.orValue([]).all(port, port.?hostPort.orValue(0) == 0))"
      message: "restricted profile: containers must not use a hostPort"
    - expression: >-
        variables.containers.all(c,
        [c.?livenessProbe, c.?readinessProbe, c.?startupProbe, c.?lifecycle.?postStart, c.?lifecycle.?preStop]
        .all(handler, handler.?httpGet.?host.orValue('') == '' && handler.?tcpSocket.?host.orValue('') == ''))
      message: "restricted profile: probes and lifecycle handlers must not set the host field"
    - expression: >-
        variables.volumes.all(volume, volume.all(field, field in ['name', 'configMap', 'csi', 'downwardAPI',
        'emptyDir', 'ephemeral', 'image', 'persistentVolumeClaim', 'projected', 'secret']))
      message: "restricted profile: pods must not use this volume type (for example, hostPath or nfs)"
    - expression: >-
        variables.containerContexts.all(s, !s.?privileged.orValue(false) && !s.?allowPrivilegeEscalation.orValue(true))
      message: "restricted profile: containers must set allowPrivilegeEscalation: false and must not be privileged"
    - expression: >-
        variables.containerContexts.all(s, 'ALL' in s.?capabilities.?drop.orValue([])
        && s.?capabilities.?add.orValue([]).all(capability, capability == 'NET_BIND_SERVICE'))
      message: "restricted profile: containers must drop ALL capabilities and may add only NET_BIND_SERVICE"
    - expression: >-
        variables.contexts.all(s, s.?runAsUser.orValue(1) != 0 && s.?runAsNonRoot.orValue(true))
        && (has(variables.podContext.runAsNonRoot) || variables.containerContexts.all(s, has(s.runAsNonRoot)))
      message: "restricted profile: containers must set runAsNonRoot: true and must not run as user 0"
    - expression: >-
        variables.contexts.all(s, s.?seccompProfile.?type.orValue('Localhost') in ['RuntimeDefault', 'Localhost'])
        && (has(variables.podContext.seccompProfile) || variables.containerContexts.all(s, has(s.seccompProfile)))
      message: "restricted profile: the seccomp profile must be RuntimeDefault or Localhost"
    - expression: >-
        variables.contexts.all(s, s.?appArmorProfile.?type.orValue('') != 'Unconfined')
        && variables.template.?metadata.?annotations.orValue({}).all(key,
        !key.startsWith('container.apparmor.security.beta.kubernetes.io/')
        || variables.template.metadata.annotations[key].matches('^(|runtime/default|localhost/.*)$'))
      message: "restricted profile: the AppArmor profile must be RuntimeDefault or Localhost"
    - expression: >-
        variables.contexts.all(s, !s.?seLinuxOptions.?user.hasValue() && !s.?seLinuxOptions.?role.hasValue()
        && s.?seLinuxOptions.?type.orValue('container_t').matches('^container(|_init|_kvm|_engine)_t$'))
      message: "restricted profile: seLinuxOptions must not set a user, a role or a custom type"
    - expression: >-
        variables.contexts.all(s, s.?procMount.orValue('Default') == 'Default'
        && !s.?windowsOptions.?hostProcess.orValue(false))
      message: "restricted profile: containers must not set procMount or hostProcess"
    - expression: >-
        variables.podContext.?sysctls.orValue([]).all(sysctl, sysctl.name in ['kernel.shm_rmid_forced',
        'net.ipv4.ip_local_port_range', 'net.ipv4.ip_local_reserved_ports', 'net.ipv4.ip_unprivileged_port_start',
        'net.ipv4.ping_group_range', 'net.ipv4.tcp_fin_timeout', 'net.ipv4.tcp_keepalive_intvl',
        'net.ipv4.tcp_keepalive_probes', 'net.ipv4.tcp_keepalive_time', 'net.ipv4.tcp_rmem',
        'net.ipv4.tcp_syncookies', 'net.ipv4.tcp_wmem'])
      message: "restricted profile: pods may set only safe sysctls"
    # The remaining checks are stricter than the restricted profile. The token and volume checks skip dry runs of
    # pods, into which webhooks might inject tokens.
    - expression: >-
        variables.isPodDryRun || (!variables.pod.?automountServiceAccountToken.orValue(true)
        && variables.volumes.all(volume, volume.?projected.?sources.orValue([]).all(source,
        !has(source.podCertificate) && (!has(source.serviceAccountToken)
        || source.serviceAccountToken.?audience.orValue('') in ['sts.amazonaws.com', 'api://AzureADTokenExchange']))))
      message: members must not mount ServiceAccount credentials, except for AWS and Azure workload identity
    - expression: >-
        variables.isPodDryRun || (dyn(object).spec.?volumeClaimTemplates.orValue([])
        + variables.volumes.filter(volume, has(volume.ephemeral)).map(volume, volume.ephemeral.volumeClaimTemplate))
        .all(claim, !has(claim.spec.volumeName) && !has(claim.spec.selector))
      message: the PVC templates of members must not select an existing PersistentVolume
    - expression: "!variables.pod.?priorityClassName.orValue('').startsWith('system-')"
      message: members must not use a system PriorityClass
{{- end }}
