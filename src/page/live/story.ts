import type { LiveNode } from "./live-state.ts";

/** The page's measurements of a change of leader: how long writes paused, and whether any were lost. */
export interface Proof {
  /** The longest time between two confirmed writes. */
  readonly gapMs: number;
  readonly isSimulated?: boolean;
  /** How many confirmed writes the page looked for. */
  readonly checked: number;
  /** Whether all checked writes survived the change of leader. Null if they could not be read back. */
  readonly isComplete: boolean | null;
}

/** The latest change of leader. */
export interface Story {
  readonly leader: string | null;
  readonly fallen: Pick<LiveNode, "name" | "state"> | null;
  readonly proof: Proof | null;
}

export const NO_STORY: Story = { leader: null, fallen: null, proof: null };

export function isRunning({ state }: Pick<LiveNode, "state">): boolean {
  return state === "running";
}

/** Whether a node's process runs but does not answer, for example while it starts. */
export function isSilent({ role }: LiveNode): boolean {
  return role === "no answer";
}

/** The running leader with the highest round. A deposed leader may still claim to lead. */
export function leaderOf(nodes: readonly LiveNode[]): LiveNode | undefined {
  return nodes.filter((node) => isRunning(node) && node.role === "leader").sort((a, b) => b.round - a.round)[0];
}

export function lacksMajority(nodes: readonly LiveNode[]): boolean {
  const voters = nodes.filter(({ role }) => role !== "learner");
  return voters.length > 0 && voters.filter(isRunning).length * 2 <= voters.length;
}

/** Updates the record of the latest leader change. Returns the same object if the leader is unchanged. */
export function observe(story: Story, nodes: readonly LiveNode[]): Story {
  const leader = leaderOf(nodes)?.name ?? null;
  if (leader === story.leader) return story;
  if (story.leader === null) return { ...story, leader };
  const state = nodes.find(({ name }) => name === story.leader)?.state ?? "stopped";
  // Keep the old leader if it still runs and nobody else leads: it may just be slow to report its status.
  if (leader === null && isRunning({ state })) return story;
  return { leader, fallen: { name: story.leader, state }, proof: null };
}

export function needsProof({ leader, fallen, proof }: Story): boolean {
  return leader !== null && fallen !== null && proof === null;
}

const FALLS: Readonly<Record<string, string>> = { running: "lost the lead", paused: "froze", stopped: "stopped" };

/** A headline about the cluster's state, and a line of detail. Both claim only what the page has measured. */
export function tell({ leader, fallen, proof }: Story, nodes: readonly LiveNode[]): [sentence: string, detail: string] {
  if (lacksMajority(nodes))
    return [
      `With ${nodes.filter(isRunning).length} of ${nodes.length} members left, the cluster waits.`,
      "Each write needs more than half of them. Waiting is better than being wrong.",
    ];
  if (leader === null && nodes.some(isSilent)) return ["Waiting for the members to answer…", ""];
  if (fallen === null) return [leader === null ? "Looking for the leader…" : `${leader} leads. What if it dies?`, ""];
  const fall = `${fallen.name} ${FALLS[fallen.state] ?? "died"}`;
  if (leader === null) return [`${fall}. Who takes over?`, ""];
  const rise = leader === fallen.name ? "it came back" : `${leader} took over`;
  if (proof === null) return [`${fall}, and ${rise}.`, ""];
  const { gapMs, checked, isComplete, isSimulated } = proof;
  const evidence = `The page read its last ${checked} writes back.${isSimulated ? " The time is simulated." : ""}`;
  const after = `${rise} within ${gapMs < 1_000 ? `${Math.ceil(gapMs)}\u00a0ms` : `${Math.ceil(gapMs / 100) / 10}\u00a0s`}`;
  if (isComplete === null) return [`${fall}, and ${after}.`, "The page could not read its writes back."];
  return isComplete
    ? [`${fall}, ${after}, and nothing was lost.`, evidence]
    : [`${fall}, ${after}, and a write is missing.`, "That must never happen. Please report it."];
}
