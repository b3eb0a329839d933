import { valueOf } from "../../api/bytes.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { backOffMs } from "../../base/time/back-off.ts";
import { pause } from "../../base/time/clock.ts";
import { getQuery } from "../../store/queries.ts";
import { NO_LEASE, type RangeItem } from "../../store/records.ts";
import { MAX_CALLS } from "../send-and-retry.ts";
import type { UpdateOptions } from "../options.ts";
import type { Scope } from "../scope.ts";
import { EitherSignal, orAborted } from "../../base/time/abort-signals.ts";
import { entryOf } from "./entry.ts";
import { keyText } from "./key-text.ts";

/** The pause after a failed compare-and-swap. It is short, so that a writer that keeps winning cannot starve others. */
const BACK_OFF = { firstMs: 2, mostMs: 250 };
/** The same while further updates of this client wait their turn. They use up their time during each pause. */
const QUEUED_BACK_OFF = { firstMs: 2, mostMs: 30 };
/** The share of its time that a call may spend on the pause of `UpdatePacer`. */
const PACED_SHARE = 0.25;

const RESULT = "The result of the function";

/** Reads, changes and writes a value until no other write comes in between. */
export async function update<V>(
  scope: Scope<V>,
  key: Uint8Array,
  change: (value: V | undefined) => V | Promise<V>,
  options: UpdateOptions,
): Promise<{ readonly value: V; readonly revision: number }> {
  const { raw, limiter, pacer, guards, format } = scope;
  const { ttlMs, sliding = false } = options;
  const { clock } = raw.calls;
  const [name, wholeKey] = [scope.namespace.name(key), keyText(key)];
  const queue = `updates of ${JSON.stringify(wholeKey)}`;
  const left = raw.calls.deadline(options);
  using late = new EitherSignal(options.signal);
  let conflicts = 0;
  const cancelTimeout = clock.schedule(left().timeoutMs, () => {
    const message = `The update ran out of time, after ${conflicts} conflicts with other writers. Nothing was changed. Updates of one key run one at a time, so spread a high rate over several keys.`;
    late.abort(new SynodError("SYNOD_ERR_TIMEOUT", message + raw.calls.explainDelay()));
  });
  const attempts = async (): Promise<{ value: V; revision: number }> => {
    for (const startMs = clock.nowMs(); ;) {
      const [record] = (await raw.read(getQuery(key), left())).items;
      const result = await orAborted(Promise.resolve(change(record && wholeValue(scope, record))), late.signal);
      const bytes = valueOf(format.encode(format.settle ? format.settle(result, RESULT, name) : result, RESULT));
      const value = format.decode(bytes, name);
      try {
        // Keep the key's lease without naming it, because it may belong to another principal.
        const lease = (record?.lease ?? NO_LEASE) === NO_LEASE ? NO_LEASE : null;
        const put = { type: "put", key, value: bytes, lease } as const;
        const unchanged = { ...left(), guards, prevRevision: record?.modRevision ?? 0 };
        const startsTtl = ttlMs !== undefined && (sliding || put.lease === NO_LEASE);
        const written = await raw.writeKey(startsTtl ? { ...put, lease: NO_LEASE, ttlMs } : put, unchanged);
        const revisions = { read: unchanged.prevRevision, written: written.revision };
        pacer.succeeded(wholeKey, conflicts, startMs, clock.nowMs(), revisions);
        return { value, ...written };
      } catch (error) {
        if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_PRECONDITION") throw error;
      }
      const backOff = limiter.hasWaiting(queue) ? QUEUED_BACK_OFF : BACK_OFF;
      await pause(clock, backOffMs(backOff, (conflicts += 1), clock.random()), late.signal);
      late.signal.throwIfAborted();
    }
  };
  using cleanUp = new DisposableStack();
  cleanUp.defer(cancelTimeout);
  // A signal does not tell how much time it leaves, so such a call has none to spare.
  const spareMs = options.signal === undefined ? PACED_SHARE * left().timeoutMs : 0;
  await pacer.pause(wholeKey, spareMs, clock, scope.coordination.lifeCycles.closing);
  // Updates of one key run one at a time, because n concurrent updates would conflict and need about n² attempts.
  return await limiter.take(queue, MAX_CALLS, late.signal, attempts);
}

function wholeValue<V>(scope: Scope<V>, item: RangeItem): V {
  const { key, value } = entryOf(scope, item.key, item);
  scope.format.checkWhole?.(item.value, value, key);
  return value;
}
