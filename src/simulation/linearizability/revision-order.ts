import { elementAt } from "./element-at.ts";
import type { Contradiction } from "./key-history.ts";
import type { Operation } from "./operation.ts";

type Acknowledged = Operation & { readonly outcome: "ok" };

/**
 * Checks the store's revision across keys. No two writes may share a revision. A write that started after a response
 * arrived must have a higher revision than that response showed. Uses acknowledged operations only, so other outcomes
 * cannot cause a false alarm.
 */
export function revisionContradiction(operations: readonly Operation[]): Contradiction | undefined {
  const acknowledged = operations.filter(showsRevision);
  const writes = acknowledged.filter((operation) => operation.op !== "read");
  return sharedRevision(writes) ?? againstTime(acknowledged, writes, (newest, write) => newest >= write, FALLING);
}

/**
 * Finds a read with an older revision than a response that arrived before the read started. The search would find it as
 * well, but this explains it with one sentence and two operations.
 */
export function staleRead(operations: readonly Operation[]): Contradiction | undefined {
  const acknowledged = operations.filter(showsRevision);
  const reads = acknowledged.filter((operation) => operation.op === "read");
  return againstTime(acknowledged, reads, (newest, read) => newest > read, STALE);
}

const FALLING = "a write that started after an answer has no higher revision than that answer";
const STALE = "a read is older than an answer that arrived before it started";

function showsRevision(operation: Operation): operation is Acknowledged {
  return operation.outcome === "ok" && "revision" in operation.result;
}

const revisionOf = ({ result }: Acknowledged): number => ("revision" in result ? result.revision : 0);

function sharedRevision(writes: readonly Acknowledged[]): Contradiction | undefined {
  const seen = new Map<number, Operation>();
  for (const write of writes) {
    const other = seen.get(revisionOf(write));
    if (other !== undefined) return { reason: "two writes have the same revision", operations: [other, write] };
    seen.set(revisionOf(write), write);
  }
  return undefined;
}

/**
 * Sweeps through the history in time order, comparing each operation as it starts with the highest revision returned so
 * far.
 */
function againstTime(
  answered: readonly Acknowledged[],
  started: readonly Acknowledged[],
  contradicts: (newest: number, own: number) => boolean,
  reason: string,
): Contradiction | undefined {
  const byReturn = answered.toSorted((a, b) => a.returnNs - b.returnNs);
  const byInvoke = started.toSorted((a, b) => a.invokeNs - b.invokeNs);
  let newest: Acknowledged | undefined;
  let returned = 0;
  for (const operation of byInvoke) {
    for (; returned < byReturn.length; returned++) {
      const answer = elementAt(byReturn, returned);
      if (answer.returnNs >= operation.invokeNs) break;
      if (newest === undefined || revisionOf(answer) > revisionOf(newest)) newest = answer;
    }
    if (newest !== undefined && contradicts(revisionOf(newest), revisionOf(operation)))
      return { reason, operations: [newest, operation] };
  }
  return undefined;
}
