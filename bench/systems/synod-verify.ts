import { isDeepStrictEqual } from "node:util";
import type { Entry, SynodClient } from "synod";
import { withClients } from "../load/clients.ts";
import type { RecordedWritesResult } from "../load/job.ts";
import { serialOf } from "../load/payload.ts";
import { waitFor } from "./wait.ts";

const CATCH_UP_MS = 10_000;

interface Contents {
  readonly revision: number;
  readonly items: readonly Entry[];
}

/** Checks with local reads that all members have the same data, and that no acknowledged write is lost. */
export async function verifySynod(urls: readonly string[], recordedWrites: RecordedWritesResult): Promise<string> {
  const members = await waitFor("catching up of all members", CATCH_UP_MS, async () => {
    const contents = await withClients({ urls }, urls.length, (clients) => Promise.all(clients.map(contentsOf)));
    return new Set(contents.map(({ revision }) => revision)).size === 1 ? contents : null;
  });
  const [first, ...others] = members as [Contents, ...Contents[]];
  for (const other of others) requireSame(first, other);
  checkRecordedWrites(first, recordedWrites);
  return `all ${urls.length} members have the same ${first.items.length} keys at revision ${first.revision}, after ${recordedWrites.acknowledged} acknowledged writes`;
}

async function contentsOf(client: SynodClient): Promise<Contents> {
  const { revision } = await client.range("", { consistency: "local", limit: 1 });
  const items: Entry[] = [];
  for await (const item of client.list("", { consistency: "local", revision, ownKeys: true })) items.push(item);
  return { revision, items };
}

function requireSame(one: Contents, other: Contents): void {
  if (one.items.length !== other.items.length)
    throw new Error(`two members have ${one.items.length} and ${other.items.length} keys`);
  const differing = one.items.find((item, index) => !isDeepStrictEqual(item, other.items[index]));
  if (differing !== undefined) throw new Error(`two members differ in key ${differing.key}`);
}

/**
 * Checks that each key has its last acknowledged write or a later one. A later one must be a write with an unknown
 * outcome.
 */
function checkRecordedWrites({ items }: Contents, { entries, unknown }: RecordedWritesResult): void {
  const held = new Map(items.map((item) => [item.key, item]));
  let later = 0;
  for (const { key, revision, serial } of entries) {
    const item = held.get(key);
    if (item === undefined || item.modRevision < revision)
      throw new Error(`the acknowledged write of ${key} at revision ${revision} is lost`);
    if (item.modRevision > revision) later += 1;
    else if (serialOf(item.value) !== serial)
      throw new Error(`${key} does not have the value that was acknowledged at revision ${revision}`);
  }
  if (later > unknown)
    throw new Error(`${later} keys have a later revision, but only ${unknown} writes had an unknown outcome`);
}
