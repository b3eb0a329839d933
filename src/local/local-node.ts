import type { NodeState } from "./child-node.ts";

/** The process, addresses and state of one node of a local cluster. `PodNodes` describes a pod in the same way. */
export interface LocalNode {
  readonly name: string;
  /** Null if no process is running. */
  readonly pid: number | null;
  readonly url: string;
  /** The URL of etcd's API, if the node serves it. */
  readonly etcd?: string;
  readonly state: NodeState;
}

export interface Leader {
  readonly name: string;
  readonly url: string;
}

/** The nodes that the page shows. Emits `change` when the state or address of a node changes. */
export interface LiveNodes {
  list(): readonly LocalNode[];
  /** The nodes that are running and listening. */
  reachable(): readonly LocalNode[];
  on(event: "change", listener: () => void): unknown;
  off(event: "change", listener: () => void): unknown;
}
