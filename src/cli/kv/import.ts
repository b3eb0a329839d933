import { randomUUID } from "node:crypto";
import { createReadStream } from "node:fs";
import { type FileHandle, open, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { badRequest } from "../../base/input/checks.ts";
import { keyText } from "../../client/values/key-text.ts";
import { reading, writing } from "../../store/backup/local-files.ts";
import { connect } from "../connect.ts";
import { clientEndpoints } from "../endpoint.ts";
import { reportPartialFailure } from "../failure.ts";
import { countBytes, withProgress } from "../progress.ts";
import { count } from "../table.ts";
import { type GuardFlags, guardOf } from "./calls.ts";
import { type Pair, readExport } from "./export-file.ts";
import { standardInput } from "./input.ts";

/** Well within the limits of a transaction. A larger value gets a transaction of its own. */
const BATCH_KEYS = 100;
const BATCH_BYTES = 512 * 1024;

/** Reads the export twice, so that an invalid one changes nothing and a large one needs little memory. */
export async function importKeys(path: string, flags: GuardFlags): Promise<void> {
  const guard = guardOf(flags);
  await using client = connect(clientEndpoints(flags.endpoint));
  const writer = (guard === null ? client : client.fenced(guard)).bytes();
  await using file = await reading(path, () => openExport(path));
  const total = await reading(path, () => checkExport(file));
  let written = 0;
  try {
    await withProgress("importing", async (report) => {
      for await (const batch of batchesOf(pairsIn(file))) {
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

async function openExport(path: string): Promise<FileHandle> {
  if (path === "-") return copyOf(standardInput("the export"));
  const found = await stat(path);
  if (found.isDirectory()) throw badRequest(`${path} is a folder. Give a file from \`synod kv export\`.`);
  return found.isFile() ? open(path) : copyOf(createReadStream(path));
}

/** A pipe can be read only once. Its copy has no name, so nothing stays behind if this process is killed. */
function copyOf(pipe: AsyncIterable<Buffer>): Promise<FileHandle> {
  const path = join(tmpdir(), `synod-import-${randomUUID()}`);
  return writing(`a temporary file to ${tmpdir()} (see TMPDIR)`, async () => {
    const file = await open(path, "wx+", 0o600);
    try {
      await rm(path);
      await withProgress("reading the export", (report) => writeFile(file, countBytes(pipe, report)));
      return file;
    } catch (error) {
      await file.close();
      throw error;
    }
  });
}

function pairsIn(file: FileHandle): AsyncIterable<Pair> {
  return readExport(file.createReadStream({ start: 0, autoClose: false, highWaterMark: BATCH_BYTES }));
}

/** Resolves with the number of keys. */
function checkExport(file: FileHandle): Promise<number> {
  return withProgress("checking the export", async (report) => {
    let keys = 0;
    for await (const _ of pairsIn(file)) report(`${(keys += 1)} keys`);
    return keys;
  });
}

/** An edited export can have a key twice, which one transaction would refuse. */
async function* batchesOf(pairs: AsyncIterable<Pair>): AsyncGenerator<Pair[], void> {
  const batch = new Map<string, Pair>();
  let bytes = 0;
  for await (const pair of pairs) {
    const name = keyText(pair.key);
    const size = pair.key.length + pair.value.length;
    const fits = batch.size < BATCH_KEYS && bytes + size <= BATCH_BYTES && !batch.has(name);
    if (!fits && batch.size > 0) {
      yield [...batch.values()];
      batch.clear();
      bytes = 0;
    }
    batch.set(name, pair);
    bytes += size;
  }
  if (batch.size > 0) yield [...batch.values()];
}
