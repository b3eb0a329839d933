import { dirname } from "node:path";
import { crc32 } from "node:zlib";
import { corrupt, reread } from "../errors.ts";
import type { FileSystem } from "../interface.ts";
import { replaceFile } from "../disk/replace-file.ts";
import { anyObject, type Check } from "../../../base/input/checks.ts";

const decoder = new TextDecoder("utf-8", { fatal: true });

/** Writes a small JSON document with a checksum, atomically and durably. */
export function writeChecksummed(
  fileSystem: FileSystem,
  path: string,
  document: Readonly<Record<string, unknown>>,
): Promise<void> {
  const checksummed = { ...document, crc: crc32(JSON.stringify(document)) };
  const bytes = new TextEncoder().encode(`${JSON.stringify(checksummed, null, 2)}\n`);
  return replaceFile(fileSystem, path, (file) => file.write(bytes, 0));
}

/** Like `writeChecksummed`, but null deletes the document. */
export async function replaceChecksummed(fileSystem: FileSystem, path: string, document: object | null): Promise<void> {
  if (document !== null) return writeChecksummed(fileSystem, path, { ...document });
  await fileSystem.remove(path);
  await fileSystem.syncDirectory(dirname(path));
}

/**
 * Reads and verifies a document that `writeChecksummed` wrote; null when the file does not exist. Throws
 * `SYNOD_ERR_CORRUPT`.
 */
export function readChecksummed(
  fileSystem: FileSystem,
  path: string,
): Promise<Readonly<Record<string, unknown>> | null> {
  return reread(() => fileSystem.readFile(path).then((bytes) => bytes && parseChecksummed(path, bytes)));
}

/** Verifies the bytes of a document. Throws `SYNOD_ERR_CORRUPT`. */
export function parseChecksummed(path: string, bytes: Uint8Array): Readonly<Record<string, unknown>> {
  const parsed = parseObject(path, bytes);
  const { crc, ...document } = parsed;
  if (crc !== crc32(JSON.stringify(document))) throw corrupt(path, 0, "the document does not match its checksum");
  return document;
}

/** Throws `SYNOD_ERR_CORRUPT` if `check` refuses the document of this file. */
export function checkDocument<T>(path: string, check: Check<T>, document: unknown): T {
  try {
    return check(document, "");
  } catch (error) {
    throw corrupt(path, 0, (error as Error).message.replace(/\.$/, ""));
  }
}

function parseObject(path: string, bytes: Uint8Array): Record<string, unknown> {
  let parsed: unknown;
  try {
    parsed = JSON.parse(decoder.decode(bytes));
  } catch {
    throw corrupt(path, 0, "this is not a JSON document");
  }
  return checkDocument(path, anyObject, parsed);
}
