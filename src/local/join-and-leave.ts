import type { KeyRing } from "../security/cluster-key/key-ring.ts";
import { AdminClient } from "../client/admin/admin.ts";
import { type RetryOptions, retry } from "../engine/calls/http-retry.ts";
import type { MemberEntry, Members } from "../api/types.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { LocalNode } from "./local-node.ts";

/** How long to retry transient errors, such as during an election, in milliseconds. */
const RETRY_MS = 20_000;
/** Time limit for a new node to catch up, in milliseconds. */
const CATCH_UP_MS = 120_000;

export interface MembershipTask {
  /** Null if the cluster has no keys. */
  readonly keys: KeyRing | null;
  readonly node: LocalNode;
  /** The nodes that are running and listening. */
  readonly reachable: () => readonly LocalNode[];
  readonly signal: AbortSignal;
}

/** Makes a running node a learner, then a voter once it has caught up. Completes an interrupted earlier call. */
export async function joinCluster(task: MembershipTask): Promise<void> {
  const client = clientOf(task, (nodes) => othersOf(task, nodes));
  const newMember = await client.add(new URL(task.node.url).host);
  await client.promoteWhenCaughtUp(newMember, { waitMs: CATCH_UP_MS });
}

/**
 * Removes a node from the cluster, whatever its state. Resolves when the cluster no longer needs it (rule 16a, change
 * done), and also if it never became a member.
 */
export async function leaveCluster(task: MembershipTask & { readonly force: boolean }): Promise<void> {
  // Contact the node being removed only if no other node is available.
  const client = clientOf(task, (nodes) => (othersOf(task, nodes).length > 0 ? othersOf(task, nodes) : nodes));
  await retry(retryOptionsOf(task), async () => {
    const known = await client.members();
    const entry = entryOf(known, task.node);
    if (entry !== undefined) return void (await client.remove(entry.id, { force: task.force }));
    // The node is not in the list. Only a leader whose last change is done can confirm that the node is no longer
    // needed.
    if (!client.isConclusive(known)) throw new SynodError("SYNOD_ERR_NO_LEADER");
    if (known.pending) throw new SynodError("SYNOD_ERR_CHANGE_PENDING");
  });
}

function retryOptionsOf({ signal }: MembershipTask): RetryOptions {
  return { forMs: RETRY_MS, signal };
}

/** Finds a node by name: its address may have changed since it joined, and a local cluster never reuses names. */
function entryOf({ members }: Members, { name }: LocalNode): MemberEntry | undefined {
  return members.find((member) => member.name === name);
}

function othersOf({ node }: MembershipTask, nodes: readonly LocalNode[]): readonly LocalNode[] {
  return nodes.filter(({ name }) => name !== node.name);
}

/**
 * A client that asks the nodes chosen by `choose` in turn. It never returns to one that has left the cluster or is
 * fenced.
 */
function clientOf(task: MembershipTask, choose: (nodes: readonly LocalNode[]) => readonly LocalNode[]): AdminClient {
  const retired = new Set<string>();
  const candidates = (): readonly LocalNode[] => choose(task.reachable().filter(({ url }) => !retired.has(url)));
  let calls = 0;
  const next = (): string => {
    const nodes = candidates();
    const chosen = nodes[calls++ % nodes.length];
    if (chosen !== undefined) return chosen.url;
    if (retired.size > 0)
      throw new SynodError("SYNOD_ERR_LEFT", "Every running node has left the cluster or is fenced.");
    throw new SynodError("SYNOD_ERR_UNREACHABLE", "No node is running that could make the change.");
  };
  const onRetired = (url: string): boolean => {
    retired.add(url);
    return candidates().length > 0;
  };
  return new AdminClient(next, { keys: task.keys, retry: retryOptionsOf(task), onRetired });
}
