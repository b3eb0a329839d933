{{- $seconds := dig "waitSeconds" 1800 .Values.cluster | int }}
{{- if and .Values.cluster.enabled $seconds (include "synod.hasHooks" .) }}
# Helm 3 does not wait for a custom resource. Helm 4 waits for Ready, which is still true when an upgrade begins.
apiVersion: batch/v1
kind: Job
metadata:
  {{- $name := printf "%s-await-cluster" (include "synod.fullname" .) }}
  {{- /* The weight puts it before the hooks of a parent chart, which may need the cluster. */}}
  {{- include "synod.hookMetadata" (dict "root" . "name" $name "events" "post-install,post-upgrade,post-rollback" "weight" -100) | nindent 2 }}
spec:
  {{- $args := list "await-cluster" (include "synod.clusterName" .) "--timeout" (mul $seconds 1000 | toString) "--spec" (include "synod.spec" .) }}
  {{- /* The job's deadline deletes the pod and its log, so the command gives up earlier. */}}
  {{- include "synod.job" (dict "root" . "args" $args "seconds" (add $seconds 240) "account" (include "synod.serviceAccountName" .) "token" true "section" (.Values.jobs | default dict)) | nindent 2 }}
{{- end }}
