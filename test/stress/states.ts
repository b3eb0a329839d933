import type { SynodClient } from "../../src/client/client.ts";
import type { Step } from "../../src/api/transaction-request.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { MAX_KEY_BYTES } from "../../src/store/limits.ts";

/** Requests touch only keys with this prefix. */
export const PREFIX = "stress/keys/";
/** The ids of the leases begin here. */
export const FIRST_LEASE = 0x5757_0000_0000;

/** The state of the cluster while it is attacked. Each key is written `versions` times. */
export const STATES = {
  "tiny keys": { keys: 40_000, valueBytes: 1, versions: 1, leases: 1 },
  "huge values": { keys: 48, valueBytes: 1_000 * 1024, versions: 1, leases: 1 },
  "long keys": { keys: 4_000, valueBytes: 1, versions: 1, leases: 2 },
  "long history": { keys: 8, valueBytes: 100, versions: 4_000, leases: 1 },
  "many leases": { keys: 10_000, valueBytes: 1, versions: 1, leases: 10_000 },
} as const;

export type StateName = keyof typeof STATES;

/** The revisions before and after a state was written. */
export interface Revisions {
  readonly first: number;
  readonly last: number;
}

const LEASE_TTL_MS = 10 * 60_000;
const AT_ONCE = 16;

export function keyAt(index: number): string {
  return PREFIX + index.toString(36).padStart(4, "0");
}

/** Replaces whatever earlier requests have left with this state. */
export async function fill(client: SynodClient, name: StateName): Promise<Revisions> {
  const { keys, valueBytes, versions, leases } = STATES[name];
  const first = await clear(client);
  await times(leases, 16 * AT_ONCE, (index) =>
    client
      .grantLease({ id: (FIRST_LEASE + index).toString(16), ttlMs: LEASE_TTL_MS })
      .catch(except("SYNOD_ERR_LEASE_EXISTS")),
  );
  const keyBytes = name === "long keys" ? MAX_KEY_BYTES : 0;
  const value = "v".repeat(valueBytes);
  // Half of the leased keys share the first lease.
  const lease = (index: number) =>
    leases === 1 ? {} : { lease: (FIRST_LEASE + (((index % 2) * index) % leases)).toString(16) };
  const put = (index: number): Step => ({ put: keyAt(index).padEnd(keyBytes, "k"), value, ...lease(index) });
  const perBatch = valueBytes > 1024 ? 1 : 128;
  const batches = Math.ceil(keys / perBatch);
  await times(batches * versions, AT_ONCE, (batch) => {
    const from = (batch % batches) * perBatch;
    const puts = Array.from({ length: Math.min(perBatch, keys - from) }, (_, index) => put(from + index));
    return client.transaction({ then: puts });
  });
  return { first, last: (await client.range(PREFIX, { limit: 1, only: "count" })).revision };
}

/** Deletes the keys and their history. Resolves with the oldest revision that is left. */
export async function clear(client: SynodClient): Promise<number> {
  const { revision } = await client.transaction({ then: [{ delete: { prefix: PREFIX } }] });
  await client.compact(revision).catch(except("SYNOD_ERR_COMPACTED"));
  return revision;
}

async function times(count: number, atOnce: number, work: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
}

function except(code: string): (error: unknown) => void {
  return (error) => {
    if (!(error instanceof SynodError) || error.code !== code) throw error;
  };
}

/** The revision that reads of the past ask for. */
export function middleOf({ first, last }: Revisions): number {
  return Math.ceil((first + last) / 2);
}
