import type { FileHandle } from "node:fs/promises";
import { checkExport, copyOf, inBatches, openExport, pairsIn } from "../../backup/export/import-batches.ts";
import { orAdvise, reading } from "../../backup/files/local-files.ts";
import { Preview } from "../../backup/revert/preview.ts";
import { badRequest } from "../../base/input/checks.ts";
import { count } from "../../base/text/printable.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { NO_LEASE } from "../../store/records.ts";
import { connectRaw } from "../connect.ts";
import { reportPartialFailure } from "../exit-codes.ts";
import { narrator, withProgress } from "../progress.ts";
import { confirm } from "../question.ts";
import { clusterOf, type GuardFlags, OUTSIDE_THE_POD, writeOptionsOf } from "./calls.ts";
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
  let written = 0;
  try {
    await withProgress("importing", async (report) => {
      for await (const batch of inBatches(pairsIn(file))) {
        await client.transaction({ then: batch.map(({ key, value }) => ({ put: key, value })) }, { guards });
        report(`${(written += batch.length)} of ${total} keys`);
      }
    });
    narrator.say(`Imported ${count(written, "key")}.`);
  } catch (error) {
    const state = `The import stopped after at least ${written} of ${count(total, "key")}. Run it again to write all of them.`;
    process.exitCode = reportPartialFailure(error, state);
  }
}

/** Finds the keys that would lose their value or their lease. */
function findOverwrites(client: RawClient, file: FileHandle, limit: number): Promise<Preview> {
  return withProgress("comparing", async (report) => {
    const preview = new Preview(limit);
    for await (const batch of inBatches(pairsIn(file))) {
      const records = await Promise.all(batch.map(({ key }) => client.get(key)));
      for (const [index, { key, value }] of batch.entries()) {
        const now = records[index];
        if (now && (now.lease !== NO_LEASE || Buffer.compare(now.value, value) !== 0))
          preview.add("change", key, now.value, value);
      }
      report(`${(preview.compared += batch.length)} keys`);
    }
    return preview;
  });
}
