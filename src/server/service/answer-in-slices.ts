import { answerBytes, ITEM_OBJECT_BYTES, listIn } from "../http/query-bounds.ts";
import type { SynodError } from "../../base/errors/synod-error.ts";
import type { Job } from "../../net/scheduler/job.ts";
import { scheduler } from "../../net/scheduler/scheduler.ts";
import type { Query, QueryResult } from "../../store/queries.ts";
import type { StoreState } from "../../store/store-state.ts";
import type { Steps } from "../../store/steps.ts";

/** Roughly what it takes to encode and send a response, in milliseconds. That often happens after the read's time slice. */
const MS_PER_ANSWER = 0.004;
const MS_PER_ITEM = 0.001;
const MS_PER_BYTE = 2e-6;
/**
 * A read yields to the scheduler once per this many bytes of its list, so that a few large values count as expensive,
 * as many small ones do.
 */
const BYTES_PER_STEP = 256 * 1024;
/** A response above this size marks its connection as heavy for the scheduler, even if it is a single value. */
const HEAVY_BYTES = 64 * 1024;

/**
 * Answers a query in time slices, so that a large read cannot block the event loop. `member.state` is fetched only when
 * the scheduler starts the read, which may be much later.
 */
export function answerInSlices(
  job: Job,
  member: { readonly state: StoreState; readonly logTimeMs: number },
  query: Query,
  done: (outcome: QueryResult | SynodError) => void,
): void {
  job.read(() => weighed(job, member.state.answerInSteps(query, member.logTimeMs)), done);
}

function* weighed(job: Job, steps: Steps<QueryResult>): Steps<QueryResult> {
  const result = yield* steps;
  if (result.type !== "locks" && !("more" in result)) return result;
  const bytes = answerBytes(result);
  const items = (result.type === "range" ? result.items : listIn(result)).length;
  // For a list of leases or of a lease's keys, count the memory of its objects too. Such a list is built in one step,
  // whereas a range query has already yielded to the scheduler while it scanned.
  const heldBytes = result.type === "range" ? bytes : bytes + items * ITEM_OBJECT_BYTES;
  if (items > 1 || (result.type === "locks" ? result.next : result.more))
    for (let left = heldBytes; left > BYTES_PER_STEP; left -= BYTES_PER_STEP) yield;
  if (bytes > HEAVY_BYTES) scheduler.markAsHeavy(job.taskQueue);
  scheduler.anticipate(MS_PER_ANSWER + items * MS_PER_ITEM + bytes * MS_PER_BYTE);
  return result;
}
