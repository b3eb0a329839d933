{{/*
The metadata of a hook that runs at `events`, in the order of `weight`. No hook stays, because `helm uninstall` would not delete it. Helm prints the log of
a failed job first.
*/}}
{{- define "synod.hookMetadata" -}}
{{- $annotations := dict
  "helm.sh/hook" .events
  "helm.sh/hook-weight" (toString .weight)
  "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed"
  "helm.sh/hook-output-log-policy" "hook-failed"
-}}
{{ include "synod.metadata" (merge (dict "component" "jobs" "annotations" $annotations) (pick . "root" "name" "global")) }}
{{- end }}

{{/*
A hook with `metadata` that runs synod with `args` for at most `seconds`. `account` is its ServiceAccount, and `token` says whether it calls the API server.
`section` has the extra variables and volumes. `volumes` and `volumeMounts` are its own.

It is a plain pod, so Helm prints the answer if a quota or a policy refuses it. With `retry` it is a Job, which waits for room in silence.
*/}}
{{- define "synod.job" -}}
{{- $pod := include "synod.jobPod" . | fromYaml -}}
{{- if .retry -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- .metadata | nindent 2 }}
spec:
  activeDeadlineSeconds: {{ int .seconds }}
  # An interrupted Helm leaves the job behind.
  ttlSecondsAfterFinished: 60
  # The commands retry by themselves. Only an evicted pod is replaced.
  backoffLimit: 0
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{type: DisruptionTarget, status: "True"}]
  template:
    {{- toYaml $pod | nindent 4 }}
{{- else -}}
apiVersion: v1
kind: Pod
metadata:
  {{- mergeOverwrite (fromYaml .metadata) $pod.metadata | toYaml | nindent 2 }}
spec:
  activeDeadlineSeconds: {{ int .seconds }}
  {{- toYaml $pod.spec | nindent 2 }}
{{- end }}
{{- end }}

{{- define "synod.jobPod" -}}
{{- $root := .root -}}
{{- $jobs := $root.Values.jobs | default dict -}}
metadata:
  {{- $fixed := dict "app.kubernetes.io/name" "synod" "app.kubernetes.io/instance" $root.Release.Name "app.kubernetes.io/component" "jobs" }}
  {{- include "synod.podMetadata" (dict "root" $root "section" $jobs "fixed" $fixed) | nindent 2 }}
spec:
  restartPolicy: Never
  serviceAccountName: {{ .account }}
  automountServiceAccountToken: {{ .token }}
  {{- include "synod.pod" . | nindent 2 }}
  {{- include "synod.placement" (dict "root" $root "section" $jobs) | nindent 2 }}
  containers:
    - name: synod
      {{- include "synod.container" . | nindent 6 }}
      {{- /* Kubernetes would expand $(NAME). */}}
      args: {{ toJson .args | replace "$" "$$" }}
      {{- with $jobs.resources }}
      resources:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
