import { bound } from "../../../base/codec/bound.ts";
import type { Context } from "../context.ts";
import type { Repair } from "./repair.ts";

/** The scrubber ticks once a second, so this is its highest rate. */
const BYTES_PER_TICK = bound("scrubBytesPerTick", 4 * 1024 * 1024);
/** For each tick of a scrub, the scrubber then rests for this many. It also rests this long after a start. */
const REST_TICKS = bound("scrubRestTicks", 10);
/** Saving the progress costs two syncs. */
export const TICKS_PER_SAVE = bound("ticksPerProgressSave", 5);

/** Rereads the data folder again and again, so that damage is found while the memory can still repair it. */
export class Scrubber {
  readonly #context: Context;
  readonly #repair: Repair;
  #scrub: { readonly steps: AsyncIterator<number>; ticks: number } | null = null;
  #reading = false;
  #ticks = 0;
  #dueAtTick = REST_TICKS.value;

  constructor(context: Context, repair: Repair) {
    this.#context = context;
    this.#repair = repair;
  }

  tick(): void {
    if (this.#context.fence !== null) return;
    if (this.#ticks % TICKS_PER_SAVE.value === 0) void this.#context.parts.storage.progress.save();
    this.#ticks += 1;
    if (this.#reading || this.#repair.busy || this.#ticks < this.#dueAtTick) return;
    this.#reading = true;
    void this.#read().finally(() => (this.#reading = false));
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
    for (let bytes = 0; bytes < BYTES_PER_TICK.value && !this.#context.stopped;) {
      const step = await steps.next();
      if (step.done === true) return true;
      bytes += step.value;
    }
    return false;
  }
}
