{{- $seconds := dig "waitSeconds" 1800 .Values.cluster | int }}
{{- if and .Values.cluster.enabled $seconds (include "synod.hasHooks" .) }}
# Helm 3 does not wait for a custom resource. Helm 4 waits for Ready, which is still true when an upgrade begins.
{{- $name := printf "%s-await-cluster" (include "synod.fullname" .) }}
{{- /* No hook runs at a rollback. If one failed, Helm would leave the release pending, and refuse every upgrade. */}}
{{- /* The weight puts it before the hooks of a parent chart, which may need the cluster. */}}
{{- $metadata := include "synod.hookMetadata" (dict "root" . "name" $name "events" "post-install,post-upgrade" "weight" -100) }}
{{- $args := list "await-cluster" (include "synod.clusterName" .) "--timeout" (printf "%ds" $seconds) "--spec" (include "synod.spec" .) }}
{{- if (.Values.demo).enabled }}{{ $args = concat $args (list "--demo" .Release.Name) }}{{ end }}
{{- /* A Job's deadline deletes the pod and its log, so the command gives up earlier. */}}
{{- /* In an upgrade, the first hook has shown that there is room. But the old controller may still occupy it. */}}
{{ include "synod.job" (dict "root" . "metadata" $metadata "retry" .Release.IsUpgrade "args" $args "seconds" (add $seconds 240) "account" (include "synod.serviceAccountName" .) "token" true "section" (.Values.jobs | default dict)) }}
{{- end }}
