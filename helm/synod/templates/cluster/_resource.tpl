{{/*
The spec of the PaxosCluster, as JSON. Values that are not set are left out, so the resource's defaults apply and changes made with kubectl stay.
*/}}
{{- define "synod.spec" -}}
{{- $values := omit .Values.cluster "enabled" "name" "labels" "annotations" "deleteOnUninstall" | deepCopy -}}
{{- $values = merge $values (pick .Values "commonLabels" "commonAnnotations") -}}
{{- $_ := set $values "image" ($values.image | default (include "synod.image" .)) -}}
{{- $_ = set $values "imagePullPolicy" .Values.image.pullPolicy -}}
{{- $_ = set $values "imagePullSecrets" (include "synod.imagePullSecrets" . | fromYamlArray) -}}

{{- range $key := list "extraEnv" "extraEnvFrom" "extraVolumes" "extraVolumeMounts" -}}
{{- $_ = set $values $key (tpl (get $values $key | default list | toYaml) $ | fromYamlArray) -}}
{{- end -}}

{{- /* An empty class has a meaning: it selects volumes without a class. */ -}}
{{- range $key, $value := $values.storage -}}
{{- if not (or $value (and (eq $key "storageClassName") (kindIs "string" $value))) }}{{ $_ = unset $values.storage $key }}{{ end -}}
{{- end -}}

{{- /* The controller adds the annotations by itself, so they have to be switched off. */ -}}
{{- $annotations := dict "prometheus.io/scrape" "false" -}}
{{- if include "synod.scrapedByAnnotations" . -}}
{{- $annotations = include "synod.scrapeAnnotations" 7400 | fromYaml -}}
{{- end -}}
{{- $_ = set $values "podAnnotations" (mergeOverwrite $annotations ($values.podAnnotations | default dict)) -}}

{{- include "synod.removeNulls" $values -}}
{{- range $key, $value := $values -}}
{{- if has (toJson $value) (list `""` "{}" "[]") }}{{ $_ = unset $values $key }}{{ end -}}
{{- end -}}
{{ toJson $values }}
{{- end }}

{{/* Removes nulls from a map at any depth, as in `limits: {cpu: null}`. The API server would drop them, so the live object would always differ. */}}
{{- define "synod.removeNulls" -}}
{{- range $key, $value := . -}}
{{- if kindIs "invalid" $value }}{{ $_ := unset $ $key }}{{ else if kindIs "map" $value }}{{ include "synod.removeNulls" $value }}{{ end -}}
{{- end -}}
{{- end }}
