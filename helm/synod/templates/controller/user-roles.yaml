{{- /* Kubernetes adds these rules to its built-in roles. Only the controller writes the status. */}}
{{- if and .Values.rbac.create .Values.rbac.clusterRole .Values.rbac.aggregate }}
{{- range $role, $verbs := dict "view" "get, list, watch" "edit" "create, update, patch, delete, deletecollection" }}
{{- $name := printf "%s-%s-%s" $.Release.Namespace (include "synod.fullname" $) $role }}
{{- /* The role admin includes edit, and edit includes view. */}}
{{- $labels := dict (printf "rbac.authorization.k8s.io/aggregate-to-%s" $role) "true" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "synod.metadata" (dict "root" $ "name" $name "component" "controller" "labels" $labels "global" true) | nindent 2 }}
rules:
  - apiGroups: [synod.dev]
    resources: [paxosclusters, paxosclusters/scale{{ if eq $role "view" }}, paxosclusters/status{{ end }}]
    verbs: [{{ $verbs }}]
{{- end }}
{{- end }}
