{{/* The labels of all pods of the demo. The members' NetworkPolicy admits this component. */}}
{{- define "synod.demoSelector" -}}
app.kubernetes.io/name: synod
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: demo
{{- end }}

{{/* In the templates below, `root` is the chart's scope, and `part` is prometheus, grafana or writer. */}}
{{- define "synod.demoName" -}}
{{ include "synod.fullname" .root }}-demo-{{ .part }}
{{- end }}

{{- define "synod.demoPartSelector" -}}
{{ include "synod.demoSelector" .root }}
synod.dev/demo: {{ .part }}
{{- end }}

{{- define "synod.demoMetadata" -}}
{{ include "synod.metadata" (dict "root" .root "name" (include "synod.demoName" .) "component" "demo") }}
{{- end }}

{{/* A Deployment of one pod, up to that pod's own fields. A change of `config` replaces the pod. See synod.pod for `user`. */}}
{{- define "synod.demoDeployment" -}}
{{- $selector := include "synod.demoPartSelector" . -}}
{{- $annotations := dict -}}
{{- with .config }}{{ $annotations = dict "checksum/config" (sha256sum .) }}{{ end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "synod.demoMetadata" . | nindent 2 }}
spec:
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      {{- include "synod.podMetadata" (dict "root" .root "section" dict "fixed" (fromYaml $selector) "annotations" $annotations) | nindent 6 }}
    spec:
      {{- include "synod.pod" (dict "root" .root "section" dict "user" .user) | nindent 6 }}
      {{- include "synod.placement" .root | nindent 6 }}
{{- end }}

{{/* What the containers of Prometheus and Grafana share. They listen on `port`, and are ready when `path` answers. */}}
{{- define "synod.demoContainer" -}}
{{- $values := get .root.Values.demo .part -}}
{{- $registry := get (.root.Values.global | default dict) "imageRegistry" | default "docker.io" -}}
image: {{ include "synod.inRegistry" (dict "registry" $registry "image" $values.image) }}
securityContext: {{ toJson (.root.Values.securityContext | default dict) }}
resources: {{ toJson ($values.resources | default dict) }}
ports:
  - {name: http, containerPort: {{ .port }}}
readinessProbe:
  httpGet: {path: {{ .path }}, port: http}
  periodSeconds: 5
  timeoutSeconds: 5
{{- end }}

{{- define "synod.demoService" -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "synod.demoMetadata" . | nindent 2 }}
spec:
  selector:
    {{- include "synod.demoPartSelector" . | nindent 4 }}
  ports:
    - {name: http, port: {{ .port }}, targetPort: http}
{{- end }}
