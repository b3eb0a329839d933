import { membersNamed } from "../cluster/members-by-name.ts";
import type { Members } from "../cluster/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { askNewMember, refuseOpenMember, sendBootstrapRecord } from "../calls/new-member.ts";
import type { Fetch } from "../calls/http-call.ts";
import { allMembers, type Configuration, isVoter, type MemberInfo } from "../../paxos/configuration.ts";
import { type MemberId, isMemberId, slot } from "../../paxos/ids.ts";
import type { MemberProgress } from "../../paxos/followers.ts";
import type { ConfigurationChange } from "../../paxos/configuration-change.ts";
import { healthOf } from "../member/status.ts";
import type { Member } from "../member/member.ts";
import type { MemberRequest, MembersView } from "../member/peers/member-request-codec.ts";
import type { BootstrapRecord } from "../storage/interface.ts";
import type { ChangePlan, Membership } from "../cluster/membership-interface.ts";

/** How often to check whether a leadership transfer has succeeded. */
const TRANSFER_POLL_MS = 10;
/** The pause between retries of a change while a new leader waits to hear from its voters. It only limits the load. */
const CONTACT_POLL_MS = 100;
/** The message when a transfer does not succeed in time. */
const NOT_HANDED_OVER =
  "The other member has not taken over in time, but may still do so. It may be lagging or have a slow disk: check GET /v1/members, then retry.";

export interface MembershipDeps {
  /** The running member. Throws a coded error if there is none. */
  member(): Member;
  /** The bootstrap record of the running member. */
  readonly record: () => BootstrapRecord;
  /** The name of the state machine that every new member must run. */
  readonly machine: string;
  /** The state version that every new member must understand. */
  readonly stateVersion: () => number;
  /** Whether this member refuses anonymous clients. Every new member must then refuse them too. */
  readonly requiresAuthentication: () => boolean;
  /** Makes the HTTP calls to a new member. It authenticates with the cluster key, if there is one. */
  readonly fetch: Fetch;
  pause(ms: number): Promise<void>;
}

/** Implements the API's membership calls: asks the leader through this process's member, and bootstraps new members. */
export class MembershipService implements Membership {
  readonly #deps: MembershipDeps;

  constructor(deps: MembershipDeps) {
    this.#deps = deps;
  }

