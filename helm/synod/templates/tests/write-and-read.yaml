{{- if and .Values.cluster.enabled (include "synod.hasHooks" .) }}
{{- $jobs := .Values.jobs | default dict }}
{{- $annotations := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
{{- $object := include "synod.metadata" (dict "root" . "name" (printf "%s-test" (include "synod.fullname" .)) "component" "test" "labels" (dict "synod.dev/cluster" (include "synod.clusterName" .)) "annotations" $annotations) | fromYaml }}
{{- $pod := include "synod.podMetadata" (dict "root" . "section" $jobs "fixed" $object.labels "annotations" $annotations) | fromYaml }}
{{- $volumes := include "synod.credentialsVolume" . | fromYamlArray }}
{{- $variable := "SYNOD_CREDENTIALS" }}
{{- /* Other rules than the default may give this pod's token no rights, so it then uses the cluster key. */}}
{{- if or (hasKey (.Values.cluster.security | default dict) "access") .Values.cluster.restoreFrom }}
{{- $volumes = list (dict "name" "synod" "secret" (dict "secretName" (printf "%s-key" (include "synod.clusterName" .)))) }}
{{- $variable = "SYNOD_KEY_FOLDER" }}
{{- end }}
{{- $env := list (dict "name" $variable "value" "/var/run/synod") }}
{{- $mounts := list (dict "name" "synod" "mountPath" "/var/run/synod" "readOnly" true) }}
# `helm test` writes, reads and deletes a key through the client library, and checks the health of all members.
apiVersion: v1
kind: Pod
metadata:
  {{- toYaml (mergeOverwrite $object $pod) | nindent 2 }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  activeDeadlineSeconds: 240
  {{- include "synod.pod" (dict "root" . "section" $jobs "volumes" $volumes) | nindent 2 }}
  {{- include "synod.placement" (dict "root" . "section" $jobs) | nindent 2 }}
  containers:
    - name: client
      {{- include "synod.container" (dict "root" . "section" $jobs "env" $env "volumeMounts" $mounts) | nindent 6 }}
      # Allow time for a new cluster to start.
      args: [check, --wait, "180", --endpoint, "https://{{ include "synod.clusterName" . }}.{{ .Release.Namespace }}.svc:7400"]
      {{- with $jobs.resources }}
      resources:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
