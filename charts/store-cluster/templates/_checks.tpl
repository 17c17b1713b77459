{{/*
Fails if a value would be ignored. values.schema.json cannot do this, because a schema can neither name the replacement
nor allow the values that the parent chart keeps in the same section.
*/}}
{{- define "store-cluster.checkValues" -}}
{{- $own := list "spec" "backupSchedules" "nameOverride" "fullnameOverride" "labels" "annotations" "parentValues" "tests" -}}
{{- $used := concat $own (list "enabled" "global") (.Values.parentValues | default list) -}}
{{- $unused := dict -}}
{{- $search := dict "used" $used "advice" (.Files.Get "bitnami-values.yaml" | fromYaml) "found" $unused -}}
{{- include "store-cluster.findUnused" (dict "search" $search "map" (omit .Values "global") "prefix" "" "entry" "") -}}
{{- if $unused -}}
{{- $section := .Chart.IsRoot | ternary "" (printf "%s." .Chart.Name) -}}
{{- $lines := list "the store-cluster chart does not use these values:" -}}
{{- range $path, $advice := $unused -}}
{{- $lines = append $lines (printf "  %s%s: %s" $section $path $advice) -}}
{{- end -}}
{{- if not .Chart.IsRoot -}}
{{- $lines = append $lines (printf "If the parent chart reads a value, keep it and add its path without %q to %sparentValues." $section $section) -}}
{{- end -}}
{{- fail (join "\n" $lines) -}}
{{- end -}}
{{- /* Parent charts read this switch, so it can be in parentValues. It must not suggest protection that is missing. */ -}}
{{- $rbac := (kindIs "map" .Values.auth | ternary .Values.auth dict).rbac | default dict -}}
{{- if and (or $rbac.create $rbac.enabled) (not (include "store-cluster.rootSecretName" .)) -}}
{{- fail "auth.rbac enables authentication only in the parent chart; also set spec.auth.rootSecretRef" -}}
{{- end -}}
{{- end -}}

{{/*
Adds the unused values in .map to .search.found, each with its advice. .entry is the most specific entry of
bitnami-values.yaml that covers .map. Null and empty values request nothing, so they are not reported.
*/}}
{{- define "store-cluster.findUnused" -}}
{{- range $key, $value := .map -}}
{{- $path := print $.prefix $key -}}
{{- $entry := hasKey $.search.advice $path | ternary $path $.entry -}}
{{- if has $path $.search.used -}}
{{- else if kindIs "map" $value -}}
{{- include "store-cluster.findUnused" (dict "search" $.search "map" $value "prefix" (print $path ".") "entry" $entry) -}}
{{- else if not (has (toJson $value) (list "null" "\"\"" "[]")) -}}
{{- $advice := get $.search.advice $entry | default "unknown value; the fields of the StoreCluster belong under spec" -}}
{{- $_ := set $.search.found $path $advice -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "store-cluster.checkName" -}}
{{- $name := include "store-cluster.fullname" . -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$" $name) -}}
{{- fail (printf "%q is not a valid StoreCluster name: it must start with a letter and have at most 40 lowercase letters, digits and hyphens. Use another release name, or set fullnameOverride" $name) -}}
{{- end -}}
{{- end -}}

{{/*
Checks the Kubernetes cluster. Without a connection, as in `helm template` and Argo CD, lookup returns nothing, and both
checks pass. With a connection, even an empty list is a nonempty result.
*/}}
{{- define "store-cluster.checkKubernetes" -}}
{{- /* Only discovered capabilities list kinds. `helm template --dry-run=server` of Helm 3 connects without discovery. */ -}}
{{- $apis := .Capabilities.APIVersions -}}
{{- if and ($apis.Has "v1/Service") (not ($apis.Has "storecluster.io/v1beta1/StoreCluster")) -}}
{{- if lookup "v1" "Service" .Release.Namespace "" -}}
{{- fail "the StoreCluster CRD (storecluster.io/v1beta1) is not installed. Install the store-operator chart first, as a separate release" -}}
{{- end -}}
{{- end -}}
{{- /* Replacing the dependency in an existing release would delete etcd and serve an empty store at its address. */ -}}
{{- $name := include "store-cluster.fullname" . -}}
{{- if lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- fail (printf "the StatefulSet %s already exists, and a StoreCluster with that name would not have its data. Migrate the data to a StoreCluster with another name; see \"Migrate an existing release\" in the README of the store-cluster chart. To start empty instead, delete the StatefulSet" $name) -}}
{{- end -}}
{{- end -}}
