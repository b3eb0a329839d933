{{- /* Two jobs run before Helm changes anything. One shows that the nodes have the image. The other upgrades the CRD, which Helm only installs. */}}
{{- if include "synod.hasHooks" . }}

{{- /* A missing Secret may be part of this release. Then no pod can start before Helm has installed it. */}}
{{- $events := "pre-install,pre-upgrade" }}
{{- range include "synod.imagePullSecrets" . | fromYamlArray }}
{{- if not (lookup "v1" "Secret" $.Release.Namespace .name) }}{{ $events = "post-install,post-upgrade" }}{{ end }}
{{- end }}

{{- /* Without jobs.extraVolumes and the like, because what they refer to may be part of this release, too. */}}
{{- $job := dict "root" . "section" dict "args" (list "--version") "token" false "account" "default" }}
{{- if not .Values.serviceAccount.create }}{{ $_ := set $job "account" .Values.serviceAccount.name }}{{ end }}

{{- $image := include "synod.image" . }}
{{- $local := regexMatch "^(localhost/)?[^/]+$" $image }}
{{- $short := regexReplaceAll "@sha256:([0-9a-f]{12}).*" $image "-$1" | lower | replace "localhost/" "" }}
{{- $label := regexReplaceAll "[^a-z0-9]+" $short "-" | trunc -30 | trimAll "-" }}
{{- /* Without the image, nothing of synod runs that could say so, and Helm may report only the name. So the name says what to do. Its end tells releases apart. */}}
{{- $name := printf "%s-%s" (printf ($local | ternary "load-image-%s-or-see-events" "pull-image-%s-or-see-events") $label) (include "synod.fullname" . | sha256sum | trunc 5) }}
{{- $_ := set $job "metadata" (include "synod.hookMetadata" (dict "root" . "name" $name "events" $events "weight" -103)) }}
{{- /* An image without a registry cannot be pulled, so there is no need to wait long. */}}
---
{{ include "synod.job" (set $job "seconds" (.Values.image.timeoutSeconds | default (ternary 60 240 $local))) }}

{{- /* If a quota or a policy refuses a pod, Helm leaves all earlier hooks behind. So these rights come after the first job. */}}
{{- if and .Values.crds.upgrade .Values.rbac.create .Values.rbac.clusterRole }}
{{- $name := printf "%s-upgrade-crd" (include "synod.fullname" .) }}
{{- $role := printf "%s:%s" .Release.Namespace $name }}
{{- $metadata := include "synod.hookMetadata" (dict "root" . "name" $name "events" $events "weight" -102) }}
{{- $roleMetadata := include "synod.hookMetadata" (dict "root" . "name" $role "global" true "events" $events "weight" -102) }}
{{- $job = mergeOverwrite $job (dict
  "args" (list "upgrade-crd" "/etc/synod/crd/crd.json")
  "token" true
  "volumes" (list (dict "name" "crd" "configMap" (dict "name" $name)))
  "volumeMounts" (list (dict "name" "crd" "mountPath" "/etc/synod/crd" "readOnly" true))
) }}
{{- if .Values.serviceAccount.create }}
{{- $_ := set $job "account" $name }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $metadata | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- $roleMetadata | nindent 2 }}
rules:
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [paxosclusters.synod.dev]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- $roleMetadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ $job.account }}, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $metadata | nindent 2 }}
data:
  crd.json: {{ .Files.Get "crds/paxosclusters.yaml" | fromYaml | toJson | quote }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- $metadata | nindent 2 }}
spec:
  {{- include "synod.networkPolicy" . | nindent 2 }}
{{- end }}
{{- $_ := set $job "seconds" (max 240 $job.seconds) }}
---
{{ include "synod.job" (set $job "metadata" (include "synod.hookMetadata" (dict "root" . "name" $name "events" $events "weight" -101))) }}
{{- end }}
{{- end }}
