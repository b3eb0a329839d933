import { createReadStream, statSync } from "node:fs";
import { isSameValue, Plan } from "../../kv/apply/plan.ts";
import { inBatches } from "../../kv/apply/plan-writer.ts";
import { Skipped } from "../../kv/apply/skipped.ts";
import { type Pair, readExport } from "../../kv/export/format.ts";
import { pairsOf } from "../../kv/export/key-lines.ts";
import { orAdvise, reading } from "../../backup/files/local-files.ts";
import { hasCode } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import { count, quoteBytes } from "../../base/text/printable.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { keyText } from "../../client/values/key-text.ts";
import { compareKeys, keyAfter } from "../../store/key-range.ts";
import { getQuery } from "../../store/queries.ts";
import type { RangeItem } from "../../store/records.ts";
import { connectRaw } from "../connect.ts";
import { narrator, withProgress } from "../progress.ts";
import { confirm } from "../question.ts";
import { clusterOf, OUTSIDE_THE_POD, ttlsIn, writeOptionsOf } from "./calls.ts";
import { standardInput } from "./input.ts";
import { announceSteps, limitOf, note, type PlanFlags, showPlan, writePlan } from "./show-and-write.ts";

/** `synod kv import`. It compares the whole file before it writes, so that an invalid export changes nothing. */
export async function importKeys(path: string, flags: PlanFlags): Promise<void> {
  const { guards } = writeOptionsOf(flags);
  await using client = connectRaw(flags.endpoint);
  await using plan = new Plan();
  const { clusterLeft } = client;
  const found = await reading(path, () => compare(client, pairsIn(path), plan)).catch(orAdvise(OUTSIDE_THE_POD));
  if (found.total === 0) throw badRequest("The export has no keys, so there is nothing to import.");
  if (found.withExtras > 0)
    narrator.warn(`The flags, namespace or partition of ${count(found.withExtras, "key")} from Consul are left out.`);
  // Show values only if there is a decision to make, because they may be secrets.
  if (found.overwritten > 0 || flags.dryRun) await showPlan(plan, limitOf(flags));
  process.stderr.write(String(found.skipped));
  await announceSteps(plan, guards);
  if (flags.dryRun) return;
  if (found.overwritten > 0) {
    note(`This imports ${count(plan.size, "key")} into cluster ${await clusterOf(client)}.`);
    await confirm(`Overwrite ${count(found.overwritten, "key")}?`, flags);
  }
  const done = await writePlan("import", client, plan, { guards, clusterLeft });
  if (done === null) return;
  const skipped = found.leased + plan.size - done.written;
  const notes = [
    `Imported ${count(done.written, "key")}.`,
    found.same > 0 && `Found ${found.same} with that value already.`,
    skipped > 0 && `Skipped ${count(skipped, "key")} with a lease in the file, or a granted one in the cluster.`,
  ];
  narrator.say(notes.filter(Boolean).join(" "));
}

/** A key and value to import. `after` repeats the value, because `inBatches` takes an item's size from that field. */
type Wanted = Pair & { readonly after: Uint8Array };

async function* pairsIn(path: string): AsyncGenerator<Wanted, void> {
  if (path !== "-" && statSync(path).isDirectory())
    throw badRequest(`${path} is a directory. Give a file, or use \`synod kv apply\`.`);
  const name = path === "-" ? "standard input" : path;
  const seen = new Set<string>();
  for await (const pair of readExport(path === "-" ? standardInput("the export") : createReadStream(path), name)) {
    if (seen.size === seen.add(keyText(pair.key)).size)
      throw badRequest(`The export in ${name} has the key ${quoteBytes(pair.key)} twice. Keep one of the two.`);
    yield { ...pair, after: pair.value };
  }
}

/** Numbers of keys. `overwritten` ones would lose their value, or gain, lose or shorten a TTL. */
type Found = Record<"total" | "same" | "overwritten" | "leased" | "withExtras", number> & { readonly skipped: Skipped };

/** Fills the plan. It leaves out the keys of running processes, in the file or in the cluster. */
function compare(client: RawClient, pairs: AsyncIterable<Wanted>, plan: Plan): Promise<Found> {
  return withProgress("comparing", async (report) => {
    const found = { total: 0, same: 0, overwritten: 0, leased: 0, withExtras: 0, skipped: new Skipped() };
    const allowance = { bytes: 0 };
    for await (const batch of inBatches(pairs)) {
      const records = await recordsOf(client, batch, allowance);
      const lines = await pairsOf(records, ttlsIn(client, "import"));
      const present = new Map(records.map((record, at) => [keyText(record.key), { ...record, ...lines[at] }]));
      for (const { key, value, ttlMs, leased, hasExtras, isDirectory } of batch) {
        const { value: before, ttlMs: leftMs, modRevision = 0, leased: isHeld } = present.get(keyText(key)) ?? {};
        if (hasExtras) found.withExtras += 1;
        if (isDirectory) {
          found.skipped.add("with which Consul marks a directory", key);
          continue;
        }
        if (leased || isHeld) {
          found.leased += 1;
          found.skipped.add("with a lease", key);
          continue;
        }
        const isSame = isSameValue(before, value);
        const keepsTtl = ttlMs === undefined ? leftMs === undefined : ttlMs >= (leftMs ?? Infinity);
        if (before !== undefined && !(isSame && keepsTtl)) found.overwritten += 1;
        if (isSame && (ttlMs ?? leftMs) === undefined) found.same += 1;
        else await plan.add({ key, before, after: value, modRevision, leftMs, ttlMs });
      }
      report(`${(found.total += batch.length)} keys`);
    }
    return found;
  });
}

type Page = { readonly items: readonly RangeItem[]; readonly more: boolean };
const UNREAD: Page = { items: [], more: true };

/**
 * The current records of a batch's keys, read as one range. Falls back to reading keys one by one if that range holds
 * too many other keys, or the client may not read all of it.
 *
 * The `allowance` keeps an import from downloading more of other keys than its own size and one page. Each batch adds
 * its size to it, and the other keys in a page subtract theirs. While it is negative, keys are read one by one.
 */
async function recordsOf(
  client: RawClient,
  batch: readonly Pair[],
  allowance: { bytes: number },
): Promise<RangeItem[]> {
  const keys = batch.map(({ key }) => key).sort(compareKeys);
  const range = { start: keys[0] as Uint8Array, end: keyAfter(keys.at(-1) as Uint8Array) };
  const readPage = (): Promise<Page> =>
    client.read({ type: "range", ...range, revision: 0, limit: 2 * keys.length }, {}).catch((error: unknown) => {
      if (!hasCode(error, "SYNOD_ERR_FORBIDDEN")) throw error;
      return UNREAD;
    });
  const { items, more } = allowance.bytes >= 0 ? await readPage() : UNREAD;
  const rest = more ? keys.filter((key) => compareKeys(key, items.at(-1)?.key ?? Buffer.of()) > 0) : [];
  const singles = await Promise.all(rest.map((key) => client.read(getQuery(key), {})));
  const wanted = new Set(keys.map(keyText));
  const { own = [], other = [] } = Object.groupBy(items, ({ key }) => (wanted.has(keyText(key)) ? "own" : "other"));
  allowance.bytes += sizeOf(batch) - sizeOf(other);
  return [...own, ...singles.flatMap((single) => single.items)];
}

function sizeOf(pairs: readonly Pick<Pair, "key" | "value">[]): number {
  return pairs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
}
