import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import { anyObject, listOf, text } from "../../base/input/checks.ts";
import { parseJson } from "../../base/input/json.ts";
import { printableJson } from "../../base/text/printable.ts";
import { keyBytes } from "../../client/values/key-text.ts";
import { isDenied, type KeyDirectory } from "./key-directory.ts";

/**
 * The subdirectory for copies of files that a key has overwritten, but that synod did not write. Each copy goes into a
 * directory named after its hash, so that one copy never replaces another.
 */
const REPLACED = ".synod-replaced";

const digestOf = (content: Uint8Array): string => hash("sha256", content);

/**
 * Updates a directory to have one file for each key of `mirror`. Returns warnings, such as for a file that could not be
 * written. It is synchronous, so that the directory gets the keys of one revision.
 *
 * A JSON file in the directory lists the hash of each file that synod wrote, in this process or an earlier one. Any
 * other file is never deleted, and is copied to `REPLACED` before a key overwrites it.
 */
export function updateCopy(directory: KeyDirectory, mirror: ReadonlyMap<string, Uint8Array>): string[] {
  const messages: string[] = [];
  const attempt = (work: () => void): void => {
    try {
      work();
    } catch (error) {
      if (!(error instanceof SynodError || isDenied(error))) throw error;
      messages.push(`a file is not up to date. ${(error as Error).message}`);
    }
  };
  const values = new Map<string, Uint8Array>();
  for (const [key, value] of mirror) attempt(() => values.set(directory.nameOf(keyBytes(key, "key")), value));
  const list = `${directory.ownName}.json`;
  const written = readList(directory, list);
  const isOurs = (name: string, content: Uint8Array | null): boolean =>
    content !== null && written.get(name)?.includes(digestOf(content)) === true;
  for (const name of written.keys()) {
    if (values.has(name)) continue;
    attempt(() => isOurs(name, directory.read(name)) && directory.remove(name));
    written.delete(name);
  }
  const outdated = new Map<string, Uint8Array>();
  for (const [name, value] of values)
    attempt(() => {
      const content = directory.read(name);
      if (content?.equals(value)) return;
      if (content !== null && !isOurs(name, content)) {
        const copies = `${REPLACED}/${digestOf(content).slice(0, 12)}`;
        directory.copy(name, `${copies}/${name}`);
        messages.push(`a key replaces the file ${printableJson(name)} of somebody else. Its copy is in ${copies}.`);
      }
      written.set(name, [digestOf(value), ...(content === null ? [] : [digestOf(content)])]);
      outdated.set(name, value);
    });
  const saveList = (): unknown => directory.write(list, Buffer.from(JSON.stringify(Object.fromEntries(written))));
  // Save both the old and the new hash of each file before writing it. If this process is killed in between, the next
  // one recognizes either content as synod's own.
  saveList();
  for (const [name, value] of outdated)
    attempt(() => {
      directory.write(name, value);
      written.set(name, [digestOf(value)]);
    });
  saveList();
  return [...messages, ...directory.others(values)];
}

function readList(directory: KeyDirectory, name: string): Map<string, readonly string[]> {
  const path = join(directory.root, name);
  // A crash of the machine can leave the list empty.
  const json = (directory.check(name) && readFileSync(path, "utf8")) || "{}";
  const entries = Object.entries(anyObject(parseJson(json, { maxParts: Infinity }), path));
  // Check each name, so that an edited list cannot lead out of the directory.
  return new Map(
    entries.map(([file, hashes]) => [directory.nameOf(directory.keyOf(file)), listOf(text)(hashes, path)]),
  );
}
