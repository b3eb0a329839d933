import type { KeyStore } from "../mvcc/key-store.ts";
import { transactionIn } from "../transactions/weight.ts";
import { lockNameOf, queueRange } from "./lock-keys.ts";
import { limitOf } from "./recipe-names.ts";

/** A join has a key, its value and a few ranges. Larger commands are not worth decoding. */
const MAX_JOIN_BYTES = 2_048;

/**
 * Whether a command joins a lock's queue in which somebody waits already. A busy contender sends one right after its
 * release. In a slot of its own, it would make the next holder's release wait for a second sync.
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
