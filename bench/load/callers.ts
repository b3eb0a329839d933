import { type SynodClient, SynodError } from "synod";
import { FLOOD, LARGE_STORE_PREFIX, type Operation, VALUE_BYTES } from "../workloads.ts";
import type { RecordedWrites } from "./recorded-writes.ts";
import { KeyDraw, keyName, randomText, numberedValue } from "./payload.ts";

/** Makes one call, and rejects if it fails. */
export type Caller = () => Promise<unknown>;

type CreateCaller = (client: SynodClient, index: number, recordedWrites: RecordedWrites) => Caller | Promise<Caller>;

const LEASE_MS = 100_000;
const PAGE_KEYS = 1_000;

const keys = new KeyDraw();

/** Prepares caller number `index` of a load. The preparation is not measured. */
export const CALLERS: Readonly<Record<Operation, CreateCaller>> = {
  put: (client, _, recordedWrites) => () => put(client, keys.next(), recordedWrites),

  flood(client) {
    const value = randomText(FLOOD.valueBytes);
    return () => client.put(keyName(keys.next()), value);
  },

  async read(client, index, recordedWrites) {
    if (index === 0) await put(client, 0, recordedWrites);
    const key = keyName(0);
    return async () => {
      if ((await client.get(key))?.value.length !== VALUE_BYTES) throw new Error("the key was not found");
    };
  },

  /** Changes a key of its own if it is as this caller left it. Otherwise reads it, to succeed the next time. */
  transaction(client, index) {
    const [key, value] = [`t${String(index).padStart(7, "0")}`, numberedValue(index)];
    let modRevision = 0;
    return async () => {
      const { revision, results } = await client.transaction({
        if: [{ key, modRevision }],
        then: [{ put: key, value }],
        else: [{ get: key }],
      });
      const [result] = results;
      modRevision = result?.type === "range" ? (result.items[0]?.modRevision ?? 0) : revision;
    };
  },

  async renew(client) {
    const { id } = await client.grantLease({ ttlMs: LEASE_MS });
    return () => client.renewLease(id);
  },

  page: (client) => async () => {
    const { items } = await client.range(LARGE_STORE_PREFIX, { limit: PAGE_KEYS });
    if (items.length !== PAGE_KEYS) throw new Error("the page is not full");
  },
};

async function put(client: SynodClient, key: number, recordedWrites: RecordedWrites): Promise<void> {
  const serial = recordedWrites.nextSerial();
  try {
    const { revision } = await client.put(keyName(key), numberedValue(serial));
    recordedWrites.acknowledged(key, serial, revision);
  } catch (error) {
    if (error instanceof SynodError && error.outcomeUnknown) recordedWrites.unknown();
    throw error;
  }
}
