import type { V1NodeSelectorRequirement, V1Taint, V1Toleration } from "@kubernetes/client-node";
import { placement } from "../manifests/placement.ts";
import type { Observed, ObservedNode } from "./observed.ts";

/** The nodes that the spec allows for a new pod. Only the scheduler knows whether they have room. */
export function eligibleNodes({ cluster, nodes }: Pick<Observed, "cluster" | "nodes">): readonly ObservedNode[] {
  const { nodeSelector = {}, tolerations = [], affinity } = placement(cluster);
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
