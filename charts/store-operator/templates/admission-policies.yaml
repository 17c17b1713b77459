{{- $name := include "store-operator.fullname" . }}
{{- $policies := .Values.admissionPolicies }}
{{- if ($policies.tenants).enabled }}
# A sample: what tenants may write into StoreClusters. The operator's own limits (values under limits) hold as well, and say so in status.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-tenants
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [storecluster.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [storeclusters, storeclusters/scale]
  validations:
    - expression: "!has(object.spec.replicas) || object.spec.replicas <= {{ $policies.tenants.maxReplicas }}"
      message: "a StoreCluster has at most {{ $policies.tenants.maxReplicas }} members here"
    - expression: "!has(object.spec.storage) || !has(object.spec.storage.size) || quantity(string(object.spec.storage.size)).compareTo(quantity('{{ $policies.tenants.maxStorage }}')) <= 0"
      message: "a member has at most {{ $policies.tenants.maxStorage }} of storage here"
    - expression: "!has(object.spec.image)"
      message: "StoreClusters run the operator's own image here; leave image out"
    - expression: "!has(object.spec.podTemplate) || !has(object.spec.podTemplate.spec) || !(has(object.spec.podTemplate.spec.containers) || has(object.spec.podTemplate.spec.initContainers) || has(object.spec.podTemplate.spec.volumes) || has(object.spec.podTemplate.spec.serviceAccountName))"
      message: "podTemplate says here which labels pods have and where they run; leave containers, volumes and serviceAccountName out"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-tenants
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-tenants
  validationActions: [Deny]
{{- end }}
{{- if ($policies.operator).enabled }}
{{- $user := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "store-operator.serviceAccountName" .) }}
---
# A sample: should somebody steal the operator's token, it changes only what the operator has made.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-own
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConditions:
    - name: operator
      expression: "request.userInfo.username == '{{ $user }}'"
  matchConstraints:
    resourceRules:
      - apiGroups: ["", apps, policy, networking.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [secrets, services, pods, persistentvolumeclaims, statefulsets, poddisruptionbudgets, networkpolicies]
  variables:
    - name: before
      expression: "request.operation == 'CREATE' ? object : oldObject"
  validations:
    # Secrets of members that are gone were made by cert-manager, with the cluster's label.
    - expression: "has(variables.before.metadata.labels) && (('app.kubernetes.io/managed-by' in variables.before.metadata.labels && variables.before.metadata.labels['app.kubernetes.io/managed-by'] == 'store-operator') || (request.resource.resource == 'secrets' && request.operation == 'DELETE' && 'storecluster.io/cluster' in variables.before.metadata.labels))"
      message: "the operator's account changes only objects with the label app.kubernetes.io/managed-by=store-operator"
    - expression: "!(request.resource.resource in ['pods', 'persistentvolumeclaims']) || request.operation != 'CREATE' || request.dryRun"
      message: "the operator's account makes no pods and no volume claims; it asks whether they could be made"
    - expression: "request.resource.resource != 'secrets' || request.operation == 'DELETE' || !has(object.type) || object.type != 'kubernetes.io/service-account-token'"
      message: "the operator's account asks for no token of a ServiceAccount"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-own
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-own
  validationActions: [Deny]
---
# Nor does it run anything that reaches the node.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-pods
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConditions:
    - name: operator
      expression: "request.userInfo.username == '{{ $user }}'"
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [statefulsets]
  variables:
    - name: pod
      expression: "object.spec.template.spec"
    - name: containers
      expression: "variables.pod.containers + (has(variables.pod.initContainers) ? variables.pod.initContainers : [])"
  validations:
    - expression: "!(has(variables.pod.hostNetwork) && variables.pod.hostNetwork) && !(has(variables.pod.hostPID) && variables.pod.hostPID) && !(has(variables.pod.hostIPC) && variables.pod.hostIPC)"
      message: "members share nothing with their node"
    - expression: "!has(variables.pod.volumes) || variables.pod.volumes.all(volume, !has(volume.hostPath))"
      message: "members mount nothing of their node"
    - expression: "has(variables.pod.automountServiceAccountToken) && !variables.pod.automountServiceAccountToken"
      message: "members get no token for the API server"
    - expression: "!has(variables.pod.volumes) || variables.pod.volumes.all(volume, !has(volume.projected) || !has(volume.projected.sources) || volume.projected.sources.all(source, !has(source.serviceAccountToken) || (has(source.serviceAccountToken.audience) && source.serviceAccountToken.audience in ['sts.amazonaws.com', 'api://AzureADTokenExchange'])))"
      message: "members get tokens for the cloud that has their backups, and for nothing else"
    - expression: "variables.containers.all(container, !has(container.securityContext) || !has(container.securityContext.privileged) || !container.securityContext.privileged)"
      message: "no container of a member is privileged"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-pods
  labels:
    {{- include "store-operator.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-pods
  validationActions: [Deny]
{{- end }}
