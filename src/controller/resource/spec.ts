// The fields of a PaxosCluster's spec. After a change, run `npm run generate k8s` to renew the CRD and its reference page.
import type * as k8s from "@kubernetes/client-node";
import { DEFAULT_BACKUP_RETENTION, DEFAULT_MEMBERS } from "../../base/defaults.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import { DEFAULT_TIMINGS } from "../../paxos/interface.ts";
import { boolean, int32, int64, kubernetes, list, map, object, oneOf, required, string } from "./schema.ts";

const { heartbeatMs, electionTimeoutMs } = DEFAULT_TIMINGS;
const OBJECT_NAME = { minLength: 1, maxLength: 253 };
const COUNT = { nullable: true, minimum: 0, maximum: 2 ** 31 - 1 } as const;
const DNS_LABEL = { maxLength: 63, pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$" };

const labels = (field: string, description: string) =>
  map(description, string("", { maxLength: 63, pattern: "^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$" }), {
    maxProperties: 32,
    rules: [
      {
        rule: `self.all(key, !key.startsWith('synod.dev/') && !(key in ['app.kubernetes.io/name',
          'app.kubernetes.io/instance', 'app.kubernetes.io/component', 'app.kubernetes.io/managed-by']))`,
        message: `${field} must not contain synod.dev/… or app.kubernetes.io/{name,instance,component,managed-by}:
          Services and the controller use these labels to find the members`,
      },
      {
        rule: `self.all(key, key.indexOf('/') <= 253 &&
          key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))`,
        message: `a label key must have at most 63 letters, digits, dashes, underscores and dots, optionally after a
          domain and a slash`,
      },
    ],
  });

const storage = object(
  "The members' volumes, one for each.",
  {
    size: required(
      string(
        `The size of each volume, such as 1Gi, and at least 64Mi. With twice a member's memory, data cannot fill it.
        The size can be increased if the storage class allows volume expansion. It can be reduced only while
        Degraded has the reason VolumesCannotGrow.`,
        {
          maxLength: 32,
          default: "1Gi",
          rules: [
            {
              rule: "isQuantity(self) && quantity(self).compareTo(quantity('64Mi')) >= 0",
              message: "storage.size must be a quantity such as 1Gi, and at least 64Mi",
            },
          ],
        },
      ),
    ),
    storageClassName: string(
      `The storage class of the volumes. By default, the cluster's default class. An empty text selects volumes without
      a class. Cannot be changed later.`,
      { maxLength: 253 },
    ),
    labels: labels("storage.labels", "Labels for the volume claims. A change reaches existing claims too."),
    annotations: map("Annotations for the volume claims. A change reaches existing claims too.", string(), {
      maxProperties: 64,
      rules: [
        {
          rule: "self.all(key, !key.matches('^(synod[.]dev|(pv|volume|volume[.]beta)[.]kubernetes[.]io)/'))",
          message: `storage.annotations must not contain synod.dev/…, or the annotations with which Kubernetes binds
            volumes`,
        },
      ],
    }),
    whenScaled: oneOf(
      `Whether to keep or delete a volume after its member was removed by scaling down. If the cluster scales up again,
      a new member uses the kept volume.`,
      ["Retain", "Delete"],
      { default: "Retain" },
    ),
    whenDeleted: oneOf(
      `Whether to keep or delete the claims, the key, the CA and the bootstrap record when the PaxosCluster is deleted. A
      new PaxosCluster of the same name continues with any data that it finds.`,
      ["Retain", "Delete"],
      { default: "Retain" },
    ),
  },
  {
    default: {},
    rules: [
      {
        rule: `has(self.storageClassName) == has(oldSelf.storageClassName) &&
        (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)`,
        message:
          "storage.storageClassName cannot be changed, because volumes cannot move to another storage class. " +
          "If the cluster has never started, delete it and its claims, and create it again",
      },
    ],
  },
);

const timings = object(
  `How fast members notice the loss of their leader. The timeout is a lower bound, which rises by itself on a slow
  network.`,
  {
    heartbeatMs: int32(`How often an idle leader sends a heartbeat, in milliseconds. The default is ${heartbeatMs}.`, {
      minimum: 10,
      maximum: 10_000,
    }),
    electionTimeoutMs: int32(
      `How long a follower waits for the leader before it tries to replace it, in milliseconds. A random delay of up to
      the same length is added. The default is ${electionTimeoutMs}. Must be at least three times heartbeatMs.`,
      { minimum: 50, maximum: 60_000 },
    ),
  },
  {
    rules: [
      {
        rule: `(has(self.electionTimeoutMs) ? self.electionTimeoutMs : ${electionTimeoutMs}) >=
        3 * (has(self.heartbeatMs) ? self.heartbeatMs : ${heartbeatMs})`,
        message: `electionTimeoutMs (default ${electionTimeoutMs}) must be at least three times heartbeatMs
        (default ${heartbeatMs}), so that a single lost message does not cause an election`,
      },
    ],
  },
);

const memory = object("How the members use their memory.", {
  processMib: int32(
    `The memory that each member may use, in MiB. By default, the memory limit in resources, or all memory of the node
    if there is no limit.`,
    { minimum: 192, maximum: 1_048_576 },
  ),
  historyMinutes: int32(
    `How long old revisions of keys can be read, in minutes, unless memory is short. Watches need them to continue
    after an interruption. The default is 60.`,
    { minimum: 1, maximum: 10_080 },
  ),
});

const networkPolicy = object(
  `Limits who may connect to the members, besides the members themselves, the controller and the chart's test. Needs a
  network plugin that enforces NetworkPolicies.`,
  {
    enabled: boolean("Whether to create a NetworkPolicy.", { default: true }),
    clients: list(
      `Clients that may connect, as NetworkPolicy peers. By default, every pod in the namespaces of security.access. An
      empty list allows no clients.`,
      kubernetes<k8s.V1NetworkPolicyPeer>("NetworkPolicyPeer"),
      { maxItems: 64 },
    ),
    monitoring: list(
      `Pods that may read metrics, as NetworkPolicy peers. By default, pods with the label
      app.kubernetes.io/name=prometheus in this namespace, in the controller's, and in the chart's metrics.namespaces.
      Metrics use the same port as clients, so these pods can connect as clients, too. An empty list allows none.`,
      kubernetes<k8s.V1NetworkPolicyPeer>("NetworkPolicyPeer"),
      { maxItems: 64 },
    ),
  },
  { default: { enabled: true } },
);

const service = object("The Service NAME, through which clients reach any ready member.", {
  type: oneOf(
    `LoadBalancer and NodePort serve clients outside Kubernetes. The NetworkPolicy then admits every address, unless
    networkPolicy.clients is set. The members' certificate gets the load balancer's address. The default is ClusterIP.`,
    ["ClusterIP", "NodePort", "LoadBalancer"],
  ),
  annotations: map("Annotations for the Service, such as the settings of a load balancer.", string(), {
    maxProperties: 64,
  }),
  loadBalancerClass: string("The implementation of the load balancer, as in a Service.", OBJECT_NAME),
  loadBalancerSourceRanges: list(
    "The networks that the load balancer admits, such as 10.0.0.0/8. By default, all.",
    string("", { maxLength: 64 }),
    { maxItems: 64 },
  ),
});

const rootPasswordSecret = object(
  `A Secret with the password of the user root, of at most 72 bytes. Clients then log in, and need no certificate. The
  port serves nobody until it has the password. A new password needs no restart.`,
  {
    name: required(string("The name of the Secret, in this namespace.", OBJECT_NAME)),
    key: string("The key with the password. By default, password.", { maxLength: 253, pattern: "^[-._a-zA-Z0-9]+$" }),
  },
);

const etcd = object(
  `Serves etcd's v3 API on port 2379, either to clients with a certificate or to clients with a password. The members
  restart one at a time when anything but the names of the clients changes.`,
  {
    clients: list(
      `Names of clients. Each gets the Secret NAME-etcd-CLIENT with tls.crt, tls.key and ca.crt, which the controller
      renews. Rules in security.access match the name as commonName.`,
      string("", DNS_LABEL),
      { minItems: 1, maxItems: 32, "x-kubernetes-list-type": "set" },
    ),
    rootPasswordSecret,
    tls: boolean(
      "With false, passwords and data on this port are not encrypted, and the condition Secure is False. By default, true.",
    ),
  },
  {
    rules: [
      {
        rule: "has(self.clients) != has(self.rootPasswordSecret)",
        message: "etcd needs either clients or rootPasswordSecret",
      },
      {
        rule: "!has(self.tls) || self.tls || has(self.rootPasswordSecret)",
        message: "etcd.tls can be false only with rootPasswordSecret, because certificates need TLS",
      },
    ],
  },
);

/**
 * The schema of an access rule. It keeps unknown fields and nulls, because a rule would cover all keys if Kubernetes
 * silently dropped a misspelled `prefix`.
 */
export const accessRule = object(
  "",
  {
    serviceAccount: string("A ServiceAccount. Without it, the rule is for all of the namespace.", {
      nullable: true,
      ...OBJECT_NAME,
    }),
    namespace: string("The namespace of the ServiceAccount. By default, this one.", { nullable: true, ...DNS_LABEL }),
    commonName: string("The name in a client certificate, such as one of etcd.clients.", {
      nullable: true,
      minLength: 1,
      maxLength: 64,
    }),
    prefix: string("The rule covers the keys that start with this text. By default, all keys.", {
      nullable: true,
      maxLength: 1024,
    }),
    may: required(
      oneOf("The permission. write includes read, and backup allows a copy of all keys.", ["read", "write", "backup"]),
    ),
    maxBytes: int64(
      "The client cannot make the keys under the prefix larger than this. synod usage shows their size.",
      { nullable: true, minimum: 0, maximum: Number.MAX_SAFE_INTEGER },
    ),
    maxLeases: int32("The most leases that each client of the rule may have.", COUNT),
    maxWatches: int32("The most watches that each client of the rule may have on one member.", COUNT),
  },
  {
    "x-kubernetes-preserve-unknown-fields": true,
    rules: [
      {
        rule: "has(self.commonName) != (has(self.serviceAccount) || has(self.__namespace__))",
        message: "a rule needs either a commonName, or a serviceAccount or namespace",
      },
      {
        rule: "self.may != 'backup' || !has(self.prefix)",
        message: "a rule for backups cannot have a prefix, because a backup has all keys",
      },
    ],
  },
);

const security = object("The permissions of clients, and the cluster's certificates and key.", {
  access: list(
    `The access rules. They add up, and everything else is refused. By default, all ServiceAccounts of this namespace
    and all etcd.clients may read and write all keys. A rule with an unknown field or a null value grants nothing, and
    the condition Degraded names it.`,
    accessRule,
    { maxItems: 256 },
  ),
  clients: oneOf(
    `With Require, clients need TLS and credentials. With Accept, clients without them may read and write all keys. The
    default is Require. The members restart one at a time when it changes.`,
    ["Accept", "Require"],
  ),
  tlsSecret: string(
    `A Secret with tls.crt, tls.key and ca.crt for the members, such as cert-manager writes. The certificate needs the
    name NAME.NAMESPACE.svc. By default, the cluster's own CA issues one.`,
    OBJECT_NAME,
  ),
  caRotatedAt: string(
    `Any text, such as the current time. When it changes, the controller publishes a new CA. Certificates come from it
    a day later, and the old CA is dropped after 30 days.`,
    { maxLength: 256 },
  ),
  keyRotatedAt: string(
    "Any text, such as the current time. When it changes, the key is replaced without an interruption.",
    { maxLength: 256 },
  ),
  allowedHosts: list(
    `Host names by which clients may call the members, for example through an Ingress. IP addresses, localhost and the
    names of the Services and pods are always allowed.`,
    string("", { maxLength: 253, pattern: "^(\\*|[A-Za-z0-9_-]+(\\.[A-Za-z0-9_-]+)*)$" }),
    { maxItems: 64 },
  ),
});

const s3 = object("An S3 bucket for backups. Create it first. Each cluster uses the directory PREFIX/NAMESPACE/NAME.", {
  bucket: required(string("The name of the bucket.", { maxLength: 63, pattern: "^[a-z0-9][a-z0-9._-]+$" })),
  prefix: string("A directory in the bucket. Give each Kubernetes cluster that shares the bucket its own.", {
    maxLength: 512,
    rules: [{ rule: "!self.split('/').exists(part, part == '..')", message: "s3.prefix must not have .. in it" }],
  }),
  endpoint: string("The URL of the server. By default, Amazon S3.", { maxLength: 512, pattern: "^https?://[^@]+$" }),
  region: string("The region of the bucket. By default, that of the pod's AWS settings, or else us-east-1.", {
    minLength: 1,
    maxLength: 64,
  }),
  credentialsSecret: string(
    `A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. By default, the cloud identity of the
    ServiceAccount NAME-backup.`,
    OBJECT_NAME,
  ),
  caConfigMap: string("A ConfigMap with the key ca.crt, for a server with a private CA.", OBJECT_NAME),
});

const backup = object(
  `Continuous backup. The Deployment NAME-backup copies each write to an archive, and the condition BackedUp says whether
  it keeps up.`,
  {
    s3,
    claimName: string(
      `A PersistentVolumeClaim in this namespace for the archive. Create it first. Clusters can share it. synod never
      deletes it, but it is deleted with the namespace.`,
      OBJECT_NAME,
    ),
    retention: string(
      `The period that stays restorable, in hours or days, such as 36h. By default, the archive keeps the one that it has, and at least ${DEFAULT_BACKUP_RETENTION}.`,
      {
        pattern: "^[1-9][0-9]{0,3}[hd]$",
      },
    ),
  },
  { rules: [{ rule: "has(self.claimName) != has(self.s3)", message: "backup needs either claimName or s3" }] },
);

const restoreFrom = object(
  `The archive or backup that a new cluster starts from. It never replaces a cluster that has started. The condition
  Restored says what was restored, or why nothing was.`,
  {
    s3,
    claimName: string("The PersistentVolumeClaim with the archive or backup.", OBJECT_NAME),
    path: string(
      `An archive, a backup, or an etcd snapshot whose name ends with .db. The path starts at the root of the volume, or
      at s3.prefix. By default, the directory in which spec.backup keeps this cluster's archive.`,
      {
        minLength: 1,
        maxLength: 1024,
        rules: [
          {
            rule: "!self.startsWith('/') && !self.split('/').exists(part, part == '..')",
            message: "restoreFrom.path must be relative to the volume, without .. in it",
          },
        ],
      },
    ),
    revision: int64("The revision to restore. By default, the last one in the archive.", {
      minimum: 1,
      maximum: Number.MAX_SAFE_INTEGER,
    }),
    time: string("Restores the state at this time by the leader's clock, such as 2030-01-31T12:00:00Z.", {
      format: "date-time",
    }),
    cluster: string("The id of the cluster to restore, if the archive has several. synod backup list shows them.", {
      pattern: "^[0-9a-f]{32}([.][1-9][0-9]{0,5})?$",
    }),
    allowEmpty: boolean(
      `Starts an empty cluster if the archive is empty, so that one manifest serves for the first start and for recovery.
      An archive that cannot be read never counts as empty. By default, false.`,
    ),
  },
  {
    rules: [
      { rule: "has(self.claimName) != has(self.s3)", message: "restoreFrom needs either claimName or s3" },
      {
        rule: "!has(self.revision) || !has(self.time)",
        message: "restoreFrom can have a revision or a time, not both",
      },
      {
        rule: "!has(self.path) || !self.path.endsWith('.db') || !(has(self.revision) || has(self.time) || has(self.cluster))",
        message: "an etcd snapshot has only one state, so restoreFrom cannot have a revision, a time or a cluster",
      },
    ],
  },
);

export const spec = object(
  "The desired state of the cluster. The controller brings the cluster to this state, one safe step at a time.",
  {
    replicas: required(
      int32(
        `The number of members. The cluster serves requests while more than half of them are up: 3 members tolerate the
        loss of one, and 5 the loss of two. An even number tolerates no more failures than the odd number below it.
        0 stops the cluster, and keeps its data and its membership.`,
        { minimum: 0, maximum: MAX_MEMBERS, default: DEFAULT_MEMBERS },
      ),
    ),
    image: required(
      string("The image of the members. When it changes, the members are updated one at a time, the leader last.", {
        minLength: 1,
        maxLength: 512,
        pattern: "^\\S+$",
      }),
    ),
    imagePullPolicy: oneOf("When to pull the image.", ["Always", "IfNotPresent", "Never"], { default: "IfNotPresent" }),
    imagePullSecrets: list(
      "Secrets in this namespace with credentials for pulling the image.",
      object("", { name: required(string("The name of the Secret.")) }),
      { maxItems: 16, key: "name" },
    ),
    storage: required(storage),
    resources: kubernetes<k8s.V1ResourceRequirements>(
      "ResourceRequirements",
      `CPU and memory for each member. All data is kept in memory, so provide twice the size of the data plus 250Mi.
      The member with the least memory decides how much the cluster can hold. Without a request or a limit for them, a
      member requests 100m of CPU and 256Mi of memory.`,
    ),
    paused: boolean(
      `Whether to pause the controller for this cluster. While true, the controller does not scale, update, replace or
      repair anything. It still reports the status and the leader, and the members keep serving requests.`,
      { default: false },
    ),
    replaceAfterSeconds: int32(
      `Lets the controller replace a member whose Node was deleted, and whose pod cannot start elsewhere. The leader must
      not have heard from the member for this long, and the others must have a working majority. The controller deletes
      the member's volume claim, for one member at a time. By default, it never does.`,
      { minimum: 10, maximum: 2_592_000 },
    ),
    affinity: kubernetes<k8s.V1Affinity>(
      "Affinity",
      `Scheduling rules for the members, as in a pod. By default, the members prefer different zones, and then different
      nodes. A podAntiAffinity replaces that default.`,
    ),
    tolerations: list(
      "Node taints that members, archiver and jobs tolerate, as in a pod.",
      kubernetes<k8s.V1Toleration>("Toleration"),
      { maxItems: 64 },
    ),
    nodeSelector: map(
      "Labels that a node must have to run members, archiver and jobs, besides kubernetes.io/os=linux.",
      string(),
      {
        maxProperties: 64,
      },
    ),
    topologySpreadConstraints: list(
      "How to spread the members, as in a pod. It replaces the default of affinity.",
      kubernetes<k8s.V1TopologySpreadConstraint>("TopologySpreadConstraint"),
      { maxItems: 16 },
    ),
    priorityClassName: string("The priority class of members, archiver and jobs.", { maxLength: 253 }),
    podLabels: labels("podLabels", "Additional labels for the members' pods."),
    podAnnotations: map("Additional annotations for the members' pods.", string(), { maxProperties: 64 }),
    commonLabels: labels(
      "commonLabels",
      `Additional labels for the pods and everything else that is deleted together with this resource. The volumes, the
      bootstrap record and the key are not.`,
    ),
    commonAnnotations: map(
      "Additional annotations for the pods and everything else that is deleted together with this resource.",
      string(),
      { maxProperties: 64 },
    ),
    extraEnv: list(
      "Additional environment variables for members, archiver and jobs, as in a container.",
      kubernetes<k8s.V1EnvVar>("EnvVar"),
      {
        maxItems: 64,
        key: "name",
        rules: [
          {
            rule: `self.all(one, !(one.name in ['POD_NAME', 'SYNOD_KEY_DIR', 'SYNOD_HOLD_STATE_VERSION',
            'SYNOD_ALLOW_HOST']))`,
            message: `extraEnv must not contain POD_NAME, SYNOD_KEY_DIR, SYNOD_HOLD_STATE_VERSION or
            SYNOD_ALLOW_HOST: the controller sets them from other fields`,
          },
        ],
      },
    ),
    extraEnvFrom: list(
      "ConfigMaps and Secrets whose entries become environment variables of members, archiver and jobs.",
      kubernetes<k8s.V1EnvFromSource>("EnvFromSource"),
      { maxItems: 16 },
    ),
    extraVolumes: list(
      `Additional volumes for members, archiver and jobs. The condition Degraded reports it if Kubernetes refuses
      one. Types that reach outside the namespace, such as hostPath, need the chart's controller.allow.`,
      kubernetes<k8s.V1Volume>("Volume"),
      {
        maxItems: 32,
        key: "name",
        rules: [
          {
            rule: "self.all(one, !(one.name in ['data', 'key']) && !one.name.startsWith('synod'))",
            message: "extraVolumes must not be named data or key, or begin with synod: the pods have such volumes",
          },
        ],
      },
    ),
    extraVolumeMounts: list(
      "The mounts of the additional volumes, as in a container.",
      kubernetes<k8s.V1VolumeMount>("VolumeMount"),
      {
        maxItems: 32,
        key: "mountPath",
        rules: [
          {
            rule: `self.all(one, !one.mountPath.startsWith('/var/lib/synod') &&
            !one.mountPath.startsWith('/etc/synod/key'))`,
            message: `extraVolumeMounts must not cover /var/lib/synod or /etc/synod/key: the members keep their data and
            their key there`,
          },
        ],
      },
    ),
    podSecurityContext: kubernetes<k8s.V1PodSecurityContext>(
      "PodSecurityContext",
      `Fields that replace those of the default security context of all the cluster's pods. Privileges need the chart's
      controller.allow.`,
    ),
    securityContext: kubernetes<k8s.V1SecurityContext>(
      "SecurityContext",
      `Fields that replace those of the default security context of all their containers. Privileges need the
      chart's controller.allow.`,
    ),
    clusterDomain: string("The DNS domain of the Kubernetes cluster. By default, the controller detects it.", {
      minLength: 1,
      maxLength: 63,
      pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$",
    }),
    timings,
    memory,
    logLevel: oneOf("The log level of the members.", ["fatal", "error", "warn", "info", "debug", "trace", "silent"], {
      default: "info",
    }),
    holdStateVersion: int32(
      `Keeps the data at this version after an update, so that you can still roll back to the previous release.
      Requests that are new in the release are refused until you remove this field. The members are restarted one at a
      time when it changes.`,
      { minimum: 1 },
    ),
    restartedAt: string(
      "Any text, such as the current time. When it changes, the members are restarted one at a time, the leader last.",
      { maxLength: 256 },
    ),
    service,
    networkPolicy,
    etcd,
    security,
    backup,
    restoreFrom,
  },
  {
    rules: [
      {
        rule: `!has(self.service) || !has(self.service.type) || self.service.type == 'ClusterIP' ||
        !has(self.security) || !has(self.security.clients) || self.security.clients == 'Require'`,
        message: `service.type must be ClusterIP while security.clients is Accept, because anybody outside could read
        and write all keys`,
      },
      {
        rule: `!has(self.service) || !has(self.service.type) || self.service.type == 'ClusterIP' ||
        !has(self.etcd) || !has(self.etcd.tls) || self.etcd.tls`,
        message: "service.type must be ClusterIP while etcd.tls is false, because passwords would travel unencrypted",
      },
      {
        rule: `!has(self.service) || !has(self.service.type) || self.service.type != 'NodePort' ||
        !has(self.service.loadBalancerSourceRanges) || size(self.service.loadBalancerSourceRanges) == 0`,
        message: "service.loadBalancerSourceRanges does not limit a NodePort. Remove it, and use a firewall",
      },
    ],
  },
);
