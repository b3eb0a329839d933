{{- define "synod.dashboardName" -}}
{{ include "synod.fullname" .root }}-dashboard-{{ base .path | trimPrefix "synod-" | trimSuffix ".json" }}
{{- end }}

{{- if or .Values.dashboards.enabled (.Values.demo).enabled }}
{{- range $path, $_ := .Files.Glob "files/dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $name := include "synod.dashboardName" (dict "root" $ "path" $path) }}
  {{- $labels := dict }}
  {{- if $.Values.dashboards.enabled }}{{ $labels = dict $.Values.dashboards.label $.Values.dashboards.labelValue }}{{ end }}
  {{- include "synod.metadata" (dict "root" $ "name" $name "labels" $labels "annotations" $.Values.dashboards.annotations) | nindent 2 }}
data:
  {{ base $path }}: |
    {{- $.Files.Get $path | nindent 4 }}
{{- end }}
{{- end }}
