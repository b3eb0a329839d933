import type { MemberId } from "../../paxos/ids.ts";
import type { Members } from "./types.ts";

/** The preconditions for a membership change. */
export interface ChangePlan {
  /** The slot of the configuration that the caller has seen. If there is a newer one, the change is refused. */
  readonly plannedFrom?: number;
  /** Proceed even if the new configuration would have no live majority. */
  readonly force?: boolean;
}

/**
 * Lists and changes the members of the cluster. Any member accepts a change and passes it to the leader. `id` is a
 * member id, or a name that only one member has. A change resolves when it is complete (rule 16a, change done) and
 * otherwise rejects with a `SynodError`. It can be repeated after any error: no change is made twice.
 */
export interface Membership {
  members(): Promise<Members>;
  /**
   * Adds the new member at `address` (host:port) as a learner. If `id` is given, the member at that address must have
   * that id. `added` is the new member's id. If it is already a member, only its address is updated, and only if `id`
   * is given.
   */
  add(
    newMember: { readonly address: string; readonly id?: MemberId },
    plan: ChangePlan,
  ): Promise<Members & { readonly added: string }>;
  /** Makes a learner a voter. With `replaces`, it takes the place of that voter in the same step. */
  promote(id: string, plan: ChangePlan & { readonly replaces?: string }): Promise<Members>;
  remove(id: string, plan: ChangePlan): Promise<Members>;
  /** Resolves once the member is the leader. */
  transferLeadership(id: string): Promise<Members>;
}
