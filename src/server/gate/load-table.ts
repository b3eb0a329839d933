import type { ClientLoad } from "../../api/types.ts";

/** Beyond this many clients the table is cleared, so that changing addresses cannot make it grow. */
const MAX_CLIENTS = 4_096;

type Counters = { -readonly [Name in keyof ClientLoad]: ClientLoad[Name] };

/** Counts the requests of each client on one member, for `synod usage`. */
export class LoadTable {
  readonly #clients = new Map<string, Counters>();

  /** The counters of a client, to add to. */
  of(client: string): Counters {
    let counters = this.#clients.get(client);
    if (counters !== undefined) return counters;
    if (this.#clients.size >= MAX_CLIENTS) this.#clients.clear();
    counters = { client, reads: 0, writes: 0, writtenBytes: 0, watches: 0 };
    this.#clients.set(client, counters);
    return counters;
  }

  all(): readonly ClientLoad[] {
    return [...this.#clients.values()];
  }
}
