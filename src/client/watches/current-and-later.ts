import { pause } from "../../base/time/clock.ts";
import type { Scope } from "../scope.ts";
import { mayPass, startsOver } from "../until-success.ts";
import { entriesOf } from "../values/entry.ts";
import { pagesOf } from "../values/pages.ts";
import { type Change, changeOf } from "./change.ts";
import { LiveChanges, type LiveRequest, type Part } from "./live-changes.ts";

/** The pause before all keys are read again. */
const AGAIN_MS = 100;
/** The same after an error that only a person can fix, such as a missing access rule. */
const REFUSED_MS = 1_000;

type Parts<V> = AsyncGenerator<readonly Part<Change<V>>[], void>;

/**
 * Yields the keys that exist, and then their changes. If it misses changes, it reads all keys again, and yields a
 * delete for each that has gone. For that it remembers the names of the keys. Finishes when the signal is aborted.
 */
export async function* currentAndLater<V>(scope: Scope<V>, request: LiveRequest, signal: AbortSignal): Parts<V> {
  const { clock, events } = scope.raw.calls;
  const known = new Set<string>();
  while (!signal.aborted) {
    try {
      for await (const parts of readAndFollow(scope, request, new Set(known), signal)) {
        for (const { type, key } of parts.flatMap(({ changes }) => changes))
          known[type === "delete" ? "delete" : "add"](key);
        yield parts;
      }
    } catch (error) {
      if (signal.aborted) return;
      if (!mayPass(error) && request.continuity?.outlasts?.(error) !== true) throw error;
      if (mayPass(error) && !startsOver(error)) events.warn(error);
      await pause(clock, mayPass(error) ? AGAIN_MS : REFUSED_MS, signal);
    }
  }
}

/** Yields the existing keys, and then their changes. Pages need no buffer, because each is read when the loop asks. */
async function* readAndFollow<V>(
  scope: Scope<V>,
  request: LiveRequest,
  gone: Set<string>,
  signal: AbortSignal,
): Parts<V> {
  const { raw } = scope;
  const range = {
    start: request.start,
    end: request.end,
    revision: 0,
    ...(request.dataOnly && { dataOnly: request.dataOnly }),
  };
  const { clusterLeft } = raw;
  let revision = 0;
  for await (const page of pagesOf(raw, range, (query) => raw.read(query, { signal }))) {
    ({ revision } = page);
    const changes = entriesOf(scope, page.items).map((entry): Change<V> => {
      gone.delete(entry.key);
      return { type: "put", ...entry, revision: entry.modRevision, previous: null };
    });
    if (!page.more)
      for (const key of gone) changes.push({ type: "delete", key, value: null, revision, previous: null });
    yield [{ revision, changes, isComplete: !page.more, isRead: true }];
    clusterLeft.throwIfAborted();
  }
  const from = { revision: revision + 1, skip: 0 };
  const live = new LiveChanges(raw.calls.watchHost, { ...request, from }, (change) => changeOf(scope, change), signal);
  yield* live.parts();
}
