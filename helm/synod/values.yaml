# Values of the synod chart. The defaults install the operator and one cluster of three members.
#
# Fields of `cluster` that are null or empty are left out of the PaxosCluster. The resource's own defaults then apply
# (`kubectl explain synod.spec`), and an upgrade keeps what you have changed with kubectl.

# For a chart that has this one as a dependency with `condition: synod.enabled`. Without that condition, false is refused.
enabled: true

# Shared with all other charts of the release.
global:
  # Registry of the image, instead of image.registry.
  imageRegistry: ""
  # Used in addition to imagePullSecrets: [registry] or [{name: registry}]
  imagePullSecrets: []

# Override the names of the chart's objects. By default they derive from the release name.
nameOverride: ""
fullnameOverride: ""

# Labels and annotations for all objects, except for those that outlive the release: the CRD, the volumes, the bootstrap
# record and the key.
commonLabels: {}
commonAnnotations: {}

# The image of the members, the controller and the test pod.
image:
  # A registry, with a path if it needs one: registry.example.com/mirror
  registry: ""
  # If it includes a registry, that registry is used.
  repository: synod
  # Defaults to the chart's appVersion. Quote it, or use --set-string, so that it stays text.
  tag: ""
  # Takes precedence over the tag, for example sha256:0123…
  digest: ""
  pullPolicy: IfNotPresent
# Secrets to pull the image with, for members too: [{name: registry}]
imagePullSecrets: []

rbac:
  # Create the Roles and RoleBindings that the controller needs.
  create: true
  # Let the controller read nodes, and publish the cluster's CA in the namespaces of cluster.security.access. Set it to
  # false if you may not create a ClusterRole. controller.clusterWide always has these permissions.
  clusterRole: true
  # Let the built-in roles admin and edit manage PaxosClusters, and let view read them. It needs rbac.clusterRole.
  aggregate: true

serviceAccount:
  # Create a ServiceAccount for the controller. If false, set `name` to an existing one.
  create: true
  # Defaults to the name of the controller.
  name: ""
  annotations: {}

controller:
  # Number of controller pods. With two or more, one is active and the others are on standby. Null: 1 at first, and
  # upgrades keep what `kubectl scale` has set.
  replicas: null
  # Manage the PaxosClusters of all namespaces, with a ClusterRole. If false, only those of the release namespace, with
  # a Role. Two releases in one namespace share a Lease, so only one of their controllers is active.
  clusterWide: false
  # Privileges that every PaxosCluster of this controller may use. The condition Degraded names those that a cluster
  # lacks: [extraVolumes.hostPath, podSecurityContext.runAsUser]
  allow: []
  # One of fatal, error, warn, info, debug, trace, silent.
  logLevel: info
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 384Mi }
  # Annotations of the Deployment.
  annotations: {}
  podLabels: {}
  podAnnotations: {}
  # As in a pod. Templates such as "{{ .Release.Name }}-proxy" are evaluated in all four.
  extraEnv: []
  extraEnvFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  priorityClassName: ""
  nodeSelector: {}
  # Kubernetes would leave the controller on a dead node for five minutes. Keep these two if you add others.
  tolerations:
    - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10 }
    - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10 }
  affinity: {}
  topologySpreadConstraints: []

# The pod of `helm test`. It runs on the same nodes as the controller.
tests:
  resources:
    requests: { cpu: 50m, memory: 96Mi }
    limits: { memory: 256Mi }
  podLabels: {}
  podAnnotations: {}

# Lets the controller and the test pod work in a namespace that denies all traffic. The members have
# cluster.networkPolicy.
networkPolicy:
  enabled: true
  # The controller's metrics.
  ingress: [{ ports: [{ port: 7480, protocol: TCP }] }]
  # The pods need the API server, DNS and the members' port 7400. The default allows everything, because the address and
  # the port of the API server differ between platforms.
  egress: [{}]

# Security contexts of the controller and the test pod. They meet the "restricted" Pod Security Standard. The
# user id is that of the image, or the one that the platform chooses, as OpenShift does.
podSecurityContext:
  runAsNonRoot: true
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

