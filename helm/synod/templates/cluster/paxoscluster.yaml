{{- if .Values.cluster.enabled }}
{{- $name := include "synod.clusterName" . }}
{{- $spec := include "synod.spec" . }}
{{- $labels := merge (dict "synod.dev/cluster" $name) (.Values.cluster.labels | default dict) }}
{{- $annotations := deepCopy (.Values.cluster.annotations | default dict) }}
{{- if not .Values.cluster.deleteOnUninstall }}
{{- /* Argo CD follows Helm's policy only when its Application is deleted, and not when it prunes. */}}
{{- $annotations = merge $annotations (dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false") }}
{{- end }}
{{- if include "synod.hasHooks" . }}
{{- /* It shows the job that waits which changes Helm 3 has missed: src/controller/chart-jobs/missed-changes.ts */}}
{{- $_ := set $annotations (printf "applied.synod.dev/%s" (sha256sum $spec | trunc 12)) $spec }}
{{- end }}
apiVersion: synod.dev/v1alpha1
kind: PaxosCluster
metadata:
  {{- include "synod.metadata" (dict "root" . "name" $name "labels" $labels "annotations" $annotations) | nindent 2 }}
spec:
  {{- fromJson $spec | toYaml | nindent 2 }}
{{- if and (include "synod.hasHooks" .) (include "synod.kept" .) }}
---
# `helm uninstall` prints no notes, but it prints the names of what it keeps. An empty list creates no object.
apiVersion: v1
kind: List
metadata:
  name: "The CRD, {{ include "synod.kept" . }} stay. To delete the data: {{ include "synod.deleteCommand" . }}"
  annotations: {helm.sh/resource-policy: keep}
items: []
{{- end }}
{{- end }}
