// The format of `synod kv export`: one line of JSON for each key, and a final line with the number of keys. Without
// that final line, the file is truncated.
import { isUtf8 } from "node:buffer";
import { keyOf, valueOf } from "../../api/bytes.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { anyObject, badRequest, boolean, integer, integerFrom, mapped, object, text } from "../../base/input/checks.ts";
import { decodeParts } from "../../base/input/text-file.ts";
import { JSON_NOTATION } from "../../server/http/json-body.ts";
import { MAX_TTL_MS, MIN_TTL_MS } from "../../base/limits.ts";
import { count, printableJson } from "../../base/text/printable.ts";
import { documentsIn } from "./json-documents.ts";
import { type OtherPair, pairsOfOthers } from "./other-formats.ts";

export interface Pair extends OtherPair {
  /** The time that the key had left, if it was put with a TTL. */
  readonly ttlMs?: number;
}

export type KeyLine = Pick<Pair, "key"> & Partial<Pair>;

export interface End {
  readonly exportedKeys: number;
  readonly revision: number;
  /** The id of the cluster that the keys came from. Set only in the files for `synod kv revert --undo`. */
  readonly cluster?: string | undefined;
}

export const PAIR_FIELDS = {
  key: mapped(JSON_NOTATION.bytes, (key) => keyOf(key)),
  value: mapped(JSON_NOTATION.bytes, (value) => valueOf(value)),
};
const pairCheck = mapped(
  object<Omit<Pair, "hasExtras" | "isDirectory">>(
    { ...PAIR_FIELDS, ttlMs: integerFrom(MIN_TTL_MS, MAX_TTL_MS), leased: boolean },
    ["key", "value"],
  ),
  (pair) => {
    if (pair.leased === true && pair.ttlMs !== undefined) throw badRequest("Give either ttlMs or leased.");
    return pair;
  },
);
const endCheck = object<End>({ exportedKeys: integer, revision: integer, cluster: text });

/** The line of one key in an export. Fields other than `key` and `value` are copied as they are. */
export function pairLine({ key, value, ...more }: KeyLine): string {
  return `${printableJson({ key: toJson(key), value: value && toJson(value), ...more })}\n`;
}

export function endLine({ exportedKeys, ...rest }: End): string {
  // Keep `exportedKeys` as the first field, because the runbooks grep for a line that starts with it.
  return `${JSON.stringify({ exportedKeys, ...rest })}\n`;
}

export function toJson(bytes: Uint8Array): string | { readonly base64: string } {
  return isUtf8(bytes) ? Buffer.from(bytes).toString() : { base64: Buffer.from(bytes).toString("base64") };
}

/**
 * Yields the keys of the export `name`, which may be Consul's or etcd's. Throws `SYNOD_ERR_BAD_REQUEST` at an invalid
 * entry, and at the end of a cut file.
 */
export function readExport(parts: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Pair, End> {
  return readLines(parts, name, (line) => pairCheck(line, "line"), pairsOfOthers);
}

/**
 * Like `readExport`, but `check` parses the line of each key, and `others` a document in another format. Returns the
 * export's last line. The lines may have any white space, and may be the items of a list.
 */
export async function* readLines<T extends KeyLine>(
  parts: AsyncIterable<Uint8Array>,
  name: string,
  check: (line: object) => T,
  others: (document: unknown) => T[] | null = () => null,
): AsyncGenerator<T, End> {
  let [keys, isOthers, end] = [0, false, null as End | null];
  for await (const { value, line } of documentsIn(decodeParts(parts, name), name)) {
    const place = (index?: number): string =>
      `Line ${line} of ${name}${index === undefined ? "" : `, item ${index + 1},`}`;
    const foreign = checked(place, () => others(value));
    isOthers ||= foreign !== null;
    yield* foreign ?? [];
    for (const [index, item] of foreign === null ? [value].flat().entries() : []) {
      if (end !== null) throw badRequest(`The export in ${name} goes on after its end, in line ${line}.`);
      const parsed = checked(
        () => place(item === value ? undefined : index),
        () => ("exportedKeys" in anyObject(item, "line") ? endCheck(item, "line") : check(item as object)),
      );
      if ("key" in parsed) {
        keys += 1;
        yield parsed;
      } else end = parsed;
    }
  }
  if (isOthers && keys === 0) return { exportedKeys: 0, revision: 0 };
  if (end === null)
    throw badRequest(
      `The export in ${name} is incomplete: ${keys === 0 ? "it is empty" : "its last line is missing"}.`,
    );
  if (end.exportedKeys !== keys)
    throw badRequest(`The export in ${name} has ${count(keys, "key")}, but its last line says ${end.exportedKeys}.`);
  return end;
}

function checked<T>(place: () => string, check: () => T): T {
  try {
    return check();
  } catch (error) {
    if (!(error instanceof SynodError)) throw error;
    throw badRequest(`${place()} is invalid. ${error.message}`);
  }
}
