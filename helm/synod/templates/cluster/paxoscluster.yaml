{{- if .Values.cluster.enabled }}
{{- $name := include "synod.clusterName" . }}
{{- $spec := include "synod.spec" . }}
{{- $labels := merge (dict "synod.dev/cluster" $name) (.Values.cluster.labels | default dict) }}
{{- $annotations := deepCopy (.Values.cluster.annotations | default dict) }}
{{- if not .Values.cluster.deleteOnUninstall }}
{{- /* Argo CD follows Helm's policy only when its Application is deleted, and not when it prunes. */}}
{{- $annotations = merge $annotations (dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false") }}
{{- end }}
{{- $_ := set $annotations "synod.dev/last-applied-spec" $spec }}
{{- $metadata := include "synod.metadata" (dict "root" . "name" $name "labels" $labels "annotations" $annotations) }}
{{- include "synod.checkAdoption" (dict "root" . "object" (dict "metadata" (fromYaml $metadata) "spec" (fromJson $spec))) }}
apiVersion: synod.dev/v1alpha1
kind: PaxosCluster
metadata:
  {{- $metadata | nindent 2 }}
spec:
  {{- fromJson $spec | toYaml | nindent 2 }}
{{- end }}
