import type { MemberEntry, Members } from "../cluster/types.ts";
import type { MemberInfo } from "../../paxos/configuration.ts";
import { includesQuorum } from "./preconditions.ts";
import { type JoinStep, nextJoinStep } from "../membership/learner-promotion.ts";
import { shellWord } from "../../base/text/printable.ts";

/**
 * How long the old member must be silent before it is replaced. The leader must also have lost contact with it, which
 * takes longer on slow links.
 */
export const SILENT_MS = 5_000;

export type Step = JoinStep | { readonly type: "wait"; readonly reason: string };

export interface Situation {
  readonly self: MemberInfo;
  readonly bootstrapped: boolean;
  readonly hasKey: boolean;
  /** The members of the cluster, as the leader lists them. */
  readonly members: readonly MemberEntry[];
  /** For each id, the time since a leader last heard from it. */
  readonly silentMs: (id: string) => number;
}

/**
 * The next step by which a member that lost its data replaces the voter with its name (rule 13a, bootstrap and rejoin).
 */
export function planReplacement(situation: Situation): Step {
  const { self, bootstrapped, members } = situation;
  const own = members.find(({ id }) => id === self.id);
  const namesakes = members.filter(({ id, name }) => name === self.name && id !== self.id);
  const voter = namesakes.find(({ role }) => role === "voter");
  if (bootstrapped && (own === undefined || voter === undefined)) return { type: "done" };
  if (own?.role === "voter")
    return wait(
      "It is an initial member, but no peer with the bootstrap record answers. If none is left, empty its directory.",
    );
  if (voter === undefined)
    return wait(
      `The cluster has no voter named ${self.name}. To add it, run: synod member add ${shellWord(self.address)}`,
    );
  const reason = objection(situation, namesakes);
  if (reason !== null) return wait(reason);
  return nextJoinStep({ ...self, bootstrapped, replaces: voter.id }, members);
}

function objection({ self, hasKey, members, silentMs }: Situation, namesakes: readonly MemberEntry[]): string | null {
  const byHand = `To replace it, run: synod member replace ${self.name} ${shellWord(self.address)}`;
  if (!hasKey) return `Without a cluster key, it cannot prove that it may replace the old ${self.name}. ${byHand}`;
  for (const { id, name, address, health } of namesakes) {
    if (address !== self.address) return `The old ${name} has another address, ${address}. ${byHand}`;
    if (health !== null) return `The old ${name}, with the id ${id}, still talks to the leader.`;
    if (silentMs(id) < SILENT_MS) return `The old ${name} has not been silent for ${SILENT_MS / 1_000} s yet.`;
  }
  const voters = members.filter(({ role }) => role === "voter");
  const live = voters.filter(({ health }) => health?.live === true);
  return includesQuorum(live, voters)
    ? null
    : `Only ${live.length} of ${voters.length} voters are live, which is no majority.`;
}

function wait(reason: string): Step {
  return { type: "wait", reason };
}

/**
 * Updates, for each member, the time at which a leader last heard from it. If the leader has not heard from a member
 * yet, as after an election, the time from `before` is kept, or else `nowMs` is used.
 */
export function lastHeard(
  before: ReadonlyMap<string, number>,
  { members }: Members,
  nowMs: number,
): Map<string, number> {
  return new Map(
    members.map(({ id, heardMs }) => [id, heardMs === null ? (before.get(id) ?? nowMs) : nowMs - heardMs]),
  );
}
