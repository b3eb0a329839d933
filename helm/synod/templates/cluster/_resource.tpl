{{/*
The spec of the PaxosCluster, as JSON. Values that are not set are left out, so the resource's defaults apply and changes made with kubectl stay.
*/}}
{{- define "synod.spec" -}}
{{- $values := omit .Values.cluster "enabled" "name" "labels" "annotations" "deleteOnUninstall" "waitSeconds" | deepCopy -}}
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

{{- range $key, $value := $values -}}
{{- if has (toJson $value) (list "null" `""` "{}" "[]") }}{{ $_ = unset $values $key }}{{ end -}}
{{- end -}}
{{ toJson $values }}
{{- end }}

{{/*
The command that deletes the cluster and everything that outlives it, including the pod of `helm test`. It empties the volumes first, because minikube
may keep their folders. The controller prints the same command.
*/}}
{{- define "synod.deleteCommand" -}}
{{- $kubectl := printf "kubectl -n %s" .Release.Namespace -}}
{{- $name := include "synod.clusterName" . -}}
{{ $kubectl }} get pod -o name -l app.kubernetes.io/name=synod,app.kubernetes.io/instance={{ $name }},app.kubernetes.io/component=member
{{- "" }} | xargs -I{} {{ $kubectl }} exec {} -- sh -c 'rm -rf /var/lib/synod/*'
{{- "" }}; {{ $kubectl }} delete synod/{{ $name }} --ignore-not-found; {{ $kubectl }} delete pvc,secret,configmap,pod -l synod.dev/cluster={{ $name }}
{{- end }}

{{/* What `helm uninstall` leaves of the cluster, or nothing. */}}
{{- define "synod.kept" -}}
{{- if not .Values.cluster.deleteOnUninstall -}}
the running cluster and its data
{{- else if ne (toString .Values.cluster.storage.whenDeleted) "Delete" -}}
the volumes and the keys
{{- end -}}
{{- end }}
