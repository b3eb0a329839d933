import { kubectl } from "../../harness/kubernetes/kubectl.ts";

/** The names of all nodes, in order. */
export async function nodeNames(): Promise<readonly string[]> {
  return (await kubectl(["get", "nodes", "-o", "jsonpath={.items[*].metadata.name}"])).split(" ").sort();
}

/** The chart's values that keep a pod on one node. */
export function pinnedTo(node: string): object {
  return { nodeSelector: { "kubernetes.io/hostname": node } };
}
