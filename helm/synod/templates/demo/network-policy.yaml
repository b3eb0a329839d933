{{- if and (.Values.demo).enabled .Values.networkPolicy.enabled }}
{{- $demo := dict "podSelector" (dict "matchLabels" (include "synod.demoSelector" . | fromYaml)) }}
{{- $controller := dict "podSelector" (dict "matchLabels" (include "synod.controllerSelector" . | fromYaml)) }}
# Grafana and Prometheus have no login, so other pods must not reach them. Policies do not apply to `kubectl port-forward`.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "synod.metadata" (dict "root" . "name" (printf "%s-demo" (include "synod.fullname" .)) "component" "demo") | nindent 2 }}
spec:
  {{- toYaml $demo | nindent 2 }}
  policyTypes: [Ingress, Egress]
  ingress: [{from: [{{ toJson $demo }}]}]
  egress: {{ append (.Values.networkPolicy.egress | default list) (dict "to" (list $demo $controller)) | toJson }}
{{- end }}
