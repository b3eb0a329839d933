{{- if .Values.rbac.create }}
{{- $wide := .Values.controller.clusterWide }}
{{- $scope := $wide | ternary "Cluster" "" }}
{{- $name := $wide | ternary (include "synod.clusterRoleName" .) (include "synod.controllerName" .) }}
{{- $metadata := include "synod.metadata" (dict "root" . "name" $name "component" "controller" "global" $wide) }}
{{- $leaseName := printf "%s-lease" (include "synod.controllerName" .) }}
{{- $leaseMetadata := include "synod.metadata" (dict "root" . "name" $leaseName "component" "controller") }}
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $scope }}Role
metadata:
  {{- $metadata | nindent 2 }}
rules:
  {{- include "synod.controllerRules" . | nindent 2 }}
  {{- if $wide }}
  # To leave alone the clusters of namespaces that have a controller of their own.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $scope }}RoleBinding
metadata:
  {{- $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $scope }}Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "synod.serviceAccountName" . }}
    namespace: {{ .Release.Namespace | quote }}
---
# For the Lease that elects the active controller.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- $leaseMetadata | nindent 2 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- $leaseMetadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $leaseName }}
subjects:
  - kind: ServiceAccount
    name: {{ include "synod.serviceAccountName" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
