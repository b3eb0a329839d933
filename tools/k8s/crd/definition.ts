import packageJson from "../../../package.json" with { type: "json" };
import { NAME_LABEL, VERSION_LABEL } from "../../../src/controller/resource/names.ts";
import { GROUP, KIND, PLURAL, VERSION } from "../../../src/controller/resource/paxos-cluster.ts";
import { object, required, string } from "../../../src/controller/resource/schema.ts";
import { spec } from "../../../src/controller/resource/spec.ts";
import { status } from "../../../src/controller/resource/status.ts";
import { openApi } from "./open-api.ts";

export const NAME_RULES = [
  {
    rule: "self.metadata.name.size() <= 52 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')",
    message: `the name must have at most 52 lower-case letters, digits and dashes, start with a letter and end with a
      letter or digit, because pods, Services and labels contain it`,
  },
  {
    rule: "!self.metadata.name.endsWith('-members') && !self.metadata.name.endsWith('-leader')",
    message: `the name must not end with -members or -leader, because it could collide with the Service of another
      cluster`,
  },
];

/** Without the exception, a size that the volumes cannot reach would fail every later upgrade and rollback by Helm. */
const SIZE_RULE = {
  rule: `!isQuantity(self.spec.storage.size) ||
    quantity(self.spec.storage.size).compareTo(quantity(oldSelf.spec.storage.size)) >= 0 ||
    (has(oldSelf.status) && has(oldSelf.status.conditions) &&
    oldSelf.status.conditions.exists(one, one.reason == 'VolumesCannotGrow'))`,
  message: "storage.size can only be increased, because volumes cannot shrink",
  fieldPath: ".spec.storage.size",
};

const resource = object(
  "A cluster of members that replicate a key-value store with Paxos.",
  {
    apiVersion: string(`${GROUP}/${VERSION}`),
    kind: string(KIND),
    metadata: { type: "object" },
    spec: required(spec),
    status,
  },
  { rules: [...NAME_RULES, SIZE_RULE].map((rule) => ({ ...rule, reason: "FieldValueInvalid" })) },
);

export const DEFINITION = {
  group: GROUP,
  scope: "Namespaced",
  names: { kind: KIND, listKind: `${KIND}List`, plural: PLURAL, singular: KIND.toLowerCase(), shortNames: ["synod"] },
  versions: [
    {
      name: VERSION,
      served: true,
      storage: true,
      subresources: {
        status: {},
        scale: {
          specReplicasPath: ".spec.replicas",
          statusReplicasPath: ".status.replicas",
          labelSelectorPath: ".status.selector",
        },
      },
      additionalPrinterColumns: [
        { name: "Ready", type: "string", jsonPath: ".status.ready", description: "Ready and desired members." },
        { name: "Leader", type: "string", jsonPath: ".status.leader", description: "The current leader." },
        { name: "Ballot", type: "string", jsonPath: ".status.ballot", description: "The leader's ballot." },
        { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" },
      ],
      schema: { openAPIV3Schema: openApi(resource) },
    },
  ],
};

export const CRD = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: {
    name: `${PLURAL}.${GROUP}`,
    labels: { [NAME_LABEL]: "synod", "app.kubernetes.io/part-of": "synod", [VERSION_LABEL]: packageJson.version },
    // Deleting the CRD would delete all clusters.
    annotations: {
      "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
      "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
    },
  },
  spec: DEFINITION,
};
