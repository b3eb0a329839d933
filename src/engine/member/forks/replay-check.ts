import type { Cancel } from "../../../base/time/clock.ts";
import type { Context } from "../context.ts";

type Needs = Pick<Context, "parts" | "clock" | "applier" | "status" | "state">;

/**
 * How long after a command the state's hash is saved in the progress file. A save takes two syncs that no write waits
 * for, so this delay limits their number on a busy member.
 */
const SAVE_MS = 250;
/**
 * A state up to this size has all its data hashed for each save, because the running checksum covers a command's result
 * at once, but its changes to the data only later. Hashing takes a few milliseconds (rule 26, bounded work).
 */
const SMALL_STATE_BYTES = 1e6;

/**
 * Notices an application whose code has changed across a crash. Shortly after each command, it saves this member's own
 * state hash in the progress file. The next replay must lead to the same hash.
 */
export class ReplayCheck {
  readonly #context: Needs;
  #notedSlot = 0;
  #cancel: Cancel | null = null;
  #isDue = false;

  constructor(context: Needs) {
    this.#context = context;
  }

  /** The slot that the replay must reach before `passes` is known. */
  get slot(): number {
    return this.#context.parts.storage.progress.applied?.slot ?? 0;
  }

  get passes(): boolean {
    const { positions, probe } = this.#context.applier;
    const note = this.#context.parts.storage.progress.applied;
    if (note === undefined || note.slot <= positions.loadedSlot) return true;
    return (positions.at(note.slot) ?? note).checksum === note.checksum && probe?.hash === note.dataHash;
  }

  /** Call this after each slot, while nothing suggests that the state is wrong. */
  applied(): void {
    const { state, clock } = this.#context;
    if (this.#isDue) this.#save();
    else if (state.userCodeSlot > this.#notedSlot) this.#cancel ??= clock.schedule(SAVE_MS, () => this.#save());
  }

  /**
   * Deletes the saved hash, because it may come from faulty application code. After a rollback of the application, the
   * replay must be allowed to reach a different hash.
   */
  forget(): void {
    const { progress } = this.#context.parts.storage;
    this.stop();
    this.#notedSlot = 0;
    if (progress.applied === undefined) return;
    progress.applied = undefined;
    void progress.save();
  }

  stop(): void {
    this.#cancel?.();
    [this.#cancel, this.#isDue] = [null, false];
  }

  #save(): void {
    const { applier, state, status, parts } = this.#context;
    this.stop();
    // If an entry is only partly applied, save after its end, because until then the state matches no slot.
    this.#isDue = applier.midEntry;
    if (this.#isDue || status.has("loading") || status.has("fenced")) return;
    this.#notedSlot = applier.slot;
    const data = state.memory.heap - state.sessions.bytes <= SMALL_STATE_BYTES && { dataHash: state.hashData() };
    parts.storage.progress.applied = { slot: applier.slot, checksum: state.checksum, ...data };
    void parts.storage.progress.save();
  }
}
