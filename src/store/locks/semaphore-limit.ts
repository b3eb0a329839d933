import { SynodError } from "../../base/errors/synod-error.ts";
import { keyFromText } from "../key.ts";
import { keysWithPrefix } from "../key-range.ts";
import type { Compare } from "../transactions/transaction.ts";
import { partName, partPrefix } from "./recipe-names.ts";

// All who use a name at one time must agree on how many may hold it. Each limit has a queue of its own, and a contender
// joins only while the other queues are empty. A plain lock has the limit 1.

export function queueName(name: string, limit: number): string {
  return limit === 1 ? name : partName(name, "limit", limit);
}

/** These conditions hold if no semaphore of this name has another limit. */
export function noOtherSemaphore(name: string, limit: number): Compare[] {
  const all = keysWithPrefix(keyFromText(partPrefix(name, "limit")));
  if (limit === 1) return [noKeyBetween(all.start, all.end)];
  const own = keysWithPrefix(keyFromText(`${queueName(name, limit)}/`));
  return [noKeyBetween(all.start, own.start), noKeyBetween(own.end, all.end)];
}

function noKeyBetween(start: Uint8Array, end: Uint8Array): Compare {
  return { start, end, target: "version", relation: "equal", operand: 0 };
}

export function otherLimit(name: string, limit: number): SynodError {
  const wanted = limit === 1 ? "a plain lock" : `a semaphore with the limit ${limit}`;
  return new SynodError(
    "SYNOD_ERR_OTHER_LIMIT",
    `This call takes ${JSON.stringify(name)} as ${wanted}, but others use it with another limit. ` +
      "Nothing was changed. Use their limit, which `synod locks` shows, or another name.",
  );
}
