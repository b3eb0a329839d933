import { SynodError } from "../../base/errors/synod-error.ts";
import { orAborted } from "../../base/time/abort-signals.ts";
import type { Service } from "../../api/service.ts";
import type { ChangeBatch, WatchRequest } from "../../store/watch-types.ts";

/**
 * Runs a watch until its first batch with changes, and resolves with that batch. For a lock waiter's watch
 * (`request.waiter`), an empty batch counts too. Rejects with the signal's reason.
 */
export async function firstBatch(
  source: Pick<Service, "watch">,
  request: WatchRequest,
  signal: AbortSignal | undefined,
): Promise<ChangeBatch> {
  signal?.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<ChangeBatch>();
  const watch = source.watch(request, {
    take(batch) {
      if (request.waiter !== undefined || batch.changes.length > 0) resolve(batch);
      return true;
    },
    ended: reject,
  });
  try {
    return await orAborted(promise, signal).finally(() => watch.close());
  } catch (error) {
    // Restart a lock waiter's watch after a compaction. It needs no history, because the new watch reads the lock's
    // current keys.
    const hasSkipped = request.waiter && error instanceof SynodError && error.code === "SYNOD_ERR_COMPACTED";
    if (hasSkipped) return firstBatch(source, request, signal);
    throw error;
  }
}
