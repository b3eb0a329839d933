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

type Fall = Pick<LiveNode, "name" | "state">;

/** Why a leadership ended: the majority was lost, or its leader fell and was then in this state. */
type Cause = "outage" | Fall;

/** The latest changes of leader, which statuses do not show. The current leader always comes from the statuses. */
export interface Story {
  /** The latest leadership that the page has seen. `term` counts them. */
  readonly latest: Pick<LiveNode, "name" | "round"> | null;
  readonly term: number;
  /** Why the leadership before it ended, and why this one did, if it has. */
  readonly before: Cause | null;
  readonly ended: Cause | null;
  readonly proof: Proof | null;
}

export const NO_STORY: Story = { latest: null, term: 0, before: null, ended: null, proof: null };

export function isRunning({ state }: Pick<LiveNode, "state">): boolean {
  return state === "running";
}

/** Whether a node's process runs but does not answer, for example while it starts. */
export function isSilent({ role }: LiveNode): boolean {
  return role === "no answer";
}

/** The running leader with the highest round. A deposed leader may still claim to lead. */
function claimantOf(nodes: readonly LiveNode[]): LiveNode | undefined {
  return nodes.filter((node) => isRunning(node) && node.role === "leader").sort((a, b) => b.round - a.round)[0];
}

export function leaderOf(nodes: readonly LiveNode[]): LiveNode | undefined {
  return lacksMajority(nodes) ? undefined : claimantOf(nodes);
}

/** A silent member counts while somebody leads or is linked to it, because it may only be slow to answer this page. */
function activeVoters(nodes: readonly LiveNode[]): LiveNode[] {
  const isLed = claimantOf(nodes) !== undefined;
  return votersOf(nodes).filter((node) => isRunning(node) && (isLed || !isSilent(node) || node.isLinked === true));
}

function votersOf(nodes: readonly LiveNode[]): LiveNode[] {
  return nodes.filter(({ role }) => role !== "learner");
}

export function lacksMajority(nodes: readonly LiveNode[]): boolean {
  return nodes.length > 0 && activeVoters(nodes).length * 2 <= votersOf(nodes).length;
}

/** Notes when a leadership begins or ends, and why. */
export function observe(story: Story, nodes: readonly LiveNode[]): Story {
  if (nodes.length === 0) return story;
  const [leader, { latest }] = [leaderOf(nodes), story];
  const ended = latest === null ? null : causeOf(latest.name, story.ended, nodes);
  if (leader === undefined) return { ...story, ended };
  const current = { name: leader.name, round: leader.round };
  // A leader that is elected again without having fallen, as after a contested election, continues its leadership.
  if (leader.name === latest?.name && (ended === null || (leader.round === latest.round && ended !== "outage"))) {
    const isOpen = isUnconfirmed(story.before) && story.before.name !== leader.name;
    return { ...story, latest: current, ended: null, before: isOpen ? fateOf(story.before.name, nodes) : story.before };
  }
  const before = ended ?? (latest === null ? null : fateOf(latest.name, nodes));
  return { latest: current, term: story.term + 1, before, ended: null, proof: null };
}

/** Why the leadership of `name` has ended. The first confirmed cause stays, unless an outage follows. */
function causeOf(name: string, known: Cause | null, nodes: readonly LiveNode[]): Cause | null {
  if (lacksMajority(nodes)) return "outage";
  const fate = fateOf(name, nodes);
  const hasFallen = fate.state !== "running" && fate.state !== "claiming";
  return hasFallen && (known === null || isUnconfirmed(known)) ? fate : known;
}

/** The state of a former leader. One that runs can also be "silent", or be "claiming" the lead in its last status. */
function fateOf(name: string, nodes: readonly LiveNode[]): Fall {
  const node = nodes.find((each) => each.name === name);
  if (node === undefined) return { name, state: "stopped" };
  return { name, state: isSilent(node) ? "silent" : node.role === "leader" ? "claiming" : node.state };
}

/** Whether the fallen leader may yet turn out to be dead. Its successor can be elected before its exit is noticed. */
function isUnconfirmed(cause: Cause | null): cause is Fall {
  return cause !== null && cause !== "outage" && ["silent", "claiming"].includes(cause.state);
}

export function needsProof({ before, ended, proof }: Story): boolean {
  return before !== null && ended === null && proof === null;
}

const FALLS: Readonly<Record<string, string>> = {
  running: "lost the lead",
  claiming: "lost the lead",
  silent: "fell silent",
  paused: "froze",
  stopped: "stopped",
};

const fallOf = ({ name, state }: Fall): string => `${name} ${FALLS[state] ?? "died"}`;

/** A headline about the cluster's state, and a line of detail. Both claim only what the page has measured. */
export function tell(story: Story, nodes: readonly LiveNode[]): [sentence: string, detail: string] {
  const [leader, { before, ended, proof }] = [leaderOf(nodes)?.name, story];
  if (nodes.length > 0 && nodes.every(isSilent)) return ["Waiting for the members to answer…", ""];
  if (lacksMajority(nodes))
    return [
      `With ${activeVoters(nodes).length} of ${votersOf(nodes).length} members left, the cluster waits.`,
      "Each write needs more than half of them. Waiting is better than being wrong.",
    ];
  if (leader === undefined)
    return [ended === null || ended === "outage" ? "Looking for the leader…" : `${fallOf(ended)}. Who takes over?`, ""];
  if (before === null) return [`${leader} leads. What if it dies?`, ""];
  const fall = before === "outage" ? "The majority is back" : fallOf(before);
  const rise =
    before === "outage" ? `${leader} leads` : leader === before.name ? "it came back" : `${leader} took over`;
  if (proof === null) return [`${fall}, and ${rise}.`, ""];
  const { gapMs, checked, isComplete, isSimulated } = proof;
  const evidence = `The page read its last ${checked} writes back.${isSimulated ? " The time is simulated." : ""}`;
  const time = gapMs < 1_000 ? `${Math.ceil(gapMs)}\u00a0ms` : `${Math.ceil(gapMs / 100) / 10}\u00a0s`;
  const after = before === "outage" ? `${rise} after a pause of ${time}` : `${rise} within ${time}`;
  if (isComplete === null) return [`${fall}, and ${after}.`, "The page could not read its writes back."];
  return isComplete
    ? [`${fall}, ${after}, and nothing was lost.`, evidence]
    : [`${fall}, ${after}, and a write is missing.`, "That must never happen. Please report it."];
}
