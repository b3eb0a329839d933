{{- /* For the chart's own pods, in a namespace that denies all traffic. The controller writes the policy of the members. */}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "synod.metadata" (dict "root" . "name" (include "synod.controllerName" .) "component" "controller") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: synod
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [controller, test]}
  policyTypes: [Ingress, Egress]
  {{- pick .Values.networkPolicy "ingress" "egress" | toYaml | nindent 2 }}
{{- end }}
