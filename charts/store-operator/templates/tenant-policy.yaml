{{- $policy := (.Values.admissionPolicies).tenants | default dict }}
{{- if $policy.enabled }}
{{- $own := regexReplaceAll "(:[^/@]+)?(@[^/]+)?$" .Values.defaults.storeImage "" }}
{{- $images := prepend ($policy.images | default list) $own }}
{{- $patterns := list }}
{{- range $images }}
{{- $patterns = append $patterns (regexQuoteMeta . | replace "\\*" ".*") }}
{{- end }}
{{- $fields := $policy.podFields | default list }}
{{ include "store-operator.admissionPolicy" (dict "root" . "name" "tenants" "namespaceSelector" $policy.namespaceSelector) }}
# Restricts the images and pod templates of StoreClusters. See operator/docs/threat-model.md.
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [storecluster.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [storeclusters]
  matchConditions:
    # A StoreCluster that was created before the policy can still be scaled, restarted and deleted.
    - name: pods-change
      expression: >-
        oldObject == null || object.spec.?image != oldObject.spec.?image
        || object.spec.?podTemplate.?spec != oldObject.spec.?podTemplate.?spec
  variables:
    - name: pod
      expression: "dyn(object.spec).?podTemplate.?spec.orValue({})"
    - name: images
      expression: >-
        ([dyn(object.spec)] + variables.pod.?containers.orValue([]) + variables.pod.?initContainers.orValue([]))
        .filter(c, has(c.image)).map(c, c.image)
        + variables.pod.?volumes.orValue([]).filter(v, has(v.image)).map(v, v.image.?reference.orValue(''))
    - name: deniedImages
      expression: >-
        variables.images.filter(image, !image.matches(r'^({{ join "|" $patterns }})(:[^/@]+)?(@[^/]+)?$'))
    - name: deniedFields
      expression: >-
        variables.pod.filter(field, !(field in {{ toJson $fields }}))
  validations:
    - expression: "size(variables.deniedImages) == 0"
      messageExpression: >-
        'image ' + variables.deniedImages[0] + ' is not allowed; allowed repositories: {{ join ", " $images }}'
      reason: Forbidden
    - expression: "size(variables.deniedFields) == 0"
      messageExpression: >-
        'spec.podTemplate.spec.' + variables.deniedFields[0] + ' is not allowed; allowed fields: {{ join ", " $fields }}'
      reason: Forbidden
{{- end }}
