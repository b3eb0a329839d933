import {
  boolean,
  type Fields,
  int32,
  int64,
  list,
  map,
  object,
  required,
  type Schema,
  string,
} from "../../../src/controller/resource/schema.ts";

const ATOMIC = { "x-kubernetes-map-type": "atomic" };
const INT_OR_STRING: Schema = { "x-kubernetes-int-or-string": true, anyOf: [{ type: "integer" }, { type: "string" }] };
const QUANTITY = String.raw`^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$`;

const labelSelector = (description: string): Schema =>
  object(
    description,
    {
      matchLabels: map("Labels that must have exactly these values.", string()),
      matchExpressions: list(
        "Additional conditions, which must all be met.",
        object("", {
          key: required(string("The label.")),
          operator: required(string("In, NotIn, Exists or DoesNotExist.")),
          values: list("The values for In and NotIn.", string()),
        }),
      ),
    },
    ATOMIC,
  );

const nodeConditions = (description: string): Schema =>
  list(
    description,
    object("", {
      key: required(string("The label or field.")),
      operator: required(string("In, NotIn, Exists, DoesNotExist, Gt or Lt.")),
      values: list("The values to compare with.", string()),
    }),
  );

const nodeSelectorTerm = (description: string): Schema =>
  object(
    description,
    {
      matchExpressions: nodeConditions("Conditions for the node's labels."),
      matchFields: nodeConditions("Conditions for the node's fields."),
    },
    ATOMIC,
  );

const podAffinityTerm = (description: string): Schema =>
  object(description, {
    labelSelector: labelSelector("Selects the pods."),
    namespaceSelector: labelSelector("Selects the pods' namespaces by label."),
    namespaces: list("The pods' namespaces by name. By default, only the cluster's own namespace.", string()),
    topologyKey: required(string("The node label that defines a location, such as kubernetes.io/hostname.")),
    matchLabelKeys: list("Labels that the pods must share with the new pod.", string()),
    mismatchLabelKeys: list("Labels whose value must differ from that of the new pod.", string()),
  });

const podAffinity = (description: string): Schema =>
  object(description, {
    requiredDuringSchedulingIgnoredDuringExecution: list("Rules that must all be met.", podAffinityTerm("")),
    preferredDuringSchedulingIgnoredDuringExecution: list(
      "Preferences by weight.",
      object("", {
        weight: required(int32("The weight of this rule.", { minimum: 1, maximum: 100 })),
        podAffinityTerm: required(podAffinityTerm("The preferred location.")),
      }),
    ),
  });

const entryOf = (kind: string): Schema =>
  object(
    `An entry of a ${kind} in this namespace.`,
    {
      name: string(`The name of the ${kind}.`),
      key: required(string("The name of the entry.")),
      optional: boolean("Whether the member may start without it."),
    },
    ATOMIC,
  );

const referenceTo = (kind: string): Schema =>
  object(
    `A ${kind} in this namespace.`,
    { name: string(`The name of the ${kind}.`), optional: boolean("Whether the member may start without it.") },
    ATOMIC,
  );

const profile = (description: string): Schema =>
  object(description, {
    type: required(string("RuntimeDefault, Localhost or Unconfined.")),
    localhostProfile: string("The profile on the node for the type Localhost."),
  });

/** The security contexts of pods and of containers share these fields. */
const SECURITY = {
  runAsUser: int64("The user id.", { minimum: 0 }),
  runAsGroup: int64("The group id.", { minimum: 0 }),
  runAsNonRoot: boolean("Whether to refuse to run as root."),
  seccompProfile: profile("The seccomp profile."),
  appArmorProfile: profile("The AppArmor profile."),
  seLinuxOptions: object("The SELinux context.", {
    user: string("The SELinux user."),
    role: string("The SELinux role."),
    type: string("The SELinux type."),
    level: string("The SELinux level."),
  }),
};

/**
 * The types of Kubernetes that the spec contains. A CRD cannot refer to them, so it repeats their fields. The API
 * server then refuses a misspelt field, and kubectl can describe each one.
 */
