// Fields of the spec that Kubernetes has accepted, but that do not have their effect.
import type { V1Service } from "@kubernetes/client-node";
import { quantity } from "../manifests/quantity.ts";
import { clientRules } from "../resource/access.ts";
import { DATA_CLAIM, namesOf } from "../resource/names.ts";
import { planSharedConnect } from "./connect-config-map-copies.ts";
import type { MissingObject, Observed } from "./observed.ts";
import type { Problem } from "./step.ts";

/** The most sentences about one kind of unmet spec field in a condition's message. */
const MAX_SENTENCES = 8;

/** The unmet fields that make a cluster degraded. */
export function unmetFields(observed: Observed): readonly Problem[] {
  const missing = (observed.missing ?? []).filter((object) => !isMinor(object)).map(({ message }) => message);
  const invalid = missingInPod(observed);
  const all = sentences([...missing, ...invalid, ...ineffectiveFields(observed)]);
  return all.map((message) => ({ reason: "SpecUnmet", message, stalls: invalid.includes(message) }));
}

/** Sentences about the unmet fields that do no harm, or that may only need time. */
export function remarksOn(observed: Observed): readonly string[] {
  const { cluster, claims, missing = [], detectedDomain = null } = observed;
  const { service = {}, networkPolicy = {}, etcd, clusterDomain = detectedDomain } = cluster.spec;
  const named = clientRules(cluster).flatMap((rule) => ("commonName" in rule ? rule.commonName : []));
  return sentences([
    cluster.spec.paused === true &&
      "spec.paused is true, so the controller only reports the status and the leader. Set it to false to resume.",
    pendingBalancer(observed),
    service.type !== "LoadBalancer" &&
      (service.loadBalancerClass ?? service.loadBalancerSourceRanges?.[0]) !== undefined &&
      "The load balancer's settings in spec.service have no effect without the type LoadBalancer.",
    networkPolicy.enabled === false &&
      (networkPolicy.clients ?? networkPolicy.monitoring) !== undefined &&
      "The peers in spec.networkPolicy have no effect, because it is not enabled.",
    detectedDomain !== null &&
      clusterDomain !== detectedDomain &&
      `spec.clusterDomain is not the controller's own domain ${detectedDomain}, so members may not find each other.`,
    ...claims
      .filter(({ size, capacity = size }) => (quantity(capacity) ?? Infinity) < (quantity(size) ?? 0))
      .map(({ name, size }) => `The volume of ${name} has not grown to ${size} yet.`),
    ...(etcd?.clients ?? [])
      .filter((name) => !named.includes(name))
      .map(
        (name) => `No access rule has the commonName ${name} of spec.etcd.clients, so that client has no permissions.`,
      ),
    ...missing.filter(isMinor).map(({ message }) => message),
    ...planSharedConnect(observed).notices.map(({ message }) => message),
  ]);
}

/**
 * Whether the cluster counts as healthy although an object named in its spec is missing. That holds for objects named
 * by access rules, because clients are often installed after their cluster.
 */
function isMinor({ field }: MissingObject): boolean {
  return field === null || field === "security.access";
}

function missingInPod({ cluster: { spec } }: Observed): readonly string[] {
  const volumes = [DATA_CLAIM, "key", ...(spec.extraVolumes ?? []).map(({ name }) => name)];
  return [
    ...(spec.extraVolumeMounts ?? [])
      .filter(({ name }) => !volumes.includes(name))
      .map(({ name }) => `The volume ${name} in spec.extraVolumeMounts is not in spec.extraVolumes.`),
    ...(spec.resources?.claims ?? []).map(({ name }) => `The pods have no claim ${name} for spec.resources.claims.`),
  ];
}

function ineffectiveFields({ cluster: { spec }, nodes }: Observed): readonly (string | false)[] {
  const limit = quantity(spec.resources?.limits?.["memory"] ?? "") ?? Infinity;
  return [
    (spec.memory?.processMib ?? 0) * 2 ** 20 > limit &&
      "spec.memory.processMib is above the memory limit in spec.resources, so the kernel kills members that use it.",
    spec.replaceAfterSeconds !== undefined &&
      nodes === null &&
      "spec.replaceAfterSeconds has no effect, because the controller may not read nodes. Set rbac.clusterRole.",
  ];
}

function pendingBalancer({ cluster, objects }: Observed): string | false {
  const name = namesOf(cluster.metadata.name).client;
  const { spec, status }: V1Service = objects.get(`Service/${name}`) ?? {};
  if (spec?.type !== "LoadBalancer" || (status?.loadBalancer?.ingress ?? []).length > 0) return false;
  const ofClass = spec.loadBalancerClass === undefined ? "" : ` of the class ${spec.loadBalancerClass}`;
  return `No load balancer${ofClass} has given the Service ${name} an address yet. See spec.service.`;
}

function sentences(all: readonly (string | false)[]): readonly string[] {
  return [...new Set(all)].filter((each) => each !== false).slice(0, MAX_SENTENCES);
}
