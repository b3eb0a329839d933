{{- /* Helm leaves a dependency out if its condition is false. Without a condition, it would install it nevertheless. */ -}}
{{- if eq (toString .Values.enabled) "false" }}
{{- fail (printf "%s.enabled is false, but nothing reads it: add `condition: %s.enabled` to the dependency in the parent chart's Chart.yaml" .Chart.Name .Chart.Name) }}
{{- end }}

{{- if and (.Values.demo).enabled (not .Values.rbac.create) }}
{{- fail "demo.enabled needs rbac.create, because its Prometheus has to list the pods of the namespace" }}
{{- end }}
{{- if and (.Values.demo).enabled (not (regexMatch "^[a-z][-a-z0-9]*$" (include "synod.fullname" .))) }}
{{- fail "The demo's Services are named after the release, so its name must start with a letter and have no dots. Set fullnameOverride." }}
{{- end }}

{{- /* What values.schema.json cannot express. The API server would refuse it only after Helm has changed other objects. */ -}}
{{- if .Values.cluster.enabled -}}
{{- $name := include "synod.clusterName" . -}}
{{- if or (not (regexMatch "^[a-z]([-a-z0-9]*[a-z0-9])?$" $name)) (regexMatch "-(members|leader)$" $name) -}}
{{- fail (printf "The release's name makes %s the name of the PaxosCluster, which is not possible: it must start with a letter, have no dots, and not end with -members or -leader. Set cluster.name." $name) -}}
{{- end -}}
{{- $timings := .Values.cluster.timings | default dict -}}
{{- $heartbeat := $timings.heartbeatMs | default 80 | int -}}
{{- $timeout := $timings.electionTimeoutMs | default 400 | int -}}
{{- if lt $timeout (mul 3 $heartbeat | int) -}}
{{- fail (printf "cluster.timings: electionTimeoutMs (%d) must be at least three times heartbeatMs (%d). Otherwise one lost message can depose a leader. The defaults are 400 and 80." $timeout $heartbeat) -}}
{{- end -}}
{{- with .Values.cluster.storage.size -}}
{{- $units := dict "" 1.0 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 1024.0 "Mi" 1048576.0 "Gi" 1073741824.0 "Ti" 1099511627776.0 "Pi" 1125899906842624.0 "Ei" 1152921504606846976.0 -}}
{{- $bytes := mulf (regexFind "^[0-9.]+" . | float64) (get $units (regexFind "[a-zA-Z]*$" .)) -}}
{{- if lt $bytes 67108864.0 -}}
{{- fail (printf "cluster.storage.size is %s, but a member needs at least 64Mi for its log" .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
