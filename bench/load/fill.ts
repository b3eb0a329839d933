import type { Step, SynodClient } from "synod";
import { LARGE_STORE_KEY_BYTES, LARGE_STORE_PREFIX, LARGE_STORE_VALUE_BYTES } from "../workloads.ts";
import { inTurn } from "./clients.ts";
import { randomText } from "./payload.ts";

const KEYS_PER_TRANSACTION = 100;
const WRITERS = 16;
const DIGITS = LARGE_STORE_KEY_BYTES - LARGE_STORE_PREFIX.length;

/** Puts `keys` keys with random values, many in each transaction. */
export async function fill(clients: readonly SynodClient[], keys: number): Promise<void> {
  let next = 0;
  const write = async (client: SynodClient): Promise<void> => {
    while (next < keys) {
      const first = next;
      next = Math.min(first + KEYS_PER_TRANSACTION, keys);
      await client.transaction({ then: Array.from({ length: next - first }, (_, index) => putOf(first + index)) });
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, (_, index) => write(inTurn(clients, index))));
}

function putOf(index: number): Step<string> {
  return { put: LARGE_STORE_PREFIX + String(index).padStart(DIGITS, "0"), value: randomText(LARGE_STORE_VALUE_BYTES) };
}