export const KUBERNETES_TYPES: Fields = {
  ResourceRequirements: object("", {
    limits: map("The most that a member may use.", { ...INT_OR_STRING, pattern: QUANTITY }),
    requests: map("What each member is guaranteed.", { ...INT_OR_STRING, pattern: QUANTITY }),
    claims: list(
      "Resource claims that the members use.",
      object("", {
        name: required(string("The name of one of the pod's resource claims.")),
        request: string("The name of one of the claim's requests."),
      }),
      { key: "name" },
    ),
  }),
  Affinity: object("", {
    nodeAffinity: object("Rules for the nodes that members run on.", {
      requiredDuringSchedulingIgnoredDuringExecution: object(
        "Nodes must match one of these terms.",
        { nodeSelectorTerms: required(list("Terms, of which one must match.", nodeSelectorTerm(""))) },
        ATOMIC,
      ),
      preferredDuringSchedulingIgnoredDuringExecution: list(
        "Preferences by weight.",
        object("", {
          weight: required(int32("The weight of this rule.", { minimum: 1, maximum: 100 })),
          preference: required(nodeSelectorTerm("The preferred location.")),
        }),
      ),
    }),
    podAffinity: podAffinity("Pods that members run close to."),
    podAntiAffinity: podAffinity("Pods that members stay away from."),
  }),
  Toleration: object("", {
    key: string("The key of the taint. Leave it empty with the operator Exists to match all taints."),
    operator: string("Exists or Equal."),
    value: string("The value of the taint."),
    effect: string("NoSchedule, PreferNoSchedule or NoExecute. Leave it empty to match all effects."),
    tolerationSeconds: int64("How long to tolerate a NoExecute taint. The default is forever."),
  }),
  TopologySpreadConstraint: object("", {
    maxSkew: required(
      int32("The largest allowed difference in the number of members between two locations.", { minimum: 1 }),
    ),
    topologyKey: required(string("The node label that defines a location, such as topology.kubernetes.io/zone.")),
    whenUnsatisfiable: required(string("DoNotSchedule or ScheduleAnyway.")),
    minDomains: int32("The minimum number of locations.", { minimum: 1 }),
    nodeAffinityPolicy: string("Honor or Ignore."),
    nodeTaintsPolicy: string("Honor or Ignore."),
    matchLabelKeys: list("Pod labels. Only pods with the same values are counted.", string()),
    labelSelector: labelSelector("Selects the pods to count. By default, the members of this cluster."),
  }),
  EnvVar: object("", {
    name: required(string("The name of the variable.", { maxLength: 253 })),
    value: string("Its value. $(NAME) stands for the value of an earlier variable."),
    valueFrom: object("Where the value comes from, instead of value.", {
      configMapKeyRef: entryOf("ConfigMap"),
      secretKeyRef: entryOf("Secret"),
      fieldRef: object(
        "A field of the pod.",
        {
          apiVersion: string("The API version of the path. The default is v1."),
          fieldPath: required(string("The path of the field, such as status.hostIP.")),
        },
        ATOMIC,
      ),
      resourceFieldRef: object(
        "A limit or request of the container.",
        {
          containerName: string("The name of the container."),
          resource: required(string("The resource, such as limits.memory.")),
          divisor: { ...INT_OR_STRING, description: "The unit of the value, such as 1Mi." },
        },
        ATOMIC,
      ),
    }),
  }),
  EnvFromSource: object("", {
    prefix: string("A prefix for each name."),
    configMapRef: referenceTo("ConfigMap"),
    secretRef: referenceTo("Secret"),
  }),
  Volume: object(
    "",
    { name: required(string("The name that extraVolumeMounts refer to.", { maxLength: 63 })) },
    { "x-kubernetes-preserve-unknown-fields": true },
  ),
  VolumeMount: object("", {
    name: required(string("The name of the volume.")),
    mountPath: required(string("The path in the container.", { maxLength: 1024 })),
    subPath: string("The path inside the volume. The default is its root."),
    subPathExpr: string("The same, with $(NAME) for the value of an environment variable."),
    readOnly: boolean("Whether the member may only read it."),
    recursiveReadOnly: string("Disabled, IfPossible or Enabled."),
    mountPropagation: string("None, HostToContainer or Bidirectional."),
  }),
  PodSecurityContext: object("", {
    ...SECURITY,
    fsGroup: int64("The group that owns the files on the volumes.", { minimum: 0 }),
    fsGroupChangePolicy: string("OnRootMismatch or Always."),
    supplementalGroups: list("Additional group ids.", int64()),
    supplementalGroupsPolicy: string("Merge or Strict."),
    seLinuxChangePolicy: string("MountOption or Recursive."),
    sysctls: list(
      "Kernel parameters.",
      object("", { name: required(string("The name of the parameter.")), value: required(string("Its value.")) }),
    ),
  }),
  SecurityContext: object("", {
    ...SECURITY,
    allowPrivilegeEscalation: boolean("Whether processes may gain more privileges than their parent."),
    privileged: boolean("Whether the container runs in privileged mode."),
    readOnlyRootFilesystem: boolean("Whether the image's files cannot be changed."),
    procMount: string("Default or Unmasked."),
    capabilities: object("Linux capabilities.", {
      add: list("Capabilities to add.", string()),
      drop: list("Capabilities to drop.", string()),
    }),
  }),
  NetworkPolicyPeer: object("", {
    podSelector: labelSelector("Selects pods, in the cluster's namespace unless namespaceSelector is set."),
    namespaceSelector: labelSelector("Selects namespaces."),
    ipBlock: object("A range of IP addresses outside the Kubernetes cluster.", {
      cidr: required(string("The range, such as 192.0.2.0/24.")),
      except: list("Parts of the range to exclude.", string()),
    }),
  }),
};
