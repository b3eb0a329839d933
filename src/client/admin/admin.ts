import { setTimeout as pause } from "node:timers/promises";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { ErrorCode } from "../../base/errors/table.ts";
import { isMemberId } from "../../paxos/ids.ts";
import { type ChangeOptions, MemberClient } from "../../engine/calls/member-client.ts";
import { membersNamed } from "../../engine/cluster/members-by-name.ts";
import { type RetryOptions, retry } from "../../engine/calls/http-retry.ts";
import type { MemberEntry, Members, ResetOptions } from "../../api/types.ts";
import { nextJoinStep } from "../../engine/membership/learner-promotion.ts";

/**
 * The timeout of one call. It exceeds the time that a member spends on a change: finding the leader, and giving a new
 * member the bootstrap record.
 */
const CALL_MS = 35_000;
/** A member that responds with one of these errors no longer serves requests, but other members may. */
const RETIRED: ReadonlySet<ErrorCode> = new Set(["SYNOD_ERR_LEFT", "SYNOD_ERR_FENCED"]);
/** How often to check whether a learner has caught up. */
const POLL_MS = 100;

export interface CatchUpOptions extends ChangeOptions {
  /** The id of the voter that the learner replaces. */
  readonly replaces?: string;
  /** How long to wait for the learner to catch up, in milliseconds. */
  readonly waitMs: number;
  /** Called after each poll with the number of slots that the learner still lacks. */
  readonly onBehind?: (slots: number) => void;
}

export interface AdminClientOptions {
  /** How to retry transient failures. Default: no retries. */
  readonly retry?: RetryOptions;
  /** The cluster's keys. Absent or null if it has none. */
  readonly keys?: KeyRing | null;
  /**
   * Called when the member at `url` has left the cluster or is fenced. Return true if `endpoint` will now choose
   * another one: the call is then sent there at once.
   */
  readonly onRetired?: (url: string) => boolean;
}

/**
 * Administers a cluster through any of its members: `endpoint` chooses one for each attempt. Retries transient
 * failures, which is safe because no change is made twice. Throws the coded errors of `MemberClient`.
 */
export class AdminClient {
  readonly #endpoint: () => string | Promise<string>;
  readonly #retry: RetryOptions;
  readonly #keys: KeyRing | null;
  readonly #onRetired: (url: string) => boolean;
  /** The highest configuration number seen in a response. */
  #latest = 0;

  constructor(
    endpoint: () => string | Promise<string>,
    { retry = { forMs: 0 }, keys = null, onRetired = () => false }: AdminClientOptions = {},
  ) {
    this.#endpoint = endpoint;
    this.#retry = retry;
    this.#keys = keys;
    this.#onRetired = onRetired;
  }

  members(): Promise<Members> {
    return this.#callForMembers((member) => member.members());
  }

  /**
   * Whether a member missing from this list is definitely not in the cluster. Only the current leader's list proves
   * that.
   */
  isConclusive({ configuration, pending }: Members): boolean {
    return pending !== null && configuration >= this.#latest;
  }

  /**
   * Resolves a name to the member's id. If a voter and a learner share the name, `role` decides. An unknown or
   * ambiguous name is returned unchanged: the cluster's response to the change then says what is wrong.
   *
   * Look the id up before a change that may be retried. Once the member has left, its name matches no member, or a new
   * one.
   */
  async idOf(member: string, role?: "voter" | "learner"): Promise<string> {
    if (isMemberId(member)) return member;
    const known = await this.members();
    if (!this.isConclusive(known)) throw new SynodError("SYNOD_ERR_NO_LEADER");
    const named = membersNamed(known.members, member, role);
    return named.length === 1 ? (named[0]?.id ?? member) : member;
  }

