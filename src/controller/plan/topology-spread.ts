import type { V1NodeSelectorRequirement, V1Taint, V1Toleration } from "@kubernetes/client-node";
import { majorityOf } from "../../paxos/configuration.ts";
import { podName, ZONE_LABEL } from "../resource/names.ts";
import { podTemplate } from "../manifests/pod-template.ts";
import { nodeOf } from "./nodes.ts";
import type { Observed, ObservedNode } from "./observed.ts";
import { ordinalsBelow } from "./cluster-state.ts";
import { cannotTell, holds, type Verdict } from "./step.ts";

type Layout = Pick<Observed, "cluster" | "pods" | "claims" | "nodes">;

/** A zone or a node whose loss would take the quorum. */
interface WeakSpot {
  readonly kind: "zone" | "node";
  readonly name: string;
  readonly pods: readonly string[];
  /** Whether there are enough zones or nodes to survive the loss of any one. */
  readonly avoidable: boolean;
}

/**
 * The condition Spread. It is false only if the loss of one zone or node would take the quorum, and a better placement
 * would avoid that. Null for a stopped cluster.
 */
export function spreadOf(layout: Layout): Verdict | null {
  const { replicas } = layout.cluster.spec;
  if (replicas === 0) return null;
  const used = ordinalsBelow(replicas).flatMap((ordinal) => nodeOf(layout, ordinal) ?? []);
  if (used.length < replicas) return cannotTell("Some members have no node yet.");
  const spots = weakSpots(layout);
  const spot = spots.find(({ avoidable }) => avoidable) ?? spots.at(-1);
  const risk =
    spot === undefined
      ? ""
      : `The loss of the ${spot.kind} ${spot.name} would take the quorum: it holds ${spot.pods.join(", ")}. `;
  if (layout.nodes === null)
    return cannotTell(`${risk}The controller may not read nodes. The chart's value rbac.clusterRole allows it.`);
  const down = used.find((node) => layout.nodes?.get(node)?.ready !== true);
  if (down !== undefined) return cannotTell(`The node ${down} is not ready or gone. See Degraded.`);
  if (spot === undefined) return holds("The quorum survives the loss of any one zone or node.");
  if (!spot.avoidable) return holds(`${risk}There are too few ${replicas < 3 ? "member" : spot.kind}s to avoid that.`);
  return {
    status: "False",
    reason: "PoorlySpread",
    message: `${risk}Move ${spot.pods.at(-1)} to another ${spot.kind}. See "Move a member" in docs/how-to/nodes.md.`,
  };
}

/** Whether several members share a zone or node whose loss would take the quorum. */
export function isCrowded(layout: Layout): boolean {
  return weakSpots(layout).some(({ pods }) => pods.length > 1);
}

function weakSpots(layout: Layout): readonly WeakSpot[] {
  const { metadata, spec } = layout.cluster;
  const spare = spec.replicas - majorityOf(spec.replicas);
  const eligible = eligibleNodes(layout);
  return (["zone", "node"] as const).flatMap((kind) => {
    const placeOf = (node: string | null): string | null =>
      kind === "node" ? node : (layout.nodes?.get(node ?? "")?.labels[ZONE_LABEL] ?? null);
    const taken = Map.groupBy(ordinalsBelow(spec.replicas), (ordinal) => placeOf(nodeOf(layout, ordinal)));
    const places = new Set(
      [...taken.keys(), ...eligible.map(({ name }) => placeOf(name))].filter((one) => one !== null),
    );
    const avoidable = places.size * spare >= spec.replicas;
    return [...taken].flatMap(([name, ordinals]) => {
      const pods = ordinals.map((ordinal) => podName(metadata.name, ordinal));
      return name !== null && pods.length > spare ? [{ kind, name, pods, avoidable }] : [];
    });
  });
}

/** The nodes that the spec allows for a new pod. Only the scheduler knows whether they have room. */
function eligibleNodes({ cluster, nodes }: Pick<Observed, "cluster" | "nodes">): readonly ObservedNode[] {
  const { nodeSelector = {}, tolerations = [], affinity } = podTemplate(cluster, { containers: [] }, false).spec;
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [{}];
  return [...(nodes?.values() ?? [])].filter(
    ({ name, labels, taints, ready, cordoned }) =>
      ready &&
      !cordoned &&
      Object.entries(nodeSelector).every(([key, value]) => labels[key] === value) &&
      taints.every(
        (taint) => taint.effect === "PreferNoSchedule" || tolerations.some((one) => tolerates(one, taint)),
      ) &&
      terms.some(
        ({ matchExpressions = [], matchFields = [] }) =>
          matchExpressions.every((one) => meets(labels[one.key], one)) && matchFields.every((one) => meets(name, one)),
      ),
  );
}

function tolerates({ key = "", effect = "", operator, value = "" }: V1Toleration, taint: V1Taint): boolean {
  const applies = (key === "" || key === taint.key) && (effect === "" || effect === taint.effect);
  return applies && (operator === "Exists" || value === (taint.value ?? ""));
}

function meets(value: string | undefined, { operator, values = [] }: V1NodeSelectorRequirement): boolean {
  const listed = value !== undefined && values.includes(value);
  const results: Readonly<Record<string, boolean>> = {
    In: listed,
    NotIn: !listed,
    Exists: value !== undefined,
    DoesNotExist: value === undefined,
    Gt: Number(value) > Number(values[0]),
    Lt: Number(value) < Number(values[0]),
  };
  return results[operator] === true;
}
