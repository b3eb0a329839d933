import { assert } from "../../../base/codec/assert.ts";
import { isCorruption, isNoSpace } from "../../storage/errors.ts";
import type { Context } from "../context.ts";
import type { MemberHealth } from "../health/member-health.ts";
import type { MemberSnapshots } from "../snapshots/member-snapshots.ts";
import type { MemberStatus } from "../status.ts";

type Needs = Pick<Context, "parts" | "clock" | "core" | "applier" | "status">;

/** The first pause between repairs. It doubles each time, so that a bad disk is not rewritten constantly. */
const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 5 * 60_000;
/** Corruption that is found this long after the last repair resets the backoff. */
const FORGET_MS = 60 * 60_000;
/**
 * After this many failed repairs in a row, the member fences itself, unless its memory may hold the last copy of a
 * write.
 */
const MAX_FAILURES = 5;

/**
 * Rewrites a corrupt data directory from memory (rule 14, corrupt disk). The running member has forgotten nothing, so
 * it goes on voting. Corruption seldom comes alone, so each repair replaces every file.
 */
export class Repair {
  readonly #context: Needs;
  readonly #snapshots: MemberSnapshots;
  readonly #health: MemberHealth;
  readonly #status: Pick<MemberStatus, "enterFence">;
  #corruption: Error | null = null;
  /** Whether the current attempt has finished `Storage.beginRepair`. Rewriting the WAL and the snapshot comes next. */
  #begun = false;
  #running: Promise<void> | null = null;
  #failures = 0;
  #pauseMs = FIRST_PAUSE_MS;
  #notBeforeMs = -Infinity;

  constructor(
    context: Needs,
    snapshots: MemberSnapshots,
    health: MemberHealth,
    status: Pick<MemberStatus, "enterFence">,
  ) {
    this.#context = context;
    this.#snapshots = snapshots;
    this.#health = health;
    this.#status = status;
  }

  /** Whether there is corruption to repair. */
  get busy(): boolean {
    return this.#corruption !== null && this.#context.status.fence === null;
  }

  /**
   * Whether a file is known to be corrupt or missing. EIO is no proof, because a transient disk error also fails reads
   * of intact files.
   */
  get hasProof(): boolean {
    return this.#corruption !== null && (this.#corruption as NodeJS.ErrnoException).code !== "EIO";
  }

  /** Every reader of the data directory reports its errors here. */
  found(error: unknown): void {
    const { parts, clock, status } = this.#context;
    if (!status.votes) return;
    if (!isCorruption(error)) return parts.observer.warning("the data directory could not be read", error);
    if (this.#corruption !== null) return;
    this.#corruption = error;
    parts.observer.corrupt?.(error);
    // Save the number of the last synced WAL batch in the progress file. If the WAL's tail is lost and the process dies
    // before the repair, the next start can then detect the loss.
    void parts.storage.progress.save();
    if (clock.nowMs() > this.#notBeforeMs + FORGET_MS) this.#pauseMs = FIRST_PAUSE_MS;
  }

  tick(): void {
    if (this.busy && this.#running === null && this.#context.clock.nowMs() >= this.#notBeforeMs) this.#start();
  }

  /** Gives a pending repair a last attempt at shutdown, because the intact copy in memory is about to be lost. */
  async stop(): Promise<void> {
    await this.#running;
    if (this.busy) this.#start();
    await this.#running;
  }

  #start(): void {
    // Do not repair on a full disk, because that would use up the reserved WAL segment (rule 15, full disk).
    if (this.#context.parts.storage.stats().full) return;
    // Do not repair while the state has diverged, because the repair's snapshot would make the wrong state permanent.
    if (this.#context.status.isDiverged) return;
    assert(this.#running === null, "one repair runs at a time");
    this.#running = this.#attempt()
      .catch((error: unknown) => this.#failed(error))
      .finally(() => (this.#running = null));
  }

  async #attempt(): Promise<void> {
    const { applier, core, parts } = this.#context;
    if (!this.#begun) {
      await parts.storage.beginRepair();
      // After repeated failures, write the snapshot first, so that endless attempts cannot fill the disk: each rewrite
      // of the WAL takes a segment, which only a snapshot frees.
      if (this.#failures >= MAX_FAILURES && applier.canSnapshot) await this.#snapshots.rewrite();
    }
    this.#begun = true;
    // The repair needs a snapshot and the entries above it from the same moment. If that is not possible now, the next
    // tick tries again. A forked log is no reason to skip the repair, because it may hold the last copy of a write.
    if (!this.busy || !applier.canSnapshot || parts.storage.stats().full) return;
    const records = core.recordsAbove(applier.slot);
    if (records === null) return;
    const writes = [parts.storage.rewriteWal(applier.slot, records), this.#snapshots.rewrite()];
    await Promise.allSettled(writes);
    await Promise.all(writes);
    this.#corruption = null;
    this.#failures = 0;
    this.#pause();
    parts.observer.repaired?.();
  }

  #failed(error: unknown): void {
    this.#context.parts.observer.warning("the data directory could not be repaired", error);
    this.#pause();
    if (!isNoSpace(error)) this.#failures += 1;
    if (this.#failures >= MAX_FAILURES && this.#health.isDispensable) this.#giveUp();
  }

  #pause(): void {
    this.#begun = false;
    this.#notBeforeMs = this.#context.clock.nowMs() + this.#pauseMs;
    this.#pauseMs = Math.min(2 * this.#pauseMs, LONGEST_PAUSE_MS);
  }

  /**
   * Fences the member. Without proof of corruption, a restart clears the fence: the disk may work again by then, and a
   * start checks every file.
   */
  #giveUp(): void {
    const reason = `${this.#corruption?.message}; ${this.#failures} repairs failed`;
    this.#status.enterFence({ kind: this.hasProof ? "corrupt" : "disk", reason }, !this.hasProof);
  }
}
