import { setTimeout } from "node:timers/promises";
import { SynodError } from "../base/errors/synod-error.ts";
import type { SynodClient } from "../client/client.ts";
import { type Change, type Evidence, LOCK } from "./checks.ts";
import type { Load } from "./load.ts";
import { overClient } from "./operations.ts";

/** The last key that a run writes. A watch that has seen it has seen everything. */
const END_KEY = "end";
/** The TTL of the lease on a chaos run's keys. It outlasts the longest run, and cleans up if this process is killed. */
export const KEYS_TTL_MS = 3 * 3_600_000;
/** The timeout of each step of the final audit. It is long enough for pods that were down at Ctrl-C to come back. */
const FINISH_MS = 60_000;
const LATE = new SynodError("SYNOD_ERR_TIMEOUT", "A watch did not reach the last write in time.");

/** Watches the keys of a load during the faults, and reads afterwards what the cluster has kept of them. */
export class Audit {
  readonly #load: Load;
  readonly #client: SynodClient;
  readonly #prefix: string;
  readonly #watched: Change[] = [];
  #lease: string | null = null;
  #firstRevision = 0;
  #watching: Promise<SynodError | null> = Promise.resolve(null);

  /** The audit owns `client`, and closes it in `close`. */
  constructor(load: Load, client: SynodClient, prefix: string) {
    this.#load = load;
    this.#client = client;
    this.#prefix = prefix;
  }

  /**
   * Call it before the load's first write. Resolves with a lease for the load's keys. Throws a `SynodError` if the
   * client may not write, watch or lock under the prefix.
   */
  async start(): Promise<string> {
    const lease = (this.#lease = (await this.#client.grantLease({ ttlMs: KEYS_TTL_MS })).id);
    this.#firstRevision = (await this.#client.put(`${this.#prefix}start`, "", { lease })).revision;
    // Fail before any fault is injected if the client may not watch or lock, because the checks need both.
    const watch = this.#client.watch(this.#prefix);
    await watch.begun.finally(() => watch.close());
    await this.#client.withLock(this.#prefix + LOCK, () => {}, { waitMs: 0 });
    this.#watching = this.#follow(this.#firstRevision, this.#watched);
    return lease;
  }

  /**
   * Appends all changes from revision `from` until `END_KEY` to `changes`. Resolves with the watch's error, or null.
   */
  async #follow(from: number, changes: Change[]): Promise<SynodError | null> {
    try {
      for await (const change of this.#client.watch(this.#prefix, { from, previous: false, ownKeys: true })) {
        const key = change.key.slice(this.#prefix.length);
        if (key === END_KEY) break;
        changes.push({ key, revision: change.revision, value: change.value });
      }
      return null;
    } catch (error) {
      return error as SynodError;
    }
  }

  /** Stops the load, and reads what the cluster has kept. */
  async finish(): Promise<Evidence> {
    await this.#load.stop();
    const history = await this.#readHistory().catch((error: unknown) => {
      if (!(error instanceof SynodError)) throw error;
      return `The history could not be read: ${error.message}`;
    });
    return { operations: this.#load.operations, watched: this.#watched, history };
  }

  async #readHistory(): Promise<readonly Change[]> {
    // Write `END_KEY` with a new lease, because a cluster that has lost data may have lost the load's lease too.
    const { id: lease } = await this.#client.grantLease({ ttlMs: FINISH_MS }, { timeoutMs: FINISH_MS });
    const { revision: end } = await this.#client.put(this.#prefix + END_KEY, "", { lease });
    await this.#client.revokeLease(lease);
    await this.#load.readKeys([overClient(this.#client.namespace(this.#prefix), {})]);
    // Wait until the watch opened by `start` sees `END_KEY`. It never will if the cluster's revision went back.
    const wentBack = end <= (this.#watched.at(-1)?.revision ?? 0);
    const broken = wentBack ? null : await inTime(this.#watching);
    // Throw if the watch failed, but not if it timed out. A stuck watch counts as a violation if the new watch below
    // does reach `END_KEY`.
    if (broken !== null && broken !== LATE) throw broken;
    for (let from = Math.min(this.#firstRevision, end); ;) {
      // Revisions before `from` are compacted, so take their changes from the watch that ran during the faults.
      const history = this.#watched.filter(({ revision }) => revision < from);
      const error = await inTime(this.#follow(from, history));
      if (error === null) return history;
      const oldest = Number(error.details?.["compactRevision"]);
      if (broken === LATE || !(oldest >= from && oldest < end)) throw error;
      from = oldest + 1;
    }
  }

  /** Stops the load, deletes the keys and closes the client. Resolves with false if the keys are left to expire. */
  async close(): Promise<boolean> {
    await this.#load.stop().catch(() => {});
    await using client = this.#client;
    if (this.#lease === null) return true;
    return await client.revokeLease(this.#lease).then(
      () => true,
      (error: SynodError) => error.code === "SYNOD_ERR_NO_SUCH_LEASE",
    );
  }
}

function inTime(watching: Promise<SynodError | null>): Promise<SynodError | null> {
  return Promise.race([watching, setTimeout(FINISH_MS, LATE, { ref: false })]);
}
