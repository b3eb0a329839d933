import type { LockGuard } from "../../api/conditional-write.ts";
import type { RawRequest } from "../../api/transaction-request.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { LIMITS } from "../../base/limits.ts";
import { quoteBytes } from "../../base/text/printable.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { compareKeys } from "../../store/key-range.ts";
import { IMPLICIT_IDS } from "../../store/leases/lease-table.ts";
import type { Edit, Plan } from "./plan.ts";

/**
 * The order of the writes if they need several transactions. Those that free space come first, so if the result fits
 * into the storage quota, every step does. A full cluster still accepts deletes.
 */
const PASSES = ["delete", "shrink", "grow"] as const;

/** The most bytes of edits in one transaction. It leaves room in the message for lock guards and the session. */
const MAX_BYTES = LIMITS.messageBytes.value - 64 * 1024;
/** A key with a TTL is written in a nested transaction, which counts as this many steps toward `branchSteps`. */
const TTL_STEPS = 2;

/**
 * Groups edits into the largest batches that fit into one transaction each. `guards` is the number of lock guards that
 * each transaction must have room for.
 */
export async function* inBatches<T extends Partial<Edit> & Pick<Edit, "key">>(
  edits: AsyncIterable<T>,
  guards = 0,
): AsyncGenerator<T[], void> {
  let [batch, bytes, nested] = [[] as T[], 0, 0];
  for await (const edit of edits) {
    // Count the key five times, because an edit's conditions and its write can repeat the key that often.
    const size = 5 * (edit.key.length + 16) + (edit.after?.length ?? 0);
    const own = comesAndGoes(edit) ? TTL_STEPS : 0;
    const fits = batch.length + guards + Math.max(nested, own) < LIMITS.branchSteps.value && bytes + size <= MAX_BYTES;
    if (!fits && batch.length > 0) {
      yield batch;
      [batch, bytes, nested] = [[], 0, 0];
    }
    batch.push(edit);
    [bytes, nested] = [bytes + size, Math.max(nested, own)];
  }
  if (batch.length > 0) yield batch;
}

export async function fitsOneTransaction(plan: Plan, guards: readonly LockGuard[]): Promise<boolean> {
  return ((await inBatches(plan.edits(), guards.length).next()).value?.length ?? 0) === plan.size;
}

/** Writes the edits of a plan, each only if its key has not changed since the comparison. */
export class PlanWriter {
  /** The number of keys that are known to be written, and the revision of the last write. */
  written = 0;
  revision = 0;
  readonly #client: RawClient;
  readonly #plan: Plan;
  readonly #guards: readonly LockGuard[];
  /** The last key that may have been written. */
  #reached: { readonly pass: number; readonly key: Uint8Array } = { pass: -1, key: new Uint8Array() };

  constructor(client: RawClient, plan: Plan, guards: readonly LockGuard[]) {
    this.#client = client;
    this.#plan = plan;
    this.#guards = guards;
  }

  /** Throws `SYNOD_ERR_PRECONDITION` at a key that has changed. */
  async run(atOnce: boolean, signal: AbortSignal, report: () => void): Promise<void> {
    // A single transaction counts as a pass after all others, so that `reached` has all of its edits.
    for (const pass of atOnce ? [PASSES.length] : PASSES.keys()) {
      const edits = this.#editsWith((edit) => atOnce || passOf(edit) === pass);
      for await (const batch of inBatches(edits, this.#guards.length)) {
        signal.throwIfAborted();
        const before = this.#reached;
        this.#reached = { pass, key: (batch.at(-1) as Edit).key };
        await this.#write(batch).catch((error: unknown) => {
          if (error instanceof SynodError && !error.kind.outcomeUnknown) this.#reached = before;
          throw error;
        });
        report();
      }
    }
  }

  /** The edits that a stopped `run` may have written. The plan must be sorted by key. */
  reached(): AsyncGenerator<Edit, void> {
    const { pass, key } = this.#reached;
    return this.#editsWith((edit) => (passOf(edit) === pass ? compareKeys(edit.key, key) <= 0 : passOf(edit) < pass));
  }

  async *#editsWith(test: (edit: Edit) => boolean): AsyncGenerator<Edit, void> {
    for await (const edit of this.#plan.edits()) if (test(edit)) yield edit;
  }

  async #write(batch: readonly Edit[], isSecondTry = false): Promise<void> {
    const pinned = batch.filter((edit) => !comesAndGoes(edit));
    const request = {
      if: pinned.map(({ key, modRevision }) => ({ key, modRevision })),
      then: batch.map((edit) => stepOf(edit, isSecondTry ? edit.before === undefined : edit.before !== undefined)),
    };
    const { succeeded, revision, results } = await this.#client.transaction(request, { guards: this.#guards });
    if (!succeeded) throw await conflictIn(this.#client, pinned);
    const refused = batch.filter((_, index) => results[index]?.type === "transaction" && !results[index].succeeded);
    this.written += batch.length - refused.length;
    this.revision = revision;
    // Retry the edits of keys with a TTL once, because such a key may have expired or appeared since the comparison. An
    // edit that is refused again is skipped: its key has become permanent, or has got a granted lease.
    if (refused.length > 0 && !isSecondTry) await this.#write(refused, true);
  }
}

/**
 * Whether the key has a TTL or, if it is absent, will get one. Such a key may be rewritten all the time, so its edit
 * does not require an unchanged revision.
 */
function comesAndGoes({ before, leftMs, ttlMs }: Partial<Edit>): boolean {
  return (before === undefined ? ttlMs : leftMs) !== undefined;
}

function stepOf(edit: Edit, exists: boolean): NonNullable<RawRequest["then"]>[number] {
  const { key, after, ttlMs } = edit;
  const step = after === undefined ? { delete: key } : { put: key, value: after, ...(ttlMs && { ttlMs }) };
  if (!comesAndGoes(edit)) return step;
  // Accept any implicit lease, because each put with a TTL makes a new one.
  const hasTtl = [{ greater: IMPLICIT_IDS.greater }, { less: IMPLICIT_IDS.less }].map((lease) => ({ key, lease }));
  return { transaction: { if: exists ? hasTtl : [{ key, exists }], then: [step] } };
}

function passOf({ before, after }: Edit): number {
  return PASSES.indexOf(after === undefined ? "delete" : after.length < (before?.length ?? 0) ? "shrink" : "grow");
}

async function conflictIn(client: RawClient, batch: readonly Edit[]): Promise<SynodError> {
  for (const { key, modRevision } of batch) {
    const found = await client.get(key);
    if ((found?.modRevision ?? 0) === modRevision) continue;
    const verb = found === null ? "deleted" : modRevision === 0 ? "created" : "changed";
    return new SynodError("SYNOD_ERR_PRECONDITION", `Somebody ${verb} ${quoteBytes(key)} after the comparison.`);
  }
  return new SynodError("SYNOD_ERR_PRECONDITION", "Somebody created and deleted a key after the comparison.");
}