  /**
   * Adds the member at `address` as a learner. A member that was already added keeps its current role, and if its `id`
   * is given, its address is updated.
   */
  async add(address: string, options: ChangeOptions & { readonly id?: string | undefined } = {}): Promise<MemberEntry> {
    const { members, added } = await this.#callForMembers((member) => member.add(address, options));
    const newMember = members.find(({ id }) => id === added);
    if (newMember === undefined)
      throw new SynodError("SYNOD_ERR_NO_SUCH_MEMBER", `${address} was added, and has been removed since.`);
    return newMember;
  }

  promote(id: string, options: ChangeOptions & { readonly replaces?: string | undefined } = {}): Promise<Members> {
    return this.#callForMembers((member) => member.promote(id, options));
  }

  remove(id: string, options: ChangeOptions = {}): Promise<Members> {
    return this.#callForMembers((member) => member.remove(id, options));
  }

  transferLeadership(id: string): Promise<Members> {
    return this.#callForMembers((member) => member.transferLeadership(id));
  }

  /** Makes the member at the endpoint delete its data and exit, provided that its id is `id`. */
  reset(id: string, options?: ResetOptions): Promise<{ readonly name: string; readonly reset: string }> {
    return this.call((member) => member.reset(id, options));
  }

  /**
   * Promotes a learner as soon as it has caught up. Throws `SYNOD_ERR_LEARNER_LAGS` if it is still behind after
   * `waitMs`, and `SYNOD_ERR_NO_LEADER` if by then it is missing from the list of members, but no leader confirms that
   * it was removed.
   */
  async promoteWhenCaughtUp(
    { id, name, address }: MemberEntry,
    { waitMs, onBehind, ...options }: CatchUpOptions,
  ): Promise<Members> {
    const untilMs = performance.now() + waitMs;
    for (;;) {
      const known = await this.members();
      const learner = known.members.find((member) => member.id === id);
      // Pass only the named learner to `nextJoinStep`, so that the step it returns never affects another learner.
      const step = nextJoinStep({ id, name, address, bootstrapped: true }, learner === undefined ? [] : [learner]);
      if (step.type === "wasRemoved" && this.isConclusive(known))
        throw new SynodError("SYNOD_ERR_NO_SUCH_MEMBER", `${name} was removed before it could be promoted.`);
      if (typeof learner?.behind === "number") onBehind?.(learner.behind);
      // Promote even if the member already votes. That is harmless, and waits until the earlier promotion is complete.
      const promoted = step.type === "promote" || step.type === "done" ? await this.#tryPromote(id, options) : null;
      if (promoted !== null) return promoted;
      if (performance.now() >= untilMs) {
        if (learner === undefined) throw new SynodError("SYNOD_ERR_NO_LEADER");
        throw new SynodError(
          "SYNOD_ERR_LEARNER_LAGS",
          `${name} is still ${learner.behind ?? "?"} slots behind after ${waitMs} ms.`,
        );
      }
      await pause(POLL_MS);
    }
  }

  /** Promotes a learner. Returns null if the cluster refuses because the learner has fallen behind again. */
  async #tryPromote(id: string, options: ChangeOptions & { readonly replaces?: string }): Promise<Members | null> {
    try {
      return await this.promote(id, options);
    } catch (error) {
      if (error instanceof SynodError && error.code === "SYNOD_ERR_LEARNER_LAGS") return null;
      throw error;
    }
  }

  async #callForMembers<T extends Members>(call: (member: MemberClient) => Promise<T>): Promise<T> {
    const members = await this.call(call);
    this.#latest = Math.max(this.#latest, members.configuration);
    return members;
  }

  /** Makes any call that is safe to repeat. */
  call<T>(call: (member: MemberClient) => Promise<T>): Promise<T> {
    return retry(this.#retry, async () => {
      for (;;) {
        const url = await this.#endpoint();
        try {
          return await call(new MemberClient(url, { timeoutMs: CALL_MS, keys: this.#keys }));
        } catch (error) {
          if (!(error instanceof SynodError) || !RETIRED.has(error.code) || !this.#onRetired(url)) throw error;
        }
      }
    });
  }
}
