import type { FileHandle } from "node:fs/promises";
import type { LockGuard } from "../../api/conditional-write.ts";
import type { Pair } from "../../backup/export/format.ts";
import { checkExport, copyOf, inBatches, openExport, pairsIn } from "../../backup/export/import-batches.ts";
import { pairsOf } from "../../backup/export/key-lines.ts";
import { orAdvise, reading } from "../../backup/files/local-files.ts";
import { Preview } from "../../backup/revert/preview.ts";
import { badRequest } from "../../base/input/checks.ts";
import { count } from "../../base/text/printable.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { IMPLICIT_IDS } from "../../store/leases/lease-table.ts";
import { NO_LEASE } from "../../store/records.ts";
import type { TransactionResult } from "../../store/transactions/transaction.ts";
import { connectRaw } from "../connect.ts";
import { reportPartialFailure } from "../exit-codes.ts";
import { narrator, withProgress } from "../progress.ts";
import { confirm } from "../question.ts";
import { clusterOf, type GuardFlags, OUTSIDE_THE_POD, ttlsIn, writeOptionsOf } from "./calls.ts";
import { standardInput } from "./input.ts";

interface ImportFlags extends GuardFlags {
  readonly limit: number;
  readonly yes?: true;
}

/**
 * `synod kv import`. Streams the file three times (validate, preview, write), so that an invalid export changes nothing
 * and a large one needs little memory.
 */
export async function importKeys(path: string, flags: ImportFlags): Promise<void> {
  const { guards } = writeOptionsOf(flags);
  await using client = connectRaw(flags.endpoint);
  await using file = await reading(path, () =>
    path === "-" ? copyOf(standardInput("the export"), withProgress) : openExport(path, withProgress),
  ).catch(orAdvise(OUTSIDE_THE_POD));
  const total = await reading(path, () => checkExport(file, withProgress));
  if (total === 0) throw badRequest("The export has no keys, so there is nothing to import.");
  const preview = await findOverwrites(client, file, flags.limit);
  if (preview.writes > 0) {
    narrator.say(`This imports ${count(total, "key")} into cluster ${await clusterOf(client)}.`);
    for (const line of preview.lines()) narrator.say(line);
    await confirm(`Overwrite ${count(preview.writes, "key")}?`, flags);
  }
  let [done, written] = [0, 0];
  try {
    await withProgress("importing", async (report) => {
      for await (const batch of inBatches(pairsIn(file))) {
        written += await writeBatch(client, batch, guards);
        report(`${(done += batch.length)} of ${total} keys`);
      }
    });
    const note =
      written === total
        ? ""
        : ` Skipped ${count(total - written, "key")} with a lease in the file, or a granted one in the cluster.`;
    narrator.say(`Imported ${count(written, "key")}.${note}`);
  } catch (error) {
    const state = `The import stopped after at least ${done} of ${count(total, "key")}. Run it again to write all of them.`;
    process.exitCode = reportPartialFailure(error, state);
  }
}

/** Finds the keys that would lose their value, or gain, lose or shorten a TTL. */
function findOverwrites(client: RawClient, file: FileHandle, limit: number): Promise<Preview> {
  return withProgress("comparing", async (report) => {
    const preview = new Preview(limit);
    for await (const batch of inBatches(pairsIn(file))) {
      for (const { key, value, ttlMs = Infinity, now } of await writableIn(client, batch)) {
        const leftMs = now?.ttlMs ?? Infinity;
        const changesTtl = ttlMs < leftMs || (ttlMs === Infinity && leftMs < Infinity);
        if (now && (changesTtl || Buffer.compare(now.value, value) !== 0)) preview.add("change", key, now.value, value);
      }
      report(`${(preview.compared += batch.length)} keys`);
    }
    return preview;
  });
}

/** A line of the export, with the line that its key would have had when it was last read. */
type Compared = Pair & { readonly now?: Pair | undefined };

/** Reads the keys, and leaves out those of running processes, in the file or in the cluster. */
async function writableIn(client: RawClient, batch: readonly Pair[]): Promise<Compared[]> {
  const pairs = batch.filter(({ leased }) => !leased);
  const records = await Promise.all(pairs.map(async ({ key }) => ({ key, record: await client.get(key) })));
  const existing = records.flatMap(({ key, record }) => (record === null ? [] : { ...record, key }));
  const present = new Map((await pairsOf(existing, ttlsIn(client, "import"))).map((pair) => [pair.key, pair]));
  return pairs.map((pair) => ({ ...pair, now: present.get(pair.key) })).filter(({ now }) => !now?.leased);
}

/** Writes each key only while it has no lease, or else the TTL that was read. Resolves with the number of writes. */
async function writeBatch(client: RawClient, batch: readonly Pair[], guards: readonly LockGuard[]): Promise<number> {
  const { greater, less } = IMPLICIT_IDS;
  let written = 0;
  for (let pairs: readonly Compared[] = batch.filter(({ leased }) => !leased); pairs.length > 0;) {
    const then = pairs.map(({ key, value, ttlMs, now }) => {
      // Accept any implicit lease, because each put with a TTL makes a new one.
      const leases = now?.ttlMs ? [{ greater }, { less }] : [NO_LEASE];
      const put = { put: key, value, ...(ttlMs && { ttlMs }) };
      return { transaction: { if: leases.map((lease) => ({ key, lease })), then: [put] } };
    });
    const { results } = await client.transaction({ then }, { guards });
    const refused = pairs.filter((_, index) => !(results[index] as TransactionResult).succeeded);
    written += pairs.length - refused.length;
    pairs = await writableIn(client, refused);
  }
  return written;
}