  /**
   * Lists the members from the leader's view, or from this member's own view if no leader responds. Throws
   * `SYNOD_ERR_LEFT` on a member that was removed.
   */
  async members(): Promise<Members> {
    const member = this.#deps.member();
    const view = await this.#ask({ type: "members" }).catch((error: unknown) => {
      // Fall back on this member's own list, unless it was removed: a removed member does not learn of later changes.
      if (member.status.has("removed")) throw new SynodError("SYNOD_ERR_LEFT");
      if (error instanceof SynodError && error.kind.retryable) return member.membersView();
      throw error;
    });
    return this.#describe(view);
  }

  async add(
    newMember: { readonly address: string; readonly id?: MemberId },
    plan: ChangePlan,
  ): Promise<Members & { readonly added: string }> {
    const url = `http://${newMember.address}`;
    this.#deps.member();
    const { cluster, origin } = this.#deps.record();
    const identity = await askNewMember(
      this.#deps.fetch,
      url,
      cluster,
      newMember.id ?? null,
      this.#deps.stateVersion(),
      this.#deps.machine,
    );
    // Refuse a new member that admits anonymous clients, unless it already belongs to the cluster. `synod member move`
    // also calls `add`, for members that have the data anyway.
    if (identity.cluster === null && this.#deps.requiresAuthentication()) await refuseOpenMember(this.#deps.fetch, url);
    const { id: memberId, name } = identity;
    const address = newMember.id === undefined ? this.#keptAddress(memberId, newMember.address) : newMember.address;
    const view = await this.#change({ type: "addLearner", member: { id: memberId, name, address } }, plan);
    const { configuration, configurationSlot } = view;
    await sendBootstrapRecord(this.#deps.fetch, url, memberId, { cluster, origin, configuration, configurationSlot });
    return { ...this.#describe(view), added: memberId };
  }

  /** Adds a learner to the configuration. Unlike `add`, it never contacts the new member, which need not be running. */
  async place(member: MemberInfo): Promise<void> {
    await this.#change({ type: "addLearner", member }, {});
  }

  /**
   * The address to record when adding a member. An existing member keeps its address unless the caller gives its id,
   * because this process may reach it at an address that the others cannot use, such as localhost.
   */
  #keptAddress(memberId: MemberId, address: string): string {
    const { configuration } = this.#deps.member().membersView();
    return allMembers(configuration).find(({ id }) => id === memberId)?.address ?? address;
  }

  async promote(id: string, { replaces, ...plan }: ChangePlan & { readonly replaces?: string }): Promise<Members> {
    const memberId = await this.#resolve(id, "learner");
    const replaced = replaces === undefined ? null : await this.#resolve(replaces, "voter");
    // Drop `replaces` if it resolves to the promoted member itself. That happens on a retry, when the learner has
    // already replaced a voter of the same name.
    const change = { type: "promote", memberId, replaces: replaced === memberId ? null : replaced } as const;
    return this.#describe(await this.#change(change, plan));
  }

  async remove(id: string, plan: ChangePlan): Promise<Members> {
    return this.#describe(await this.#change({ type: "remove", memberId: await this.#resolve(id) }, plan));
  }

  async transferLeadership(id: string): Promise<Members> {
    const target = await this.#resolve(id, "voter");
    await this.#ask({ type: "transfer", target });
    for (let waitedMs = 0; waitedMs < this.#deps.member().waitMs("transfer"); waitedMs += TRANSFER_POLL_MS) {
      if (this.#deps.member().core.status().leader === target) return this.members();
      await this.#deps.pause(TRANSFER_POLL_MS);
    }
    throw new SynodError("SYNOD_ERR_CHANGE_UNKNOWN", NOT_HANDED_OVER);
  }

  /**
   * Resolves a name to the member id in the leader's configuration. An id is returned as it is, and the leader checks
   * it.
   */
  async #resolve(id: string, role?: "voter" | "learner"): Promise<MemberId> {
    if (isMemberId(id)) return id;
    const { configuration } = await this.#ask({ type: "members" });
    return memberNamed(configuration, id, role);
  }

  #change(change: ConfigurationChange, { plannedFrom, force = false }: ChangePlan): Promise<MembersView> {
    return this.#askAcrossHandOver({
      type: "change",
      change,
      plannedFrom: plannedFrom === undefined ? null : slot(plannedFrom),
      force,
    }).catch((error: unknown) => {
      const unknown = error instanceof SynodError && error.code === "SYNOD_ERR_CHANGE_UNKNOWN";
      throw unknown ? new SynodError(error.code, error.message, idsOf(change)) : error;
    });
  }

  /**
   * Sends a request to the leader. If the leader changes, retries `SYNOD_ERR_NO_LIVE_QUORUM` for one election timeout:
   * a leader hands over before it is removed, and its successor counts distant voters as dead until they have
   * responded.
   */
  async #askAcrossHandOver(request: MemberRequest): Promise<MembersView> {
    const member = this.#deps.member();
    const { leader } = member.core.status();
    for (let waitedMs = 0; ; waitedMs += CONTACT_POLL_MS) {
      try {
        return await this.#ask(request);
      } catch (error) {
        const lacksVoters = error instanceof SynodError && error.code === "SYNOD_ERR_NO_LIVE_QUORUM";
        if (!lacksVoters || member.core.status().leader === leader || waitedMs >= member.electionMs) throw error;
      }
      await this.#deps.pause(CONTACT_POLL_MS);
    }
  }

  #ask(request: MemberRequest): Promise<MembersView> {
    const member = this.#deps.member();
    return new Promise((resolve, reject) => {
      member.requestMembers(request, (answer) => (answer instanceof SynodError ? reject(answer) : resolve(answer)));
    });
  }

  #describe(view: MembersView): Members {
    const { configuration, configurationSlot, done, chosenThrough } = view;
    const { leader } = this.#deps.member().core.status();
    const members = allMembers(configuration).map(({ id: memberId, name, address }) => {
      const role = roleOf(configuration, memberId);
      const progress = view.progress.find((known) => known.memberId === memberId);
      const problem = view.problems.get(memberId);
      const reported = progress !== undefined && hasReported(progress, role) ? progress : null;
      return {
        id: memberId,
        name,
        address,
        role,
        leader: memberId === leader,
        behind: reported === null ? null : Math.max(0, chosenThrough - reported.chosenThrough),
        heardMs: progress?.heardAgoMs ?? null,
        caughtUp: reported?.caughtUp ?? null,
        health: problem === undefined ? null : healthOf(problem),
      };
    });
    return {
      configuration: configurationSlot,
      pending: done === null ? null : !done,
      members,
      removed: configuration.removed,
    };
  }
}

/**
 * Whether a member has reported its progress to the current leader. A value of 0 counts only for a learner, which
 * starts with an empty log.
 */
function hasReported({ heardAgoMs, chosenThrough }: MemberProgress, role: "voter" | "learner"): boolean {
  return heardAgoMs !== null && (chosenThrough > 0 || role === "learner");
}

/**
 * The ids to use when retrying a change whose outcome is unknown. If the change was made, a removed member can no
 * longer be found by name.
 */
function idsOf(change: ConfigurationChange): Record<string, string> {
  if (change.type === "addLearner") return { memberId: change.member.id };
  if (change.type === "remove" || change.replaces === null) return { memberId: change.memberId };
  return { memberId: change.memberId, replaces: change.replaces };
}

/** Finds the member with this name. If a voter and a learner share it, `role` decides. */
function memberNamed(configuration: Configuration, name: string, role?: "voter" | "learner"): MemberId {
  const members = allMembers(configuration).map((member) => ({ ...member, role: roleOf(configuration, member.id) }));
  const named = membersNamed(members, name, role);
  const [only] = named;
  if (only === undefined) {
    throw new SynodError(
      "SYNOD_ERR_NO_SUCH_MEMBER",
      `No member is named "${name}". GET /v1/members lists all members. Use the id for a member that has left.`,
    );
  }
  if (named.length > 1)
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Two members are named "${name}". Use the id of one of them.`);
  return only.id;
}

function roleOf(configuration: Configuration, member: MemberId): "voter" | "learner" {
  return isVoter(configuration, member) ? "voter" : "learner";
}
