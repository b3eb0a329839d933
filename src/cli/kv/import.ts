import { orAdvise, reading } from "../../backup/files/local-files.ts";
import { connect } from "../connect.ts";
import { reportPartialFailure } from "../exit-codes.ts";
import { withProgress } from "../progress.ts";
import { type GuardFlags, guardOf, OUTSIDE_THE_POD } from "./calls.ts";
import { count } from "../../base/text/printable.ts";
import { checkExport, copyOf, inBatches, openExport, pairsIn } from "../../backup/export/batches.ts";
import { standardInput } from "./input.ts";

/** Reads the export twice, so that an invalid one changes nothing and a large one needs little memory. */
export async function importKeys(path: string, flags: GuardFlags): Promise<void> {
  const guard = guardOf(flags);
  await using client = connect(flags.endpoint);
  const writer = (guard === null ? client : client.fenced(guard)).bytes();
  await using file = await reading(path, () =>
    path === "-" ? copyOf(standardInput("the export"), withProgress) : openExport(path, withProgress),
  ).catch(orAdvise(OUTSIDE_THE_POD));
  const total = await reading(path, () => checkExport(file, withProgress));
  let written = 0;
  try {
    await withProgress("importing", async (report) => {
      for await (const batch of inBatches(pairsIn(file))) {
        await writer.transaction({ then: batch.map(({ key, value }) => ({ put: key, value })) }, { ownKeys: true });
        report(`${(written += batch.length)} of ${total} keys`);
      }
    });
    process.stdout.write(`Imported ${count(written, "key")}.\n`);
  } catch (error) {
    const state = `The import stopped after at least ${written} of ${count(total, "key")}. Run it again to write all of them.`;
    process.exitCode = reportPartialFailure(error, state);
  }
}
