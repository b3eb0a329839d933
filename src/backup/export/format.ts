// The format of `synod kv export`: one line of JSON for each key, and a final line with the number of keys. Without
// that final line, the file is truncated.
import { isUtf8 } from "node:buffer";
import { keyOf, valueOf } from "../../api/bytes.ts";
import { MAX_VALUE_BYTES } from "../../api/numbers.ts";
import { anyObject, badRequest, boolean, integer, integerFrom, mapped, object, text } from "../../base/input/checks.ts";
import { parseJson } from "../../base/input/json.ts";
import { JSON_NOTATION } from "../../server/http/json-body.ts";
import { MAX_TTL_MS, MIN_TTL_MS } from "../../base/limits.ts";
import { count, printableJson } from "../../base/text/printable.ts";

/** JSON needs up to six bytes for each byte of a value. The rest is for the key. */
const MAX_LINE_BYTES = 7 * MAX_VALUE_BYTES;

export interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The time that the key had left, if it was put with a TTL. */
  readonly ttlMs?: number;
  /** The key is on a granted lease, so it belongs to a running process. */
  readonly leased?: boolean;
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
  object<Pair>({ ...PAIR_FIELDS, ttlMs: integerFrom(MIN_TTL_MS, MAX_TTL_MS), leased: boolean }, ["key", "value"]),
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
  // Runbooks find this line by its start.
  return `${JSON.stringify({ exportedKeys, ...rest })}\n`;
}

function toJson(bytes: Uint8Array): string | { readonly base64: string } {
  return isUtf8(bytes) ? Buffer.from(bytes).toString() : { base64: Buffer.from(bytes).toString("base64") };
}

/** Yields the keys of an export. Throws `SYNOD_ERR_BAD_REQUEST` at an invalid line, and at the end of a cut file. */
export function readExport(parts: AsyncIterable<Uint8Array>): AsyncGenerator<Pair, End> {
  return readLines(parts, (line) => pairCheck(line, "line"));
}

/** Like `readExport`, but `check` parses the line of each key. Returns the export's last line. */
export async function* readLines<T extends KeyLine>(
  parts: AsyncIterable<Uint8Array>,
  check: (line: object) => T,
): AsyncGenerator<T, End> {
  let keys = 0;
  let number = 0;
  let end: End | null = null;
  for await (const line of linesOf(parts)) {
    number += 1;
    if (line.toString().trim() === "") continue;
    if (end !== null) throw badRequest(`The export goes on after its end, in line ${number}.`);
    const parsed = parseLine(line, number, check);
    if ("key" in parsed) {
      keys += 1;
      yield parsed;
    } else end = parsed;
  }
  if (end === null) throw badRequest("The export is incomplete: its last line is missing.");
  if (end.exportedKeys !== keys)
    throw badRequest(`The export has ${count(keys, "key")}, but its last line says ${end.exportedKeys}.`);
  return end;
}

function parseLine<T>(line: Buffer, number: number, check: (line: object) => T): T | End {
  try {
    if (!isUtf8(line)) throw badRequest("It is not UTF-8.");
    const document = anyObject(parseJson(line), "line");
    return "exportedKeys" in document ? endCheck(document, "line") : check(document);
  } catch (error) {
    // Remove the JSON parser's line number. It is always 1, because each line is parsed separately.
    const reason = (error as Error).message.replace("at line 1, column", "at column");
    throw badRequest(`Line ${number} of the export is invalid. ${reason}`);
  }
}

/**
 * Splits a stream into lines. Node's `readline` would not limit their length, and would replace bytes that are not
 * UTF-8.
 */
async function* linesOf(parts: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer, void> {
  let rest = Buffer.alloc(0);
  for await (const part of parts) {
    rest = Buffer.concat([rest, part]);
    for (let end = rest.indexOf("\n"); end !== -1; end = rest.indexOf("\n")) {
      yield rest.subarray(0, end);
      rest = rest.subarray(end + 1);
    }
    if (rest.length > MAX_LINE_BYTES) throw badRequest("This is not an export, because a line is too long.");
  }
  if (rest.length > 0) yield rest;
}
