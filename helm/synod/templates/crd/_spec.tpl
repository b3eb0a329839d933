{{- define "synod.schema.spec" -}}
type: object
description: The desired state of the cluster. The controller brings the cluster to this state, one safe step at a time.
required: [image]
properties:
  replicas:
    type: integer
    format: int32
    minimum: 1
    maximum: 9
    default: 3
    description: >-
      The number of members. The cluster serves requests while more than half of them are up: 3 members tolerate the loss of one, and 5 the
      loss of two. An even number tolerates no more failures than the odd number below it.
  image:
    type: string
    minLength: 1
    maxLength: 512
    pattern: '^\S+$'
    description: The image of the members. When it changes, the members are updated one at a time, the leader last.
  imagePullPolicy:
    type: string
    enum: [Always, IfNotPresent, Never]
    default: IfNotPresent
    description: When to pull the image.
  imagePullSecrets:
    type: array
    description: Secrets in this namespace with credentials for pulling the image.
    maxItems: 16
    x-kubernetes-list-type: map
    x-kubernetes-list-map-keys: [name]
    items:
      type: object
      required: [name]
      properties:
        name: {type: string, description: The name of the Secret.}
  storage:
    {{- include "synod.schema.storage" . | nindent 4 }}
  resources:
    description: >-
      CPU and memory for each member. All data is kept in memory, so provide twice the size of the data plus 150Mi. The member with the least
      memory decides how much the cluster can hold.
    {{- include "synod.schema.resources" . | nindent 4 }}
  pause:
    type: boolean
    default: false
    description: >-
      Whether to pause the controller for this cluster. While true, the controller does not scale, update, replace or repair anything. It still
      reports the status and the leader, and the members keep serving requests.
  affinity:
    description: Scheduling rules for the members, as in a pod.
    {{- include "synod.schema.affinity" . | nindent 4 }}
  tolerations:
    type: array
    description: Node taints that the members tolerate, as in a pod.
    maxItems: 64
    x-kubernetes-list-type: atomic
    items:
      {{- include "synod.schema.toleration" . | nindent 6 }}
  nodeSelector:
    type: object
    description: Labels that a node must have to run a member.
    maxProperties: 64
    additionalProperties: {type: string}
  topologySpreadConstraints:
    type: array
    description: How to spread the members, as in a pod. By default, as evenly as possible over the nodes (kubernetes.io/hostname, ScheduleAnyway).
    maxItems: 16
    x-kubernetes-list-type: atomic
    items:
      {{- include "synod.schema.topologySpreadConstraint" . | nindent 6 }}
  priorityClassName:
    type: string
    maxLength: 253
    description: The priority class of the members.
  podLabels:
    description: Additional labels for the members' pods.
    {{- include "synod.schema.labels" "podLabels" | nindent 4 }}
  podAnnotations:
    type: object
    description: Additional annotations for the members' pods.
    maxProperties: 64
    additionalProperties: {type: string}
  commonLabels:
    description: Additional labels for the pods and everything else that is deleted together with this resource. The volumes, the bootstrap record and the key are not.
    {{- include "synod.schema.labels" "commonLabels" | nindent 4 }}
  commonAnnotations:
    type: object
    description: Additional annotations for the pods and everything else that is deleted together with this resource.
    maxProperties: 64
    additionalProperties: {type: string}
  extraEnv:
    type: array
    description: Additional environment variables for the members, as in a container.
    maxItems: 64
    x-kubernetes-list-type: map
    x-kubernetes-list-map-keys: [name]
    items:
      {{- include "synod.schema.envVar" . | nindent 6 }}
    x-kubernetes-validations:
      - rule: "self.all(one, !(one.name in ['POD_NAME', 'SYNOD_KEY_FOLDER', 'SYNOD_HOLD_STATE_VERSION', 'SYNOD_ALLOW_HOST']))"
        message: "extraEnv must not contain POD_NAME, SYNOD_KEY_FOLDER, SYNOD_HOLD_STATE_VERSION or SYNOD_ALLOW_HOST: the controller sets them from other fields"
  extraEnvFrom:
    type: array
    description: ConfigMaps and Secrets whose entries become environment variables of the members, as in a container.
    maxItems: 16
    x-kubernetes-list-type: atomic
    items:
      {{- include "synod.schema.envFromSource" . | nindent 6 }}
  extraVolumes:
    type: array
    description: Additional volumes for the members' pods, as in a pod. The condition Degraded reports it if Kubernetes refuses one.
    maxItems: 32
    x-kubernetes-list-type: map
    x-kubernetes-list-map-keys: [name]
    items:
      type: object
      required: [name]
      x-kubernetes-preserve-unknown-fields: true
      properties:
        name: {type: string, maxLength: 63, description: The name that extraVolumeMounts refer to.}
    x-kubernetes-validations:
      - rule: "self.all(one, !(one.name in ['data', 'key']))"
        message: "extraVolumes must not be named data or key: the members have volumes of these names"
  extraVolumeMounts:
    type: array
    description: Where to mount the additional volumes, as in a container.
    maxItems: 32
    x-kubernetes-list-type: map
    x-kubernetes-list-map-keys: [mountPath]
    items:
      {{- include "synod.schema.volumeMount" . | nindent 6 }}
    x-kubernetes-validations:
      - rule: "self.all(one, !one.mountPath.startsWith('/var/lib/synod') && !one.mountPath.startsWith('/etc/synod/key'))"
        message: "extraVolumeMounts must not cover /var/lib/synod or /etc/synod/key: the members keep their data and their key there"
  podSecurityContext:
    description: Fields that replace those of the default security context of the members' pods.
    {{- include "synod.schema.podSecurityContext" . | nindent 4 }}
  securityContext:
    description: Fields that replace those of the default security context of the members' container.
    {{- include "synod.schema.containerSecurityContext" . | nindent 4 }}
  clusterDomain:
    type: string
    minLength: 1
    maxLength: 63
    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
    description: The DNS domain of the Kubernetes cluster. By default, the controller detects it.
  timings:
    type: object
    description: How fast members notice the loss of their leader. The timeout is a lower bound, which rises by itself on a slow network.
    properties:
      heartbeatMs:
        type: integer
        format: int32
        minimum: 10
        maximum: 10000
        description: How often an idle leader sends a heartbeat, in milliseconds. The default is 80.
      electionTimeoutMs:
        type: integer
        format: int32
        minimum: 50
        maximum: 60000
        description: >-
          How long a follower waits for the leader before it tries to replace it, in milliseconds. A random delay of up to the same length is added.
          The default is 400. Must be at least three times heartbeatMs.
    x-kubernetes-validations:
      - rule: "(has(self.electionTimeoutMs) ? self.electionTimeoutMs : 400) >= 3 * (has(self.heartbeatMs) ? self.heartbeatMs : 80)"
        message: "electionTimeoutMs (default 400) must be at least three times heartbeatMs (default 80), so that a single lost message does not cause an election"
  memory:
    type: object
    description: How the members use their memory.
    properties:
      processMib:
        type: integer
        format: int32
        minimum: 192
        maximum: 1048576
        description: >-
          The memory that each member may use, in MiB. By default, the memory limit in resources, or all memory of the node if there is no limit.
      historyMinutes:
        type: integer
        format: int32
        minimum: 1
        maximum: 10080
        description: >-
          How long old revisions of keys can be read, in minutes, unless memory is short. Watches need them to continue after an interruption. The
          default is 10.
  logLevel:
    type: string
    enum: [fatal, error, warn, info, debug, trace, silent]
    default: info
    description: The log level of the members.
  holdStateVersion:
    type: integer
    format: int32
    minimum: 1
    description: >-
      Keeps the data at this version after an update, so that you can still roll back to the previous release. Requests that are new in the release are
      refused until you remove this field. The members are restarted one at a time when it changes.
  restartedAt:
    type: string
    maxLength: 256
    description: Any text, such as the current time. When it changes, the members are restarted one at a time, the leader last.
  networkPolicy:
    type: object
    default: {enabled: true}
    description: Who may connect to the members, besides the members themselves, the controller and the chart's test. Needs a network plugin that enforces NetworkPolicies.
    properties:
      enabled: {type: boolean, default: true, description: Whether to create a NetworkPolicy.}
      clients:
        type: array
        description: Clients that may connect, as NetworkPolicy peers. By default, every pod in the namespaces of security.access. An empty list allows no clients.
        maxItems: 64
        x-kubernetes-list-type: atomic
        items:
          {{- include "synod.schema.networkPolicyPeer" . | nindent 10 }}
      monitoring:
        type: array
        description: >-
          Pods that may read metrics, as NetworkPolicy peers. By default, pods of any namespace with the label app.kubernetes.io/name=prometheus. Metrics
          use the same port as clients, so these pods can connect as clients, too. An empty list allows none.
        maxItems: 64
        x-kubernetes-list-type: atomic
        items:
          {{- include "synod.schema.networkPolicyPeer" . | nindent 10 }}
  etcd:
    type: object
    description: Serves etcd's v3 API on port 2379, to clients with a certificate. The members restart one at a time when you add or remove this field.
    required: [clients]
    properties:
      clients:
        type: array
        description: >-
          Names of clients. Each gets the Secret NAME-etcd-CLIENT with tls.crt, tls.key and ca.crt, which the controller renews. Rules in
          security.access match the name as commonName.
        minItems: 1
        maxItems: 32
        x-kubernetes-list-type: set
        items: {type: string, maxLength: 63, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'}
  security:
    type: object
    description: Who may read and write, and the cluster's certificates and key.
    properties:
      access:
        type: array
        description: >-
          Who may do what. Rules add up, and everything else is refused. By default, all ServiceAccounts of this namespace and all etcd.clients may
          read and write all keys. A rule with an unknown field or a null value grants nothing, and the condition Degraded names it.
        maxItems: 256
        x-kubernetes-list-type: atomic
        items:
          {{- include "synod.schema.accessRule" . | nindent 10 }}
      clients:
        type: string
        enum: [Accept, Require]
        description: >-
          With Require, clients need TLS and an identity. With Accept, clients without them may read and write all keys. The default is
          Require. The members restart one at a time when it changes.
      tlsSecret:
        type: string
        minLength: 1
        maxLength: 253
        description: >-
          A Secret with tls.crt, tls.key and ca.crt for the members, such as cert-manager writes. The certificate needs the name NAME.NAMESPACE.svc.
          By default, the cluster's own CA issues one.
      caRotatedAt:
        type: string
        maxLength: 256
        description: >-
          Any text, such as the current time. When it changes, the controller publishes a new CA. Certificates come from it a day later, and the old
          CA is dropped after 30 days.
      keyRotatedAt:
        type: string
        maxLength: 256
        description: Any text, such as the current time. When it changes, the key is replaced without an interruption.
      allowedHosts:
        type: array
        description: Host names by which clients may call the members, for example through an Ingress. IP addresses, localhost and the names of the Services and pods are always allowed.
        maxItems: 64
        x-kubernetes-list-type: atomic
        items: {type: string, maxLength: 253, pattern: '^(\*|[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*)$'}
  backup:
    type: object
    description: Backups on a schedule. A CronJob saves them, and the condition BackedUp says whether the last one succeeded.
    required: [schedule]
    x-kubernetes-validations:
      - rule: has(self.claimName) != has(self.s3)
        message: "backup needs either claimName or s3"
    properties:
      s3:
        {{- include "synod.schema.bucket" . | nindent 8 }}
      schedule:
        type: string
        minLength: 1
        maxLength: 128
        description: When to save backups, in the format of a CronJob, such as "0 * * * *" for every hour.
      claimName:
        type: string
        minLength: 1
        maxLength: 253
        description: A PersistentVolumeClaim in this namespace for the backups. Create it first. It is never deleted. Clusters can share it.
      keep:
        type: integer
        format: int32
        minimum: 1
        maximum: 10000
        default: 24
        description: How many backups to keep. The volume needs room for one more.
      maxAgeHours:
        type: integer
        format: int32
        minimum: 1
        maximum: 10000
        description: The alert SynodBackupTooOld fires when the last good backup is older than this. By default, 25.
  restoreFrom:
    type: object
    description: >-
      The backup that a new cluster starts from. It has no effect once the cluster has started, and it never changes volumes that have data.
    x-kubernetes-validations:
      - rule: has(self.claimName) != has(self.s3)
        message: "restoreFrom needs either claimName or s3"
    properties:
      s3:
        {{- include "synod.schema.bucket" . | nindent 8 }}
      claimName:
        type: string
        minLength: 1
        maxLength: 253
        description: The PersistentVolumeClaim with the backup.
      path:
        type: string
        minLength: 1
        maxLength: 1024
        description: >-
          A backup, or a folder to restore its newest backup. The path starts at the root of the volume, or at s3.prefix. By default, the folder
          where spec.backup saves the backups of this cluster.
        x-kubernetes-validations:
          - rule: "!self.startsWith('/') && !self.split('/').exists(part, part == '..')"
            message: "restoreFrom.path must be relative to the volume, without .. in it"
{{- end }}

{{- define "synod.schema.bucket" -}}
type: object
description: An S3 bucket for backups. Create it first. Each cluster uses the folder PREFIX/NAMESPACE/NAME.
required: [bucket]
properties:
  bucket: {type: string, maxLength: 63, pattern: "^[a-z0-9][a-z0-9._-]+$", description: The name of the bucket.}
  prefix:
    type: string
    maxLength: 512
    description: A folder in the bucket. Give each Kubernetes cluster that shares the bucket its own.
    x-kubernetes-validations:
      - rule: "!self.split('/').exists(part, part == '..')"
        message: "s3.prefix must not have .. in it"
  endpoint: {type: string, maxLength: 512, pattern: "^https?://[^@]+$", description: "The URL of the server. By default, Amazon S3."}
  region: {type: string, minLength: 1, maxLength: 64, description: "The region of the bucket. By default, us-east-1."}
  credentialsSecret:
    type: string
    minLength: 1
    maxLength: 253
    description: A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. By default, the cloud identity of the ServiceAccount NAME-backup.
  caConfigMap: {type: string, minLength: 1, maxLength: 253, description: "A ConfigMap with the key ca.crt, for a server with a private CA."}
{{- end }}

{{/* Kubernetes drops unknown fields and null values by default. A rule would then grant more than it says, so the controller must see them. */}}
{{- define "synod.schema.accessRule" -}}
type: object
x-kubernetes-preserve-unknown-fields: true
required: [may]
properties:
  serviceAccount: {type: string, nullable: true, minLength: 1, maxLength: 253, description: "A ServiceAccount. Without it, the rule is for all of the namespace."}
  namespace: {type: string, nullable: true, maxLength: 63, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$', description: "The namespace of the ServiceAccount. By default, this one."}
  commonName: {type: string, nullable: true, minLength: 1, maxLength: 64, description: "The name in a client certificate, such as one of etcd.clients."}
  prefix: {type: string, nullable: true, maxLength: 1024, description: "The rule covers the keys that start with this text. By default, all keys."}
  may: {type: string, enum: [read, write, backup], description: "The right. write includes read, and backup allows a copy of all keys."}
  maxBytes: {type: integer, format: int64, nullable: true, minimum: 0, maximum: 9007199254740991, description: "The client cannot make the keys under the prefix larger than this. synod usage shows their size."}
  maxLeases: {type: integer, format: int32, nullable: true, minimum: 0, maximum: 2147483647, description: "The most leases that each client of the rule may have."}
  maxWatches: {type: integer, format: int32, nullable: true, minimum: 0, maximum: 2147483647, description: "The most watches that each client of the rule may have on one member."}
x-kubernetes-validations:
  - rule: has(self.commonName) != (has(self.serviceAccount) || has(self.__namespace__))
    message: "a rule needs either a commonName, or a serviceAccount or namespace"
  - rule: self.may != 'backup' || !has(self.prefix)
    message: "a rule for backups cannot have a prefix, because a backup has all keys"
{{- end }}

{{- define "synod.schema.storage" -}}
type: object
default: {}
description: The members' volumes, one for each.
properties:
  size:
    type: string
    maxLength: 32
    default: 1Gi
    description: >-
      The size of each volume, such as 1Gi, and at least 64Mi. A member needs 56Mi plus twice the size of the data. The size can be increased if
      the storage class allows volume expansion, but never reduced.
    x-kubernetes-validations:
      - rule: isQuantity(self) && quantity(self).compareTo(quantity('64Mi')) >= 0
        message: "storage.size must be a quantity such as 1Gi, and at least 64Mi"
      - rule: isQuantity(self) && quantity(self).compareTo(quantity(oldSelf)) >= 0
        message: "storage.size can only be increased, because volumes cannot shrink"
  storageClassName:
    type: string
    maxLength: 253
    description: The storage class of the volumes. By default, the cluster's default class. Cannot be changed later.
  whenScaled:
    type: string
    enum: [Retain, Delete]
    default: Retain
    description: Whether to keep or delete a volume after its member was removed by scaling down. If the cluster scales up again, a new member uses the kept
      volume.
  whenDeleted:
    type: string
    enum: [Retain, Delete]
    default: Retain
    description: Whether to keep or delete the volumes when the PaxosCluster is deleted. A new PaxosCluster of the same name uses kept volumes again, with
      their data.
x-kubernetes-validations:
  - rule: has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)
    message: "storage.storageClassName cannot be changed, because volumes cannot move to another storage class"
{{- end }}

{{- define "synod.schema.status" -}}
type: object
description: The state of the cluster, as last seen by the controller.
# Until a controller has seen the resource. Without one, nobody else would say that nothing happens.
default:
  conditions:
    - type: Ready
      status: Unknown
      reason: NoController
      message: >-
        No controller has seen this PaxosCluster yet. If this does not change within seconds, none manages this namespace. Install the chart here, or
        with controller.clusterWide=true.
      lastTransitionTime: "1970-01-01T00:00:00Z"
properties:
  observedGeneration: {type: integer, format: int64, description: The generation of the spec that this status describes.}
  replicas: {type: integer, format: int32, description: The number of pods.}
  readyReplicas: {type: integer, format: int32, description: "The number of ready voters, which have caught up and are connected to a quorum."}
  ready: {type: string, description: "Ready and desired members, such as 2/3."}
  selector: {type: string, description: The label selector of the members' pods.}
  clusterId: {type: string, description: "The id of the Paxos cluster, once it is bootstrapped. It stays the same for as long as any of its volumes exists."}
  leader: {type: string, description: "The current leader. Can be out of date; the ConfigMap NAME-leader is updated sooner."}
  ballot: {type: string, description: "The leader's ballot, such as 7.demo-2."}
  restoredAccess:
    type: array
    description: The access rules of the backup that the cluster started from. They apply while spec.security.access is not set.
    maxItems: 1024
    x-kubernetes-list-type: atomic
    items:
      {{- include "synod.schema.accessRule" . | nindent 6 }}
  lastBackupAt: {type: string, description: When the last scheduled backup succeeded.}
  keyRotatedAt: {type: string, description: The last value of spec.security.keyRotatedAt for which the key was rotated.}
  members:
    type: array
    description: The members in the current Paxos configuration.
    x-kubernetes-list-type: map
    # While a member is being replaced, there are two with the same name.
    x-kubernetes-list-map-keys: [id]
    items:
      type: object
      required: [name, id, role, caughtUp]
      properties:
        name: {type: string, description: The member's pod.}
        id: {type: string, description: "The member id, which belongs to the data on its volume. With an empty volume, the pod becomes a new member with a new id."}
        role: {type: string, enum: [voter, learner], description: "A voter counts towards the quorum. A learner is still copying the data."}
        caughtUp: {type: boolean, description: "Whether the member is up to date with the leader, except for the latest changes."}
  conditions:
    type: array
    description: Ready, Quorate, Progressing, Degraded and Secure, and BackedUp if there is a schedule for backups.
    x-kubernetes-list-type: map
    x-kubernetes-list-map-keys: [type]
    items:
      type: object
      required: [type, status, reason, message, lastTransitionTime]
      properties:
        type: {type: string, description: "Ready, Quorate, Progressing, Degraded, Secure or BackedUp."}
        status: {type: string, enum: ["True", "False", Unknown], description: Whether the condition holds.}
        reason: {type: string, description: "The reason for the status, in CamelCase."}
        message: {type: string, description: "What is happening or wrong, and the next step."}
        observedGeneration: {type: integer, format: int64, description: The generation of the spec that the condition describes.}
        lastTransitionTime: {type: string, format: date-time, description: When the status last changed.}
{{- end }}