# The PaxosCluster of this release.
cluster:
  # Create a cluster with the release. If false, only the operator is installed.
  enabled: true
  # Name of the PaxosCluster, at most 52 characters. Defaults to the release name, plus -synod unless it contains synod.
  name: ""
  labels: {}
  annotations: {}
  # Delete the PaxosCluster on `helm uninstall`. If false, it keeps running without a controller, and a later release of
  # the same name adopts it. Its volumes are kept either way, unless storage.whenDeleted is Delete.
  deleteOnUninstall: false

  # The values below are fields of the PaxosCluster's spec.

  # Number of members, 1 to 9, or 0 to stop. Null: 3 at first, and upgrades keep what `kubectl scale` has set.
  replicas: null
  # Image of the members. Defaults to `image` above.
  image: ""
  storage:
    # Size of each member's volume. Null: 1Gi. It can grow but not shrink.
    size: null
    # Null: the default StorageClass. "": volumes without a class. It cannot be changed later.
    storageClassName: null
    # Labels and annotations of the volume claims.
    labels: {}
    annotations: {}
    # Retain or Delete the volume of a member that leaves when the cluster shrinks. Null: Retain.
    whenScaled: null
    # Retain or Delete all volumes and keys when the PaxosCluster is deleted. Null: Retain.
    whenDeleted: null
  # The memory limit decides how much data the cluster can hold: about half of the memory above 250Mi.
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 512Mi }
  # Pause reconciliation: while true, the controller does not change this cluster.
  paused: null
  # Replace a member whose Node was deleted, once the leader has missed it for this long. Null: never.
  replaceAfterSeconds: null
  # Serve clients outside Kubernetes: {type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.0/8], annotations: {}}
  service: {}
  # DNS domain of the Kubernetes cluster. Null: the controller detects it.
  clusterDomain: null
  # Heartbeat interval and election timeout in milliseconds: {heartbeatMs: 80, electionTimeoutMs: 400}
  timings: {}
  # Memory of each process if there is no memory limit, and how long old revisions of keys are kept:
  # {processMib: 1024, historyMinutes: 60}
  memory: {}
  # One of fatal, error, warn, info, debug, trace, silent. Null: info.
  logLevel: null
  # Set this to the current state version before an update, so that you can roll back. Null: raise it when all members
  # are updated.
  holdStateVersion: null
  # Change this text to restart the members, one at a time.
  restartedAt: null
  # Clients that may connect to the members. By default, the pods of the namespaces in security.access:
  # {enabled: true, clients: [NetworkPolicyPeer, …], monitoring: [NetworkPolicyPeer, …]}
  # By default, monitoring is every pod with the label app.kubernetes.io/name=prometheus in metrics.namespaces.
  networkPolicy: {}
  # By default, clients need TLS and a token, and the ServiceAccounts of this namespace may read and write all keys.
  # Rules in `access` replace that default. A rule with `namespace` admits clients from there, and one with `commonName`
  # a client of etcd.clients.
  # Also serve clients without TLS or a token: {clients: Accept}
  # Use a certificate from cert-manager: {tlsSecret: synod-tls}. Replace the cluster's own CA: {caRotatedAt: "2026-01-31"}
  # Change keyRotatedAt to replace the cluster's key: {keyRotatedAt: "2026-01-31"}
  # Clients that use another host name than that of a Service, such as an Ingress, need: {allowedHosts: [kv.example.com]}
  security:
    # access:
    #   - { serviceAccount: default, prefix: config/, may: read }
    #   - { serviceAccount: app, prefix: app/, may: write }
    #   - { commonName: patroni, may: write }

  # Serve etcd's API on port 2379. Each client gets a certificate in the Secret NAME-etcd-CLIENT.
  # Or clients log in as root: {rootPasswordSecret: {name: etcd-root, key: password}}. Add tls: false for a plain port.
  etcd:
    # clients: [patroni]

  # Archive each write to a bucket. Create the Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. For
  # another store than Amazon S3, add its URL as s3.endpoint.
  # For a PersistentVolumeClaim that you have created, replace s3 here and in restoreFrom: {claimName: backups}
  backup:
    # s3:
    #   bucket: backups
    #   region: us-east-1
    #   credentialsSecret: s3
    # retention: 7d

  # Start a new cluster from the end of an archive, or from its revision or time. With allowEmpty, the same values serve
  # for the first start and for recovery: {s3: {bucket: backups, region: eu-west-1, credentialsSecret: s3}, allowEmpty: true}
  restoreFrom: {}
  podLabels: {}
  podAnnotations: {}
  # As in a pod. Templates are evaluated.
  extraEnv: []
  extraEnvFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  # Fields that replace those of the members' default security contexts, for the pod and for the container.
  podSecurityContext: {}
  securityContext: {}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []

metrics:
  # The members' NetworkPolicy admits the Prometheus of these namespaces, of the release's, and of the cluster's own.
  namespaces: [monitoring]
  # Add prometheus.io/scrape, /port and /path annotations to the pods, unless a monitor is enabled.
  scrapeAnnotations: true
  # For the Prometheus operator: enable PodMonitors or ServiceMonitors, not both.
  podMonitor:
    enabled: false
    interval: 15s
    labels: {}
  serviceMonitor:
    enabled: false
    interval: 15s
    labels: {}
  # Alerting rules for the Prometheus operator. docs/runbooks has a page for each alert.
  prometheusRule:
    enabled: false
    # The address of docs/runbooks. Each alert links to its page there. If this is empty, alerts have no link.
    runbooksUrl: ""
    labels: {}

# Grafana dashboards, as ConfigMaps with the label that Grafana's sidecar looks for.
dashboards:
  enabled: true
  label: grafana_dashboard
  labelValue: "1"
  annotations: {}

# A small Prometheus with the alerts, a Grafana without a login, and a writer that makes the panels move. It is for
# trying synod: it sees only this namespace, and keeps about six hours of metrics until its pod is deleted.
demo:
  # Switching this on or off restarts no member.
  enabled: false
  prometheus:
    # Unless it names a registry, it comes from global.imageRegistry or docker.io.
    image: prom/prometheus:v3.17.1
    resources:
      requests: { cpu: 50m, memory: 128Mi }
      limits: { memory: 384Mi }
  grafana:
    # Unless it names a registry, it comes from global.imageRegistry or docker.io.
    image: grafana/grafana:12.4.12
    resources:
      requests: { cpu: 50m, memory: 192Mi }
      limits: { memory: 512Mi }
  writer:
    resources:
      requests: { cpu: 20m, memory: 64Mi }
      limits: { memory: 192Mi }
