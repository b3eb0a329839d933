import { memberId } from "../../paxos/ids.ts";
import type { ChangePlan, Membership } from "../cluster/membership-interface.ts";
import type { MemberEntry, ConfiguredMember } from "../cluster/types.ts";

// A new member joins as a learner, and is promoted to voter once it has caught up. This file decides when to ask for
// that. The leader checks the request again in paxos/reconfiguration.ts, with `Followers.isCaughtUp`.

/** A running member that is joining the cluster, and is to become a voter. */
export interface NewMember extends ConfiguredMember {
  /** Whether it has its bootstrap record. */
  readonly bootstrapped: boolean;
  /** The id of the voter whose place it takes. */
  readonly replaces?: string | undefined;
}

export type JoinStep =
  | { readonly type: "removeStale"; readonly id: string }
  | { readonly type: "add"; readonly id: string; readonly address: string }
  | { readonly type: "promote"; readonly id: string; readonly replaces?: string }
  | { readonly type: "catchUp" | "done" | "wasRemoved" };

/**
 * Returns the next step in making a new member a voter (rule 17, learner first). The function is stateless, so anybody
 * can resume a join. The caller decides who may join. `wasRemoved` is certain only if `members` is newer than the new
 * member's record.
 */
export function nextJoinStep(
  { id, name, address, bootstrapped, replaces }: NewMember,
  members: readonly Pick<MemberEntry, "id" | "name" | "role" | "caughtUp">[],
): JoinStep {
  // Remove an earlier learner of this name: it has lost its disk, so it never catches up, but it blocks the name.
  const stale = members.find((member) => member.role === "learner" && member.name === name && member.id !== id);
  if (stale !== undefined) return { type: "removeStale", id: stale.id };
  // If the member is already in the configuration, `add` only resends its bootstrap record.
  if (!bootstrapped) return { type: "add", id, address };
  const own = members.find((member) => member.id === id);
  if (own === undefined) return { type: "wasRemoved" };
  if (own.role === "voter") return { type: "done" };
  if (own.caughtUp !== true) return { type: "catchUp" };
  return { type: "promote", id, ...(replaces !== undefined && { replaces }) };
}

export type JoinCalls = Pick<Membership, "members" | "add" | "promote" | "remove">;

/** Makes the change of members that the step asks for, if there is one. */
export async function takeJoinStep(via: JoinCalls, step: JoinStep, plan: ChangePlan): Promise<void> {
  if (step.type === "removeStale") await via.remove(step.id, plan);
  if (step.type === "add") await via.add({ address: step.address, id: memberId(step.id) }, plan);
  if (step.type === "promote")
    await via.promote(step.id, { ...plan, ...(step.replaces && { replaces: step.replaces }) });
}
