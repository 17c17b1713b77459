{{- if dig "crds" "enabled" true .Values.AsMap }}
{{- range $path, $_ := .Files.Glob "crd-bases/*.yaml" }}
{{- $crd := $.Files.Get $path | fromYaml }}
{{- if not (include "store-operator.ownedByAnotherRelease" (dict "name" $crd.metadata.name "root" $)) }}
{{- if dig "crds" "keep" true $.Values.AsMap }}
{{- $_ := set $crd.metadata.annotations "helm.sh/resource-policy" "keep" }}
{{- else }}
{{- $_ := unset $crd.metadata.annotations "helm.sh/resource-policy" }}
{{- end }}
{{- $_ := set $crd.metadata "labels" (include "store-operator.labels" $ | fromYaml) }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}
{{- end }}
