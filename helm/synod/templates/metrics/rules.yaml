{{- with .Values.metrics.prometheusRule }}
{{- if .enabled }}
{{- range $path, $_ := $.Files.Glob "files/rules/*.yaml" }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- $name := printf "%s-%s" (include "synod.fullname" $) (base $path | trimSuffix ".yaml") }}
  {{- include "synod.metadata" (dict "root" $ "name" $name "labels" $.Values.metrics.prometheusRule.labels) | nindent 2 }}
spec:
  {{- $spec := $.Files.Get $path | fromYaml }}
  {{- with $url := $.Values.metrics.prometheusRule.runbooksUrl }}
  {{- range $spec.groups }}
  {{- range .rules }}
  {{- if .alert }}
  {{- $_ := set .annotations "runbook_url" (printf "%s/%s.md" (trimSuffix "/" $url) .alert) }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
