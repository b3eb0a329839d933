// A revert keeps keys in files, so it needs little memory and no history while it writes. The files have the format of
// an export, with the additional fields of `KeyState`.
import { randomUUID } from "node:crypto";
import { open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { badRequest, boolean, integer, object } from "../../base/input/checks.ts";
import { type End, endLine, PAIR_FIELDS, pairLine, readLines } from "../export/format.ts";
import { reading, writeParts, writing, clientFiles } from "../../backup/files/local-files.ts";
import { compareKeys } from "../../store/key-range.ts";
import { NO_LEASE, type RangeItem } from "../../store/records.ts";

const PART_BYTES = 512 * 1024;

/** A key at some moment. Without a value, it did not exist. */
export interface KeyState {
  readonly key: Uint8Array;
  readonly value?: Uint8Array;
  readonly modRevision?: number;
  readonly leased?: boolean;
}

/** The revision at which a list of keys was read. A file for `--undo` also names the cluster. */
export type Source = Pick<End, "revision" | "cluster">;

/** Yields keys in ascending order, and then returns their source. */
export type Keys = AsyncGenerator<KeyState, Source>;

const stateCheck = object<KeyState>({ ...PAIR_FIELDS, modRevision: integer, leased: boolean }, ["key"]);

export function stateOf({ key, value, modRevision, lease }: RangeItem): KeyState {
  return { key, value, modRevision, ...(lease !== NO_LEASE && { leased: true }) };
}

export async function* encodeKeys(keys: Keys): AsyncGenerator<Buffer, void> {
  // Close `keys` even after an error, so that it can clean up a Kubernetes job that it started to read an archive.
  await using source = keys;
  let part = "";
  for (let exportedKeys = 0; ; exportedKeys++) {
    const next = await source.next();
    if (next.done === true) return yield Buffer.from(part + endLine({ ...next.value, exportedKeys }));
    part += pairLine(next.value);
    if (part.length < PART_BYTES) continue;
    yield Buffer.from(part);
    part = "";
  }
}

/** Throws `SYNOD_ERR_BAD_REQUEST` if the keys are invalid, incomplete or out of order. */
export function decodeKeys(parts: AsyncIterable<Uint8Array>, name = "The list of keys"): Keys {
  let last: Uint8Array = new Uint8Array();
  return readLines(parts, name, (line) => {
    const state = stateCheck(line, "line");
    if (compareKeys(last, state.key) >= 0) throw badRequest("Its key is out of order.");
    last = state.key;
    return state;
  });
}

export async function* readKeys(path: string): Keys {
  const file = await reading(path, () => open(path));
  if ((await file.stat()).isDirectory()) {
    await file.close();
    throw badRequest(`${path} is a directory. Give a file in it.`);
  }
  return yield* decodeKeys(file.createReadStream({ highWaterMark: PART_BYTES }), path);
}

/**
 * Writes keys to a file that only its owner can read. Afterwards the file is either complete and durable, or missing.
 */
export function saveKeys(path: string, keys: Keys): Promise<void> {
  const partial = `${path}.${randomUUID()}.tmp`;
  return writeParts(partial, encodeKeys(keys))
    .then(() => moveFile(partial, path))
    .finally(() => rm(partial, { force: true }));
}

function moveFile(from: string, to: string): Promise<void> {
  return writing(to, async () => {
    await rename(from, to);
    await clientFiles.syncDirectory(dirname(to));
  });
}
