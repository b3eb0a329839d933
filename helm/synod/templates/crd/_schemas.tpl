{{/*
Schemas of the pod settings that are passed on unchanged. Each one is the structural schema of the Kubernetes type of the same name,
so that the API server rejects misspelt fields and `kubectl explain` describes them.
*/}}

{{/* Labels that must not hide those by which the members are found. The argument is the name of the field. */}}
{{- define "synod.schema.labels" -}}
type: object
maxProperties: 32
additionalProperties: {type: string, maxLength: 63, pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'}
x-kubernetes-validations:
  - rule: "self.all(key, !key.startsWith('synod.dev/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component', 'app.kubernetes.io/managed-by']))"
    message: "{{ . }} must not contain synod.dev/… or app.kubernetes.io/{name,instance,component,managed-by}: Services and the controller use these labels to find the members"
  - rule: "self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))"
    message: "a label key must have at most 63 letters, digits, dashes, underscores and dots, optionally after a domain and a slash"
{{- end }}

{{- define "synod.schema.envVar" -}}
type: object
required: [name]
properties:
  name: {type: string, maxLength: 253, description: The name of the variable.}
  value: {type: string, description: Its value. $(NAME) stands for the value of an earlier variable.}
  valueFrom:
    type: object
    description: Where the value comes from, instead of value.
    properties:
      {{- range $name, $kind := dict "configMapKeyRef" "ConfigMap" "secretKeyRef" "Secret" }}
      {{ $name }}:
        type: object
        description: An entry of a {{ $kind }} in this namespace.
        required: [key]
        x-kubernetes-map-type: atomic
        properties:
          name: {type: string, description: The name of the {{ $kind }}.}
          key: {type: string, description: The name of the entry.}
          optional: {type: boolean, description: Whether the member may start without it.}
      {{- end }}
      fieldRef:
        type: object
        description: A field of the pod.
        required: [fieldPath]
        x-kubernetes-map-type: atomic
        properties:
          apiVersion: {type: string, description: "The API version of the path. The default is v1."}
          fieldPath: {type: string, description: "The path of the field, such as status.hostIP."}
      resourceFieldRef:
        type: object
        description: A limit or request of the container.
        required: [resource]
        x-kubernetes-map-type: atomic
        properties:
          containerName: {type: string, description: The name of the container.}
          resource: {type: string, description: "The resource, such as limits.memory."}
          divisor:
            description: "The unit of the value, such as 1Mi."
            x-kubernetes-int-or-string: true
            anyOf: [{type: integer}, {type: string}]
{{- end }}

{{- define "synod.schema.envFromSource" -}}
type: object
properties:
  prefix: {type: string, description: A prefix for each name.}
  {{- range $name, $kind := dict "configMapRef" "ConfigMap" "secretRef" "Secret" }}
  {{ $name }}:
    type: object
    description: A {{ $kind }} in this namespace.
    x-kubernetes-map-type: atomic
    properties:
      name: {type: string, description: The name of the {{ $kind }}.}
      optional: {type: boolean, description: Whether the member may start without it.}
  {{- end }}
{{- end }}

{{- define "synod.schema.volumeMount" -}}
type: object
required: [name, mountPath]
properties:
  name: {type: string, description: The name of the volume.}
  mountPath: {type: string, maxLength: 1024, description: The path in the container.}
  subPath: {type: string, description: The path inside the volume. The default is its root.}
  subPathExpr: {type: string, description: "The same, with $(NAME) for the value of an environment variable."}
  readOnly: {type: boolean, description: Whether the member may only read it.}
  recursiveReadOnly: {type: string, description: "Disabled, IfPossible or Enabled."}
  mountPropagation: {type: string, description: "None, HostToContainer or Bidirectional."}
{{- end }}

{{/* What security contexts of pods and of containers have in common. */}}
{{- define "synod.schema.securityContext" -}}
runAsUser: {type: integer, format: int64, minimum: 0, description: The user id.}
runAsGroup: {type: integer, format: int64, minimum: 0, description: The group id.}
runAsNonRoot: {type: boolean, description: Whether to refuse to run as root.}
{{- range $name := list "seccompProfile" "appArmorProfile" }}
{{ $name }}:
  type: object
  description: The {{ eq $name "seccompProfile" | ternary "seccomp" "AppArmor" }} profile.
  required: [type]
  properties:
    type: {type: string, description: "RuntimeDefault, Localhost or Unconfined."}
    localhostProfile: {type: string, description: The profile on the node for the type Localhost.}
{{- end }}
seLinuxOptions:
  type: object
  description: The SELinux context.
  properties:
    user: {type: string, description: The SELinux user.}
    role: {type: string, description: The SELinux role.}
    type: {type: string, description: The SELinux type.}
    level: {type: string, description: The SELinux level.}
{{- end }}

{{- define "synod.schema.podSecurityContext" -}}
type: object
properties:
  {{- include "synod.schema.securityContext" . | nindent 2 }}
  fsGroup: {type: integer, format: int64, minimum: 0, description: The group that owns the files on the volumes.}
  fsGroupChangePolicy: {type: string, description: OnRootMismatch or Always.}
  supplementalGroups:
    type: array
    description: Additional group ids.
    x-kubernetes-list-type: atomic
    items: {type: integer, format: int64}
  supplementalGroupsPolicy: {type: string, description: Merge or Strict.}
  seLinuxChangePolicy: {type: string, description: MountOption or Recursive.}
  sysctls:
    type: array
    description: Kernel parameters.
    x-kubernetes-list-type: atomic
    items:
      type: object
      required: [name, value]
      properties:
        name: {type: string, description: The name of the parameter.}
        value: {type: string, description: Its value.}
{{- end }}

{{- define "synod.schema.containerSecurityContext" -}}
type: object
properties:
  {{- include "synod.schema.securityContext" . | nindent 2 }}
  allowPrivilegeEscalation: {type: boolean, description: Whether processes may gain more privileges than their parent.}
  privileged: {type: boolean, description: Whether the container runs in privileged mode.}
  readOnlyRootFilesystem: {type: boolean, description: Whether the image's files cannot be changed.}
  procMount: {type: string, description: Default or Unmasked.}
  capabilities:
    type: object
    description: Linux capabilities.
    properties:
      {{- range $name := list "add" "drop" }}
      {{ $name }}:
        type: array
        description: Capabilities to {{ $name }}.
        x-kubernetes-list-type: atomic
        items: {type: string}
      {{- end }}
{{- end }}

{{- define "synod.schema.labelSelector" -}}
type: object
x-kubernetes-map-type: atomic
properties:
  matchLabels:
    type: object
    description: Labels that must have exactly these values.
    additionalProperties: {type: string}
  matchExpressions:
    type: array
    description: Additional conditions, which must all be met.
    x-kubernetes-list-type: atomic
    items:
      type: object
      required: [key, operator]
      properties:
        key: {type: string, description: The label.}
        operator: {type: string, description: "In, NotIn, Exists or DoesNotExist."}
        values:
          type: array
          description: The values for In and NotIn.
          x-kubernetes-list-type: atomic
          items: {type: string}
{{- end }}

{{- define "synod.schema.nodeSelectorTerm" -}}
type: object
x-kubernetes-map-type: atomic
properties:
  {{- range $name := list "matchExpressions" "matchFields" }}
  {{ $name }}:
    type: array
    description: {{ eq $name "matchFields" | ternary "Conditions for the node's fields." "Conditions for the node's labels." }}
    x-kubernetes-list-type: atomic
    items:
      type: object
      required: [key, operator]
      properties:
        key: {type: string, description: The label or field.}
        operator: {type: string, description: "In, NotIn, Exists, DoesNotExist, Gt or Lt."}
        values:
          type: array
          description: The values to compare with.
          x-kubernetes-list-type: atomic
          items: {type: string}
  {{- end }}
{{- end }}

{{- define "synod.schema.podAffinityTerm" -}}
type: object
required: [topologyKey]
properties:
  labelSelector:
    description: Selects the pods.
    {{- include "synod.schema.labelSelector" . | nindent 4 }}
  namespaceSelector:
    description: Selects the pods' namespaces by label.
    {{- include "synod.schema.labelSelector" . | nindent 4 }}
  namespaces:
    type: array
    description: The pods' namespaces by name. By default, only the cluster's own namespace.
    x-kubernetes-list-type: atomic
    items: {type: string}
  topologyKey: {type: string, description: "The node label that defines a location, such as kubernetes.io/hostname."}
  matchLabelKeys:
    type: array
    description: Labels that the pods must share with the new pod.
    x-kubernetes-list-type: atomic
    items: {type: string}
  mismatchLabelKeys:
    type: array
    description: Labels whose value must differ from that of the new pod.
    x-kubernetes-list-type: atomic
    items: {type: string}
{{- end }}

{{- define "synod.schema.podAffinity" -}}
type: object
properties:
  requiredDuringSchedulingIgnoredDuringExecution:
    type: array
    description: Rules that must all be met.
    x-kubernetes-list-type: atomic
    items:
      {{- include "synod.schema.podAffinityTerm" . | nindent 6 }}
  preferredDuringSchedulingIgnoredDuringExecution:
    type: array
    description: Preferences by weight.
    x-kubernetes-list-type: atomic
    items:
      type: object
      required: [weight, podAffinityTerm]
      properties:
        weight: {type: integer, format: int32, minimum: 1, maximum: 100, description: The weight of this rule.}
        podAffinityTerm:
          description: The preferred location.
          {{- include "synod.schema.podAffinityTerm" . | nindent 10 }}
{{- end }}

{{- define "synod.schema.affinity" -}}
type: object
properties:
  nodeAffinity:
    type: object
    description: Rules for the nodes that members run on.
    properties:
      requiredDuringSchedulingIgnoredDuringExecution:
        type: object
        description: Nodes must match one of these terms.
        required: [nodeSelectorTerms]
        x-kubernetes-map-type: atomic
        properties:
          nodeSelectorTerms:
            type: array
            description: Terms, of which one must match.
            x-kubernetes-list-type: atomic
            items:
              {{- include "synod.schema.nodeSelectorTerm" . | nindent 14 }}
      preferredDuringSchedulingIgnoredDuringExecution:
        type: array
        description: Preferences by weight.
        x-kubernetes-list-type: atomic
        items:
          type: object
          required: [weight, preference]
          properties:
            weight: {type: integer, format: int32, minimum: 1, maximum: 100, description: The weight of this rule.}
            preference:
              description: The preferred location.
              {{- include "synod.schema.nodeSelectorTerm" . | nindent 14 }}
  podAffinity:
    description: Pods that members run close to.
    {{- include "synod.schema.podAffinity" . | nindent 4 }}
  podAntiAffinity:
    description: Pods that members stay away from.
    {{- include "synod.schema.podAffinity" . | nindent 4 }}
{{- end }}

{{- define "synod.schema.toleration" -}}
type: object
properties:
  key: {type: string, description: The key of the taint. Leave it empty with the operator Exists to match all taints.}
  operator: {type: string, description: Exists or Equal.}
  value: {type: string, description: The value of the taint.}
  effect: {type: string, description: "NoSchedule, PreferNoSchedule or NoExecute. Leave it empty to match all effects."}
  tolerationSeconds: {type: integer, format: int64, description: How long to tolerate a NoExecute taint. The default is forever.}
{{- end }}

{{- define "synod.schema.topologySpreadConstraint" -}}
type: object
required: [maxSkew, topologyKey, whenUnsatisfiable]
properties:
  maxSkew: {type: integer, format: int32, minimum: 1, description: The largest allowed difference in the number of members between two locations.}
  topologyKey: {type: string, description: "The node label that defines a location, such as topology.kubernetes.io/zone."}
  whenUnsatisfiable: {type: string, description: DoNotSchedule or ScheduleAnyway.}
  minDomains: {type: integer, format: int32, minimum: 1, description: The minimum number of locations.}
  nodeAffinityPolicy: {type: string, description: Honor or Ignore.}
  nodeTaintsPolicy: {type: string, description: Honor or Ignore.}
  matchLabelKeys:
    type: array
    description: Pod labels. Only pods with the same values are counted.
    x-kubernetes-list-type: atomic
    items: {type: string}
  labelSelector:
    description: Selects the pods to count. By default, the members of this cluster.
    {{- include "synod.schema.labelSelector" . | nindent 4 }}
{{- end }}

{{- define "synod.schema.resources" -}}
type: object
properties:
  {{- range $name := list "limits" "requests" }}
  {{ $name }}:
    type: object
    description: {{ eq $name "limits" | ternary "The most that a member may use." "What each member is guaranteed." }}
    additionalProperties:
      x-kubernetes-int-or-string: true
      anyOf: [{type: integer}, {type: string}]
      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
  {{- end }}
  claims:
    type: array
    description: Resource claims that the members use.
    x-kubernetes-list-type: map
    x-kubernetes-list-map-keys: [name]
    items:
      type: object
      required: [name]
      properties:
        name: {type: string, description: The name of one of the pod's resource claims.}
        request: {type: string, description: The name of one of the claim's requests.}
{{- end }}

{{- define "synod.schema.networkPolicyPeer" -}}
type: object
properties:
  podSelector:
    description: Selects pods, in the cluster's namespace unless namespaceSelector is set.
    {{- include "synod.schema.labelSelector" . | nindent 4 }}
  namespaceSelector:
    description: Selects namespaces.
    {{- include "synod.schema.labelSelector" . | nindent 4 }}
  ipBlock:
    type: object
    description: A range of IP addresses outside the Kubernetes cluster.
    required: [cidr]
    properties:
      cidr: {type: string, description: "The range, such as 192.0.2.0/24."}
      except:
        type: array
        description: Parts of the range to exclude.
        x-kubernetes-list-type: atomic
        items: {type: string}
{{- end }}
