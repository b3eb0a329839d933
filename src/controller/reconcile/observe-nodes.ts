import type { V1Node } from "@kubernetes/client-node";
import type { KubeClient } from "../kube/client.ts";
import { isOutcome } from "../kube/kube-error.ts";
import type { Observed, ObservedNode } from "../plan/observed.ts";
import { isCrowded } from "../plan/topology-spread.ts";

/** The list of nodes is cached for this long per node in it, so a large list is read rarely. All clusters share it. */
const LIST_PER_NODE_MS = 500;

/** Reads the nodes for `Observed.nodes`. */
export class NodeReader {
  readonly #client: Pick<KubeClient, "get" | "list">;
  #listed: { readonly atMs: number; readonly nodes: readonly V1Node[] } | null = null;

  constructor(client: Pick<KubeClient, "get" | "list">) {
    this.#client = client;
  }

  async read(observed: Pick<Observed, "cluster" | "pods" | "claims" | "nowMs">): Promise<Observed["nodes"]> {
    const names = new Set([...observed.pods, ...observed.claims].flatMap(({ node }) => node ?? []));
    try {
      const own = await Promise.all([...names].map((name) => this.#client.get<V1Node>({ kind: "Node", name })));
      const all = isCrowded({ ...observed, nodes: byName(own) }) ? await this.#list(observed.nowMs) : [];
      return byName([...own, ...all.filter(({ metadata }) => !names.has(metadata?.name ?? ""))]);
    } catch (error) {
      if (isOutcome(error, "forbidden")) return null;
      throw error;
    }
  }

  async #list(atMs: number): Promise<readonly V1Node[]> {
    const maxAgeMs = (this.#listed?.nodes.length ?? 0) * LIST_PER_NODE_MS;
    if (this.#listed === null || Math.abs(atMs - this.#listed.atMs) >= maxAgeMs)
      this.#listed = { atMs, nodes: (await this.#client.list({ kind: "Node" }, {}, trimmed)).items };
    return this.#listed.nodes;
  }
}

function trimmed({ metadata: { name = "", labels = {} } = {}, spec = {}, status }: V1Node): V1Node {
  return { metadata: { name, labels }, spec, status: { conditions: status?.conditions ?? [] } };
}

function byName(nodes: readonly (V1Node | null)[]): ReadonlyMap<string, ObservedNode> {
  return new Map(
    nodes
      .filter((node) => node !== null)
      .map(observeNode)
      .map((node) => [node.name, node]),
  );
}

function observeNode({ metadata, spec, status }: V1Node): ObservedNode {
  return {
    name: metadata?.name ?? "",
    labels: metadata?.labels ?? {},
    taints: spec?.taints ?? [],
    ready: status?.conditions?.find(({ type }) => type === "Ready")?.status === "True",
    cordoned: spec?.unschedulable === true,
  };
}
