import { isUtf8 } from "node:buffer";
import { MAX_RANGE_LIMIT } from "../../api/client-protocol.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { chooseEndpoint } from "../endpoint.ts";
import type { EndpointFlags } from "../shared-options.ts";
import { requireNoTerminal, writeOutput } from "../output.ts";
import { formatTable } from "../table.ts";
import { printable, printableJson, showBytes } from "../../base/text/printable.ts";
import { call, callForJson, keyPath } from "./calls.ts";

interface ReadFlags extends EndpointFlags {
  readonly local?: true;
  readonly json?: true;
  readonly revision?: number;
}

interface ListFlags extends ReadFlags {
  readonly limit: number;
  readonly values?: true;
}

export async function get(key: string, flags: ReadFlags): Promise<void> {
  if (flags.json === true) return await getJson(key, flags);
  const body = await call(flags, { path: keyPath(key), query: queryOf(flags) });
  if (!isPrintable(body)) requireNoTerminal("The value");
  process.stdout.write(body);
  if (process.stdout.isTTY) process.stdout.write("\n");
}

async function getJson(key: string, flags: ReadFlags): Promise<void> {
  // If the key exists, it sorts first among the keys that have it as a prefix.
  for await (const { items } of pages(key, 1, flags)) {
    const item = items.find((one) => one.key === key);
    if (item === undefined) throw new SynodError("SYNOD_ERR_NOT_FOUND");
    process.stdout.write(jsonLineOf(item));
  }
}

/** Whether a terminal would display the value verbatim. Terminals interpret some control characters. */
function isPrintable(value: Buffer): boolean {
  return isUtf8(value) && !/[^\P{Cc}\t\r\n]/u.test(value.toString("utf8"));
}

export async function list(prefix: string, { limit, ...flags }: ListFlags): Promise<void> {
  // A table needs all its rows first. Values can be large, so their lines go out page by page.
  const format = (flags.json && jsonLineOf) ?? (flags.values && lineOf);
  const rows: string[][] = [];
  let hasMore = false;
  for await (const { items, more } of pages(prefix, limit, flags)) {
    hasMore = more;
    if (format === undefined) rows.push(...items.map(rowOf));
    else if (!(await writeOutput(items.map(format).join("")))) return;
  }
  if (format === undefined) process.stdout.write(formatTable(["KEY", "REVISION", "VERSION", "BYTES"], rows));
  if (hasMore) process.stderr.write("There are more keys. Raise --limit to see them.\n");
}

function rowOf(item: ListedItem): string[] {
  const bytes = Buffer.byteLength(item.value, "base64");
  return [nameOf(item), String(item.modRevision), String(item.version), String(bytes)];
}

export interface Page {
  readonly revision: number;
  readonly items: readonly ListedItem[];
  readonly more: boolean;
  readonly cursor?: string;
}

/**
 * Yields up to `limit` keys, all read at the same revision. A page may be shorter than requested if values are large.
 */
async function* pages(prefix: string, limit: number, given: ReadFlags): AsyncGenerator<Page, void> {
  const flags = { ...given, endpoint: await chooseEndpoint(given.endpoint) };
  let left = limit;
  let position: Readonly<Record<string, string>> = {};
  for (;;) {
    const query = { prefix, limit: String(Math.min(left, MAX_RANGE_LIMIT)), ...queryOf(flags), ...position };
    const page = await callForJson<Page>(flags, { path: "/v1/kv", query });
    yield page;
    left -= page.items.length;
    if (page.cursor === undefined || left <= 0) return;
    position = { cursor: page.cursor, revision: String(flags.revision ?? page.revision) };
  }
}

export interface ListedItem {
  readonly key?: string;
  readonly keyBase64?: string;
  /** Base64. */
  readonly value: string;
  readonly modRevision: number;
  readonly version: number;
}

function nameOf({ key, keyBase64 }: ListedItem): string {
  return key ?? `base64:${keyBase64}`;
}

function queryOf({ local, revision }: ReadFlags): Record<string, string | number | undefined> {
  return { consistency: local && "local", revision };
}

/** A key and its value, with a tab between them. Both are escaped, so each key takes one line. */
export function lineOf(item: ListedItem): string {
  return `${printable(nameOf(item))}\t${shownValue(item)}\n`;
}

export function shownValue({ value }: ListedItem): string {
  return printable(showBytes(Buffer.from(value, "base64")));
}

function jsonLineOf(item: ListedItem): string {
  return `${printableJson(item)}\n`;
}
