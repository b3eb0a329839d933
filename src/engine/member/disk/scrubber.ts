import { bound } from "../../../base/codec/bound.ts";
import type { Context } from "../context.ts";
import type { Repair } from "./repair.ts";

type Needs = Pick<Context, "parts" | "core" | "applier" | "peers" | "status">;

/** How many bytes the scrubber rereads per tick, that is, per second. */
const BYTES_PER_TICK = bound("scrubBytesPerTick", 4 * 1024 * 1024);
/** The pause between scrubs, as a multiple of the last scrub's duration. Also the ticks before the first scrub. */
const REST_TICKS = bound("scrubRestTicks", 10);
/**
 * The ticks (seconds) between saves of the progress file, which records how far each member's WAL reaches. Each save
 * costs two syncs.
 */
export const TICKS_PER_SAVE = bound("ticksPerProgressSave", 5);
/**
 * Replaces `TICKS_PER_SAVE` while the cluster is idle. Saving less often is enough then, because the only new WAL
 * records are disk probes, which hold no votes.
 */
export const TICKS_PER_IDLE_SAVE = 30;
/**
 * The cluster counts as idle only once the progress file was saved at least this many ticks after the last activity.
 * The peers need that long to report their final counts of WAL records.
 */
const REPORT_TICKS = 2;

/** Rereads the data directory again and again, so that corruption is found while the memory can still repair it. */
export class Scrubber {
  readonly #context: Needs;
  readonly #repair: Repair;
  #scrub: { readonly steps: AsyncIterator<number>; ticks: number } | null = null;
  #reading = false;
  #ticks = 0;
  /** A fingerprint that changes whenever members may have voted, and the tick at which it last changed. */
  #activity = "";
  #activeAtTick = 0;
  #savedAtTick = -Infinity;
  #dueAtTick = REST_TICKS.value;

  constructor(context: Needs, repair: Repair) {
    this.#context = context;
    this.#repair = repair;
  }

  tick(): void {
    if (this.#context.status.fence !== null) return;
    this.#saveProgress();
    this.#ticks += 1;
    if (this.#reading || this.#repair.busy || this.#ticks < this.#dueAtTick) return;
    this.#reading = true;
    void this.#read().finally(() => (this.#reading = false));
  }

  #saveProgress(): void {
    const { core, applier, peers, parts } = this.#context;
    const { ballot, lastSlot, inContact } = core.status();
    const activity = [ballot.round, lastSlot, applier.slot, ...peers.all()].join();
    // Note the time of the last activity, which decides how often to save. Having no leader counts as activity, because
    // this member then cannot tell whether the others are idle.
    if (activity !== this.#activity || !inContact) this.#activeAtTick = this.#ticks;
    this.#activity = activity;
    const isIdle = this.#savedAtTick >= this.#activeAtTick + REPORT_TICKS;
    if (this.#ticks - this.#savedAtTick < (isIdle ? TICKS_PER_IDLE_SAVE : TICKS_PER_SAVE.value)) return;
    this.#savedAtTick = this.#ticks;
    void parts.storage.progress.save();
  }

  async #read(): Promise<void> {
    const { storage, observer } = this.#context.parts;
    const scrub = (this.#scrub ??= { steps: storage.scrub(), ticks: 0 });
    scrub.ticks += 1;
    try {
      if (!(await this.#advance(scrub.steps))) return;
      observer.scrubbed?.();
    } catch (error) {
      this.#repair.found(error);
    }
    this.#scrub = null;
    this.#dueAtTick = this.#ticks + scrub.ticks * REST_TICKS.value;
  }

  /** Returns whether the scrub is complete. */
  async #advance(steps: AsyncIterator<number>): Promise<boolean> {
    for (let bytes = 0; bytes < BYTES_PER_TICK.value && !this.#context.status.has("stopping");) {
      const step = await steps.next();
      if (step.done === true) return true;
      bytes += step.value;
    }
    return false;
  }
}
