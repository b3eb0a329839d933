{{- with .Values.metrics.serviceMonitor }}
{{- if .enabled }}
apiVersion: v1
kind: Service
metadata:
  {{- include "synod.metadata" (dict "root" $ "name" (include "synod.controllerName" $) "component" "controller") | nindent 2 }}
spec:
  clusterIP: None
  selector:
    {{- include "synod.anyControllerSelector" $ | nindent 4 }}
  ports:
    - {name: http, port: 7480, targetPort: http}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "synod.metadata" (dict "root" $ "name" (include "synod.controllerName" $) "labels" .labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "synod.controllerSelector" $ | nindent 6 }}
  endpoints:
    - {port: http, path: /metrics, interval: {{ .interval }}}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "synod.metadata" (dict "root" $ "name" (printf "%s-members" (include "synod.fullname" $)) "labels" .labels) | nindent 2 }}
spec:
  {{- if $.Values.controller.clusterWide }}
  namespaceSelector: {any: true}
  {{- end }}
  selector:
    matchLabels:
      {{- include "synod.memberSelector" $ | nindent 6 }}
  targetLabels: [app.kubernetes.io/instance]
  endpoints:
    - port: synod
      path: /metrics
      interval: {{ .interval }}
      relabelings:
        # Keep only the headless Service. It has all members, ready or not; the other Services would add duplicates.
        - {action: keep, sourceLabels: [__meta_kubernetes_service_name], regex: .+-members}
{{- end }}
{{- end }}
