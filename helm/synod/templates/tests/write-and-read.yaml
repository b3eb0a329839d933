{{- if .Values.cluster.enabled }}
{{- $values := .Values.tests | default dict }}
{{- $annotations := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" "helm.sh/hook-output-log-policy" "hook-failed" }}
{{- $object := include "synod.metadata" (dict "root" . "name" (printf "%s-test" (include "synod.fullname" .)) "component" "test" "labels" (dict "synod.dev/cluster" (include "synod.clusterName" .)) "annotations" $annotations) | fromYaml }}
{{- $pod := include "synod.podMetadata" (dict "root" . "section" $values "fixed" $object.labels "annotations" $annotations) | fromYaml }}
{{- $client := merge (dict "root" . "section" $values) (include "synod.client" . | fromYaml) }}
# `helm test` writes, reads and deletes a key through the client library, and checks the health of all members.
apiVersion: v1
kind: Pod
metadata:
  {{- toYaml (mergeOverwrite $object $pod) | nindent 2 }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  activeDeadlineSeconds: 240
  {{- include "synod.pod" $client | nindent 2 }}
  {{- include "synod.placement" . | nindent 2 }}
  containers:
    - name: client
      {{- include "synod.container" $client | nindent 6 }}
      # Allow time for a new cluster to start.
      args: [check, --wait, "180", --endpoint, {{ quote $client.endpoint }}]
      {{- with $values.resources }}
      resources:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
