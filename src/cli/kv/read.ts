import { SynodError } from "../../base/errors/synod-error.ts";
import type { EndpointFlags } from "../shared-options.ts";
import { writeOutput } from "../output.ts";
import { tableInParts } from "../table.ts";
import { printable, printableJson, showBytes } from "../../base/text/printable.ts";
import { keyOf, rangeOf } from "../../api/bytes.ts";
import type { ReadOptions } from "../../client/options.ts";
import { pagesOf } from "../../client/values/pages.ts";
import { itemDocument } from "../../server/http/record-documents.ts";
import { getQuery } from "../../store/queries.ts";
import type { KeyRecord, RangeItem } from "../../store/records.ts";
import type { PointFlags } from "../../backup/restore/point-flags.ts";
import { timeText } from "../../base/text/times.ts";
import { oneKey } from "../../store/key-range.ts";
import { connectRaw } from "../connect.ts";
import { revisionOf } from "./calls.ts";

export interface ReadFlags extends EndpointFlags, PointFlags {
  readonly local?: true;
  readonly json?: true;
}

interface ListFlags extends ReadFlags {
  readonly limit?: number;
  readonly values?: true;
}

export async function getJson(key: string, flags: ReadFlags): Promise<void> {
  const bytes = keyOf(key);
  await using client = connectRaw(flags.endpoint);
  const query = getQuery(bytes, await revisionOf(client, oneKey(bytes), flags));
  const [item] = (await client.read(query, optionsOf(flags))).items;
  if (item === undefined) throw new SynodError("SYNOD_ERR_NOT_FOUND");
  process.stdout.write(jsonLineOf(item));
}

export async function revisionOfKey(key: string, flags: ReadFlags): Promise<number> {
  await using client = connectRaw(flags.endpoint);
  return await revisionOf(client, oneKey(keyOf(key)), flags);
}

export async function list(prefix: string, { limit, ...flags }: ListFlags): Promise<void> {
  await using client = connectRaw(flags.endpoint);
  const range = { ...rangeOf(prefix), revision: await revisionOf(client, rangeOf(prefix), flags) };
  const line = (flags.json && jsonLineOf) ?? (flags.values && lineOf);
  const show = line ? (items: readonly RangeItem[]): string => items.map(line).join("") : tableOfKeys();
  let hasMore = false;
  for await (const { items, more } of pagesOf(client, range, (query) => client.read(query, optionsOf(flags)), limit)) {
    hasMore = more;
    if (!(await writeOutput(show(items)))) return;
  }
  if (hasMore) process.stderr.write("There are more keys. Raise --limit to see them.\n");
}

function rowOf({ key, modRevision, version, value, timeMs, author = "-" }: RangeItem): string[] {
  return [showBytes(key), String(modRevision), String(version), String(value.length), timeText(timeMs), author];
}

function optionsOf({ local }: ReadFlags): ReadOptions {
  return { consistency: local ? "local" : "linearizable" };
}

function tableOfKeys(): (items: readonly RangeItem[]) => string {
  const table = tableInParts(["KEY", "REVISION", "VERSION", "BYTES", "TIME", "AUTHOR"]);
  return (items) => table(items.map(rowOf));
}

/** A key and its value, with a tab between them. Both are escaped, so each key takes one line. */
export function lineOf(item: RangeItem): string {
  return `${printable(showBytes(item.key))}\t${shownValue(item)}\n`;
}

export function shownValue({ value }: KeyRecord): string {
  return printable(showBytes(value));
}

function jsonLineOf(item: RangeItem): string {
  return `${printableJson(itemDocument(item))}\n`;
}
