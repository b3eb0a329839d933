{{- if .Values.dashboards.enabled }}
{{- range $path, $_ := .Files.Glob "files/dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $name := printf "%s-dashboard-%s" (include "synod.fullname" $) (base $path | trimPrefix "synod-" | trimSuffix ".json") }}
  {{- $labels := dict $.Values.dashboards.label $.Values.dashboards.labelValue }}
  {{- include "synod.metadata" (dict "root" $ "name" $name "labels" $labels "annotations" $.Values.dashboards.annotations) | nindent 2 }}
data:
  {{ base $path }}: |
    {{- $.Files.Get $path | nindent 4 }}
{{- end }}
{{- end }}
