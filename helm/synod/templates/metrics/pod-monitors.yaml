{{- if and .Values.metrics.podMonitor.enabled .Values.metrics.serviceMonitor.enabled }}
{{- fail "metrics.podMonitor and metrics.serviceMonitor cannot both be enabled: every target would be scraped twice" }}
{{- end }}
{{- with .Values.metrics.podMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "synod.metadata" (dict "root" $ "name" (include "synod.controllerName" $) "labels" .labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "synod.anyControllerSelector" $ | nindent 6 }}
  podMetricsEndpoints:
    - {port: http, path: /metrics, interval: {{ .interval }}}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "synod.metadata" (dict "root" $ "name" (printf "%s-members" (include "synod.fullname" $)) "labels" .labels) | nindent 2 }}
spec:
  {{- if $.Values.controller.clusterWide }}
  namespaceSelector: {any: true}
  {{- end }}
  selector:
    matchLabels:
      {{- include "synod.memberSelector" $ | nindent 6 }}
  podTargetLabels: [app.kubernetes.io/instance]
  podMetricsEndpoints:
    - {port: synod, path: /metrics, interval: {{ .interval }}}
{{- end }}
{{- end }}
