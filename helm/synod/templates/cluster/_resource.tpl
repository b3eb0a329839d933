{{/*
Checks that values.schema.json cannot express, so that `helm install` fails at once and not later in the job: a name that derives from the release's
name, timings, the smallest volume, and a PaxosCluster of this name that belongs to another release. The last check needs access to the
cluster, so `helm template` skips it.
*/}}
{{- define "synod.cluster.check" -}}
{{- $name := include "synod.clusterName" . -}}
{{- if or (not (regexMatch "^[a-z]([-a-z0-9]*[a-z0-9])?$" $name)) (regexMatch "-(members|leader)$" $name) -}}
{{- fail (printf "The release's name makes %s the name of the PaxosCluster, which is not possible: it must start with a letter, have no dots, and not end with -members or -leader. Set cluster.name." $name) -}}
{{- end -}}
{{- $timings := .Values.cluster.timings | default dict -}}
{{- $heartbeat := $timings.heartbeatMs | default 80 | int -}}
{{- $timeout := $timings.electionTimeoutMs | default 400 | int -}}
{{- if lt $timeout (mul 3 $heartbeat | int) -}}
{{- fail (printf "cluster.timings: electionTimeoutMs (%d) must be at least three times heartbeatMs (%d). Otherwise one lost message can depose a leader. The defaults are 400 and 80." $timeout $heartbeat) -}}
{{- end -}}
{{- with .Values.cluster.storage.size -}}
{{- $units := dict "" 1.0 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 1024.0 "Mi" 1048576.0 "Gi" 1073741824.0 "Ti" 1099511627776.0 "Pi" 1125899906842624.0 "Ei" 1152921504606846976.0 -}}
{{- $bytes := mulf (regexFind "^[0-9.]+" . | float64) (get $units (regexFind "[a-zA-Z]*$" .)) -}}
{{- if lt $bytes 67108864.0 -}}
{{- fail (printf "cluster.storage.size is %s, but a member needs at least 64Mi for its log" .) -}}
{{- end -}}
{{- end -}}
{{- if and (not .Values.cluster.takeOver) (.Capabilities.APIVersions.Has "synod.dev/v1alpha1/PaxosCluster") -}}
{{- $metadata := get (lookup "synod.dev/v1alpha1" "PaxosCluster" .Release.Namespace $name | default dict) "metadata" | default dict -}}
{{- $owner := get ($metadata.annotations | default dict) "synod.dev/release" -}}
{{- if and $metadata (ne $owner .Release.Name) -}}
{{- $whose := (ne $owner "") | ternary (printf "release %s" $owner) "no release" -}}
{{- fail (printf "SYNOD_ERR_CLUSTER_TAKEN: PaxosCluster %s/%s already exists and belongs to %s. Choose another cluster.name, or set cluster.takeOver=true to take it over." .Release.Namespace $name $whose) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
The PaxosCluster. Values that are not set are left out, so the resource's defaults apply and changes made with kubectl stay.
*/}}
{{- define "synod.cluster" -}}
{{- $values := .Values.cluster -}}
apiVersion: synod.dev/v1alpha1
kind: PaxosCluster
metadata:
  name: {{ include "synod.clusterName" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- /* Without app.kubernetes.io/instance: Argo CD would take the resource for its own, miss it in the chart and delete it. */}}
    {{- $labels := dict "app.kubernetes.io/name" "synod" "app.kubernetes.io/managed-by" .Release.Service }}
    {{- toYaml (mergeOverwrite $labels (deepCopy (.Values.commonLabels | default dict)) (deepCopy ($values.labels | default dict))) | nindent 4 }}
  annotations:
    {{- $annotations := mergeOverwrite (deepCopy (.Values.commonAnnotations | default dict)) (deepCopy ($values.annotations | default dict)) }}
    {{- toYaml (set $annotations "synod.dev/release" .Release.Name) | nindent 4 }}
spec:
  {{- include "synod.cluster.check" . }}
  {{- if not (kindIs "invalid" $values.replicas) }}
  replicas: {{ $values.replicas }}
  {{- end }}
  image: {{ default (include "synod.image" .) $values.image }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  {{- with include "synod.imagePullSecrets" . | fromYamlArray }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- $storage := dict }}
  {{- range $key, $value := $values.storage }}
  {{- if $value }}{{ $_ := set $storage $key $value }}{{ end }}
  {{- end }}
  {{- with $storage }}
  storage:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- /* The controller adds the annotations by itself, so they have to be switched off. */}}
  {{- $annotations = dict "prometheus.io/scrape" "false" }}
  {{- if include "synod.scrapedByAnnotations" . }}
  {{- $annotations = include "synod.scrapeAnnotations" 7400 | fromYaml }}
  {{- end }}
  {{- with mergeOverwrite $annotations (deepCopy ($values.podAnnotations | default dict)) }}
  podAnnotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- range $key := list "resources" "timings" "memory" "service" "networkPolicy" "security" "etcd" "backup" "restoreFrom" "podLabels" "podSecurityContext" "securityContext" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" }}
  {{- with get $values $key }}
  {{ $key }}:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  {{- range $key := list "commonLabels" "commonAnnotations" }}
  {{- with get $.Values $key }}
  {{ $key }}:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  {{- range $key := list "extraEnv" "extraEnvFrom" "extraVolumes" "extraVolumeMounts" }}
  {{- include "synod.list" (dict "root" $ "name" $key "extra" (get $values $key)) | nindent 2 }}
  {{- end }}
  {{- range $key := list "pause" "replaceAfterSeconds" "clusterDomain" "logLevel" "holdStateVersion" "restartedAt" "priorityClassName" }}
  {{- $value := get $values $key }}
  {{- if not (or (kindIs "invalid" $value) (eq (toString $value) "")) }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
{{- end }}
