import { MAX_WATCHES } from "../../api/protocol.ts";
import type { KeyRange } from "../../store/key-range.ts";
import type { Scope } from "../scope.ts";
import { untilSuccess } from "../until-success.ts";
import type { Continuity } from "./live-changes.ts";

/**
 * Finds the revision that a mirror must reach to be current again. A watch that resumes proves nothing: its changes are
 * still to come, and its member may be behind. So this asks a quorum.
 */
export class CatchUp implements Continuity {
  readonly #scope: Scope<unknown>;
  readonly #range: KeyRange;
  #revision = 0;
  #asking: AbortController | null = null;

  constructor(scope: Scope<unknown>, range: KeyRange) {
    this.#scope = scope;
    this.#range = range;
  }

  /** Infinity while it is unknown. */
  get revision(): number {
    return this.#revision;
  }

  interrupted(): void {
    this.#revision = Infinity;
    this.#asking?.abort();
  }

  begun(): void {
    if (this.#revision !== Infinity) return;
    this.#asking = new AbortController();
    // An error that lasts, such as a lost right, also ends the watch. The mirror reports that.
    this.#ask(this.#asking.signal).catch(() => {});
  }

  async #ask(signal: AbortSignal): Promise<void> {
    const { raw, turns } = this.#scope;
    const query = { ...this.#range, type: "range", revision: 0, limit: 1, only: "count" } as const;
    // All mirrors resume at once. They take turns, so that they do not use up the client's calls.
    const { revision } = await untilSuccess({ clock: raw.calls.clock, signal }, () =>
      turns.take("mirrors that resume", MAX_WATCHES, signal, () => raw.read(query, { signal })),
    );
    if (!signal.aborted) this.#revision = revision;
  }
}
