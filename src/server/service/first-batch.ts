import { SynodError } from "../../base/errors/synod-error.ts";
import { orAborted } from "../../base/time/abort-signals.ts";
import type { Service } from "../../api/service.ts";
import type { ChangeBatch, WatchRequest } from "../../store/watch-types.ts";

/** Resolves with a waiter's answer, or with the first changes of any other watch. Rejects with the signal's reason. */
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
    // A waiter needs no history. Its member has skipped some changes, and reads the lock's keys again.
    const hasSkipped = request.waiter && error instanceof SynodError && error.code === "SYNOD_ERR_COMPACTED";
    if (hasSkipped) return firstBatch(source, request, signal);
    throw error;
  }
}
