{{- /* All that a controller for one namespace may do outside of it. It also works without these permissions. */}}
{{- if and .Values.rbac.create .Values.rbac.clusterRole (not .Values.controller.clusterWide) }}
{{- $name := include "synod.clusterRoleName" . }}
{{- $metadata := include "synod.metadata" (dict "root" . "name" $name "component" "controller" "global" true) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- $metadata | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get]
  {{- if .Values.cluster.enabled }}
  # The name limits `create` too, because the controller uses server-side apply.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ printf "%s-connect.%s" (include "synod.clusterName" .) .Release.Namespace | quote }}]
    verbs: [get, create, patch]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "synod.serviceAccountName" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
