{{/*
Fails if Helm 3 would adopt an existing PaxosCluster without applying `object`, the one that this release renders. Helm 3 compares a custom resource
only with the previous revision of the release, and never with the live object. So after an uninstall, which keeps the cluster, a new install would
report success and leave the old settings in force. Helm 4 uses server-side apply, and needs no check.

An upgrade can adopt too, for example when it sets cluster.enabled again. The controller's Deployment records which cluster the previous revision had.
*/}}
{{- define "synod.checkAdoption" -}}
{{- $root := .root -}}
{{- if and (hasPrefix "v3." $root.Capabilities.HelmVersion.Version) ($root.Capabilities.APIVersions.Has "synod.dev/v1alpha1") -}}
{{- $name := .object.metadata.name -}}
{{- $namespace := $root.Release.Namespace -}}
{{- $live := lookup "synod.dev/v1alpha1" "PaxosCluster" $namespace $name -}}
{{- $previous := lookup "apps/v1" "Deployment" $namespace (include "synod.controllerName" $root) | dig "metadata" "annotations" "synod.dev/cluster" "" -}}
{{- $differs := ne (toJson $live) (mergeOverwrite (deepCopy $live) (deepCopy .object) | toJson) -}}
{{- if and $live $differs (or $root.Release.IsInstall (ne $previous $name)) -}}
{{- $old := dict "spec" (dig "metadata" "annotations" "synod.dev/last-applied-spec" "{}" $live | fromJson) -}}
{{- $patch := include "synod.mergePatch" (dict "old" $old "new" .object) | replace "'" `\u0027` -}}
{{- $advice := "exists with other settings, and Helm 3 would adopt it without applying your values. Apply them with this command, and then repeat yours" -}}
{{- if ne (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) $root.Release.Name -}}
{{- $advice = "exists, and does not belong to this release. Choose another cluster.name. To take it over instead, run this command, and then repeat yours with --take-ownership" -}}
{{- end -}}
{{- fail (printf "The PaxosCluster %s %s:\n\nkubectl -n %s patch synod %s --field-manager=helm --type=merge -p '%s'" $name $advice $namespace $name $patch) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* A JSON merge patch (RFC 7386) that sets the fields of `new`, and removes those that only `old` has. */}}
{{- define "synod.mergePatch" -}}
{{- $patch := deepCopy .new -}}
{{- range $key, $old := .old -}}
{{- if not (hasKey $.new $key) -}}
{{- $_ := set $patch $key nil -}}
{{- else if and (kindIs "map" $old) (kindIs "map" (get $.new $key)) -}}
{{- $_ := set $patch $key (include "synod.mergePatch" (dict "old" $old "new" (get $.new $key)) | fromJson) -}}
{{- end -}}
{{- end -}}
{{ toJson $patch }}
{{- end }}
