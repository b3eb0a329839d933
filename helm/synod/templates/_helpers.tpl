{{- define "synod.name" -}}
{{ default .Chart.Name .Values.nameOverride | trunc 40 | trimSuffix "-" }}
{{- end }}

{{/* Cut to 40 characters, which leaves room for the suffixes of the names that are derived from it. */}}
{{- define "synod.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{ .Values.fullnameOverride | trunc 40 | trimSuffix "-" }}
{{- else if contains (include "synod.name" .) .Release.Name -}}
{{ .Release.Name | trunc 40 | trimSuffix "-" }}
{{- else -}}
{{ printf "%s-%s" .Release.Name (include "synod.name" .) | trunc 40 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "synod.controllerName" -}}
{{ include "synod.fullname" . }}-controller
{{- end }}

{{/* Cluster-scoped objects have the namespace in their name, so that two releases do not collide. */}}
{{- define "synod.clusterRoleName" -}}
{{ printf "%s-%s" .Release.Namespace (include "synod.controllerName" .) }}
{{- end }}

{{- define "synod.clusterName" -}}
{{ default (include "synod.fullname" .) .Values.cluster.name }}
{{- end }}

{{- define "synod.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{ default (include "synod.controllerName" .) .Values.serviceAccount.name }}
{{- else -}}
{{ required "serviceAccount.name is required when serviceAccount.create is false" .Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{/* The registry of the image, or nothing. The one for all charts of the release takes precedence. */}}
{{- define "synod.imageRegistry" -}}
{{ get (.Values.global | default dict) "imageRegistry" | default .Values.image.registry | default "" }}
{{- end }}

{{/* `image` in `registry`. An image that names a registry itself keeps it. As in Docker, a registry has a dot or a port, or is localhost. */}}
{{- define "synod.inRegistry" -}}
{{ if and .registry (not (regexMatch "^(localhost|[^/]*[.:][^/]*)/" .image)) }}{{ trimSuffix "/" .registry }}/{{ end }}{{ .image }}
{{- end }}

{{- define "synod.image" -}}
{{- with .Values.image -}}
{{ include "synod.inRegistry" (dict "registry" (include "synod.imageRegistry" $) "image" .repository) }}
{{- if .digest }}@{{ .digest }}{{ else }}:{{ default $.Chart.AppVersion .tag }}{{ end }}
{{- end }}
{{- end }}

{{/* A list of {name: …}, each name once. Umbrella charts write global.imagePullSecrets as names or as objects. */}}
{{- define "synod.imagePullSecrets" -}}
{{- $secrets := list -}}
{{- range concat (get (.Values.global | default dict) "imagePullSecrets" | default list) (.Values.imagePullSecrets | default list) -}}
{{- $name := "" -}}
{{- if kindIs "map" . }}{{ $name = .name }}{{ else }}{{ $name = . }}{{ end -}}
{{- $secrets = append $secrets (dict "name" (tpl $name $)) -}}
{{- end -}}
{{ toYaml (uniq $secrets) }}
{{- end }}

{{/*
The metadata of an object. `root` is the chart's scope and `name` the object's name. `component`, `labels` and `annotations` are optional and take
precedence over commonLabels and commonAnnotations. `global` is for objects without a namespace.

The labels change with the chart's version, so immutable fields must not use them.
*/}}
{{- define "synod.metadata" -}}
{{- $root := .root -}}
{{- $labels := dict
  "helm.sh/chart" (printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_.")
  "app.kubernetes.io/name" "synod"
  "app.kubernetes.io/instance" $root.Release.Name
  "app.kubernetes.io/version" $root.Chart.AppVersion
  "app.kubernetes.io/part-of" "synod"
  "app.kubernetes.io/managed-by" $root.Release.Service
-}}
{{- $labels = mergeOverwrite $labels (deepCopy ($root.Values.commonLabels | default dict)) (deepCopy (.labels | default dict)) -}}
{{- with .component }}{{ $_ := set $labels "app.kubernetes.io/component" . }}{{ end -}}
name: {{ .name | quote }}
{{- if not .global }}
namespace: {{ $root.Release.Namespace | quote }}
{{- end }}
labels:
  {{- toYaml $labels | nindent 2 }}
{{- with mergeOverwrite (deepCopy ($root.Values.commonAnnotations | default dict)) (deepCopy (.annotations | default dict)) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* For selectors, which are immutable: never add to these labels. */}}
{{- define "synod.controllerSelector" -}}
app.kubernetes.io/name: synod
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: controller
{{- end }}

{{/* Selects the controllers of all releases. Those in one namespace share a Lease, so any of them can be the active one. */}}
{{- define "synod.anyControllerSelector" -}}
app.kubernetes.io/name: synod
app.kubernetes.io/component: controller
{{- end }}

{{/* Selects the members of all clusters. */}}
{{- define "synod.memberSelector" -}}
app.kubernetes.io/name: synod
app.kubernetes.io/component: member
{{- end }}

{{/* A monitor replaces the annotations. With both, Prometheus could scrape each pod twice. */}}
{{- define "synod.scrapedByAnnotations" -}}
{{- with .Values.metrics }}
{{- if and .scrapeAnnotations (not .podMonitor.enabled) (not .serviceMonitor.enabled) }}true{{ end }}
{{- end }}
{{- end }}

{{- define "synod.scrapeAnnotations" -}}
prometheus.io/scrape: "true"
prometheus.io/path: /metrics
prometheus.io/port: {{ . | quote }}
{{- end }}

{{/*
The labels and annotations of a pod. `root` is the chart's scope, `section` the values with podLabels and podAnnotations. `fixed` are labels that
nothing overrides, and `annotations` are those of the pod's kind.

Istio and Linkerd are told to keep their sidecars away: a test pod with a sidecar never ends, and `helm test` would wait for it until its timeout. The
members have the same labels (src/controller/manifests/pod-template.ts).
*/}}
{{- define "synod.podMetadata" -}}
{{- $common := .root.Values -}}
{{- $labels := dict "sidecar.istio.io/inject" "false" "istio.io/dataplane-mode" "none" -}}
{{- $annotations := dict "linkerd.io/inject" "disabled" -}}
labels:
  {{- toYaml (mergeOverwrite $labels (deepCopy ($common.commonLabels | default dict)) (deepCopy (.section.podLabels | default dict)) .fixed) | nindent 2 }}
annotations:
  {{- toYaml (mergeOverwrite $annotations (.annotations | default dict) (deepCopy ($common.commonAnnotations | default dict)) (deepCopy (.section.podAnnotations | default dict))) | nindent 2 }}
{{- end }}

{{/*
`name: [own…, extra…]`, or nothing if both lists are empty. Templates in `extra` are evaluated, because an umbrella chart cannot know the release's
name when it refers to its own Secrets.
*/}}
{{- define "synod.list" -}}
{{- $extra := tpl (toYaml (.extra | default list)) .root | fromYamlArray -}}
{{- with concat (.own | default list) $extra -}}
{{ $.name }}:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/*
What all containers of the chart share: image, security context, and the extra environment and mounts of `section`. `env` and `volumeMounts` are the
container's own.
*/}}
{{- define "synod.container" -}}
{{- $root := .root -}}
image: {{ include "synod.image" $root }}
imagePullPolicy: {{ $root.Values.image.pullPolicy }}
{{- with $root.Values.securityContext }}
securityContext:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{ include "synod.list" (dict "root" $root "name" "env" "own" .env "extra" .section.extraEnv) }}
{{ include "synod.list" (dict "root" $root "name" "envFrom" "extra" .section.extraEnvFrom) }}
{{ include "synod.list" (dict "root" $root "name" "volumeMounts" "own" .volumeMounts "extra" .section.extraVolumeMounts) }}
{{- end }}

{{/* What all pods of the chart share. `volumes` are the pod's own. `user` is its default user id, except on OpenShift, which chooses one. */}}
{{- define "synod.pod" -}}
{{- $root := .root -}}
{{- $context := dict -}}
{{- if and .user (not ($root.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}{{ $context = dict "runAsUser" .user }}{{ end -}}
enableServiceLinks: false
{{- with mergeOverwrite $context ($root.Values.podSecurityContext | default dict) }}
securityContext:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with include "synod.imagePullSecrets" $root | fromYamlArray }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{ include "synod.list" (dict "root" $root "name" "volumes" "own" .volumes "extra" .section.extraVolumes) }}
{{- end }}

{{/* Where the chart's pods run: all like the controller. The image is only for Linux. */}}
{{- define "synod.placement" -}}
{{- range $key := list "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
{{- $value := get $.Values.controller $key }}
{{- if eq $key "nodeSelector" }}{{ $value = merge (dict "kubernetes.io/os" "linux") ($value | default dict) }}{{ end }}
{{- with $value }}
{{ $key }}:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{/*
What a pod of the chart needs to use the cluster. It gets the CA, and a token for this cluster only. Other rules than the default may give that token no
permissions, so it then gets the cluster key.
*/}}
{{- define "synod.client" -}}
{{- $cluster := include "synod.clusterName" . -}}
endpoint: https://{{ $cluster }}.{{ .Release.Namespace }}.svc:7400
volumeMounts: [{name: synod, mountPath: /var/run/synod, readOnly: true}]
{{- if or (hasKey (.Values.cluster.security | default dict) "access") .Values.cluster.restoreFrom }}
env: [{name: SYNOD_KEY_DIR, value: /var/run/synod}]
volumes: [{name: synod, secret: {secretName: {{ $cluster }}-key}}]
{{- else }}
env: [{name: SYNOD_CREDENTIALS, value: /var/run/synod}]
volumes:
  - name: synod
    projected:
      sources:
        - configMap: {name: {{ $cluster }}-connect}
        - serviceAccountToken: {audience: synod.dev/{{ .Release.Namespace }}/{{ $cluster }}, path: token}
{{- end }}
{{- end }}
