import type { KeyStore } from "../mvcc/key-store.ts";
import { transactionIn } from "../transactions/weight.ts";
import { lockNameOf, queueRange } from "./lock-keys.ts";
import { limitOf } from "./recipe-names.ts";

/**
 * The largest command that `joinsBehindWaiter` decodes. A transaction that joins a lock's queue is small: it has a key,
 * its value and a few ranges.
 */
const MAX_JOIN_BYTES = 2_048;

/**
 * Whether a command joins a lock's queue in which somebody is already waiting. A busy contender sends such a join right
 * after releasing the lock. If the join got a slot of its own, the next holder's release would wait for a second sync.
 */
export function joinsBehindWaiter(store: KeyStore, command: Uint8Array): boolean {
  const {
    compares = [],
    success = [],
    failure = [],
  } = (command.length <= MAX_JOIN_BYTES && transactionIn(command)) || {};
  const [put, other] = [...success, ...failure].filter((step) => step.type !== "range");
  if (compares.length === 0 || other !== undefined || put?.type !== "put" || put.lease === null) return false;
  const name = lockNameOf(put.key, put.lease);
  if (name === null || store.get(put.key) !== null) return false;
  return store.count({ ...queueRange(name), leasedOnly: true }) > limitOf(name);
}
