import type { ClientConnection } from "../../src/client/connection.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { encodeCommand } from "../../src/state/commands.ts";
import { NO_LEASE } from "../../src/state/records.ts";
import type { Operation } from "../../src/state/transactions/transaction.ts";
import { LARGE_STORE_KEY_BYTES, LARGE_STORE_PREFIX, LARGE_STORE_VALUE_BYTES } from "../workloads.ts";

const KEYS_PER_TRANSACTION = 100;
const WRITERS = 16;
const DIGITS = LARGE_STORE_KEY_BYTES - LARGE_STORE_PREFIX.length;

/** Puts `keys` keys with random values, many in each transaction. */
export async function fill(connections: readonly ClientConnection[], keys: number): Promise<void> {
  let next = 0;
  const write = async (connection: ClientConnection): Promise<void> => {
    while (next < keys) {
      const first = next;
      next += KEYS_PER_TRANSACTION;
      await putKeys(connection, first, Math.min(next, keys));
    }
  };
  const writers = Array.from({ length: WRITERS }, (_, index) =>
    write(connections[index % connections.length] as ClientConnection),
  );
  await Promise.all(writers);
}

function putKeys(connection: ClientConnection, first: number, end: number): Promise<void> {
  const success: Operation[] = [];
  for (let index = first; index < end; index++) {
    const key = new TextEncoder().encode(LARGE_STORE_PREFIX + String(index).padStart(DIGITS, "0"));
    const value = crypto.getRandomValues(new Uint8Array(LARGE_STORE_VALUE_BYTES));
    success.push({ type: "put", key, value, lease: NO_LEASE, returnPrevious: false });
  }
  const transaction = { compares: [], success, failure: [] };
  return new Promise((resolve, reject) => {
    connection.write(encodeCommand({ type: "transaction", transaction, retry: { kind: "none" } }), (outcome) => {
      if (outcome instanceof SynodError) reject(outcome);
      else resolve();
    });
  });
}
