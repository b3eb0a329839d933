import { isDeepStrictEqual } from "node:util";
import type { Logger } from "pino";
import type { Fetch } from "../../engine/calls/http-call.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import { admit, awaitsAdmission } from "../members/admission.ts";
import { addressOf, type Listed, type MemberAttributes, withEntry } from "../members/attributes.ts";
import { waitReporter } from "../../server/process/wait-reporter.ts";
import type { StoreService } from "../../server/service/store-service.ts";

/**
 * How often the reconciler looks for work. No timeout depends on these intervals. The one for `synod etcd` is shorter,
 * because its start and its exit wait for a check.
 */
const CHECK_MS = 1_000;
const ETCD_CHECK_MS = 200;

export interface AttributesReconcilerParts {
  readonly service: StoreService;
  readonly attributes: MemberAttributes;
  readonly fetch: Fetch;
  readonly log: Logger;
  readonly signal: AbortSignal;
  readonly asEtcd: boolean;
  /** This member's peer URLs. They are published only at its first start. */
  readonly peerUrls: readonly string[];
  clientUrls(): readonly string[];
  /** Called once the cluster no longer needs this member (rule 18, leaver still helps). */
  onRemoved(): void;
}

/**
 * Keeps this member's URLs in the member attributes. On the leader, it also admits the processes at reserved addresses.
 * Under `synod etcd`, it tells when the member has started and when it may exit.
 */
export class AttributesReconciler {
  readonly #parts: AttributesReconcilerParts;
  readonly #published = Promise.withResolvers<void>();
  /** Resolves once the member is listed with its URLs, and votes or could be promoted. */
  readonly published = this.#published.promise;
  readonly #running = new Set<string>();
  readonly #reporters = new Map<string, (reason: string) => void>();
  #isPublished = false;

  constructor(parts: AttributesReconcilerParts) {
    this.#parts = parts;
  }

  /**
   * Whether this member is still joining, and so must refuse clients. A member that was added as a voter starts as a
   * learner, and counts as joining until it is promoted, because scripts assume that a member which serves also counts
   * toward the quorum.
   */
  get isJoining(): boolean {
    if (this.#isPublished) return false;
    const own = this.#own();
    return this.#parts.service.isJoining || (own !== undefined && own.autoPromote && !own.votes);
  }

  start(): void {
    const { service, signal, asEtcd } = this.#parts;
    const stopTimer = systemClock.every(asEtcd ? ETCD_CHECK_MS : CHECK_MS, () => this.#check());
    const unfollow = service.events(({ type }) => {
      if (type !== "leaderChanged") return;
      // Unsubscribe, so that only the first election triggers an immediate check. After a failover, such a check would
      // delay clients' writes.
      unfollow();
      setImmediate(() => this.#check());
    });
    for (const stop of [stopTimer, unfollow]) signal.addEventListener("abort", () => stop());
    this.#check();
  }

  #check(): void {
    const tasks = new Map(this.#dueTasks());
    for (const goal of this.#reporters.keys()) if (!tasks.has(goal)) this.#reporters.delete(goal);
    for (const [goal, task] of tasks) {
      if (this.#running.has(goal)) continue;
      this.#running.add(goal);
      void task()
        .catch((error: unknown) => this.#report(goal, error))
        .finally(() => this.#running.delete(goal));
    }
  }

  *#dueTasks(): Iterable<[goal: string, task: () => Promise<void>]> {
    const { service, attributes, signal, asEtcd } = this.#parts;
    if (signal.aborted || service.member === null) return;
    if (service.member.status.has("removed")) {
      if (asEtcd) yield ["exit", () => this.#confirmRemoval()];
      return;
    }
    const { leaderId } = service.leaderNews();
    if (leaderId === null || service.replaying) return;
    if (!this.#hasOwnUrls() || (asEtcd && !this.#isPublished)) yield ["publish its URLs", () => this.#publish()];
    if (leaderId !== service.identity().id) return;
    if (attributes.hasLeftovers) yield ["forget removed members", () => attributes.edit((entries) => entries)];
    for (const listed of attributes.list().filter(awaitsAdmission))
      yield [
        `admit the member ${listed.etcdId}`,
        () => admit({ ...this.#parts, membership: service.membership }, listed),
      ];
  }

  #own(): Listed | undefined {
    const { service, attributes } = this.#parts;
    return attributes.list().find(({ info }) => info?.id === service.identity().id);
  }

  #hasOwnUrls(): boolean {
    return isDeepStrictEqual(this.#own()?.clientUrls ?? [], this.#parts.clientUrls());
  }

  async #publish(): Promise<void> {
    const { attributes, peerUrls: initial } = this.#parts;
    await attributes.edit((entries) => {
      const own = this.#own();
      if (own === undefined) return entries;
      const peerUrls = initial.some((url) => addressOf(url) === own.info?.address) ? initial : own.peerUrls;
      const entry = entries.find(({ etcdId }) => etcdId === own.etcdId) ?? { ...own, peerUrls };
      return withEntry(entries, { ...entry, clientUrls: this.#parts.clientUrls() });
    });
    this.#isPublished ||= await this.#hasStarted();
    if (this.#isPublished) this.#published.resolve();
  }

  async #hasStarted(): Promise<boolean> {
    const own = this.#own();
    if (own === undefined) return false;
    // A member that was added as a voter has started once it votes. So has one that did not come from etcd's
    // `member add`, as after a restore, because whoever added it also promotes it. Other learners need only catch up.
    if (own.votes || own.autoPromote || own.memberId?.startsWith(own.etcdId) === true) return own.votes;
    const { members } = await this.#parts.service.membership.members();
    return members.some(({ id, caughtUp }) => id === own.memberId && caughtUp === true);
  }

  async #confirmRemoval(): Promise<void> {
    const { service, log } = this.#parts;
    await service.checkUnneeded();
    // Log etcd's exact message, because scripts look for it.
    log.warn("the member has been permanently removed from the cluster. Empty its directory before you add it again.");
    this.#parts.onRemoved();
  }

  #report(goal: string, error: unknown): void {
    const { log, signal } = this.#parts;
    if (signal.aborted) return;
    const report = this.#reporters.getOrInsertComputed(goal, () =>
      waitReporter(log, `This member cannot ${goal} yet.`),
    );
    report(error instanceof Error ? error.message : String(error));
  }
}
