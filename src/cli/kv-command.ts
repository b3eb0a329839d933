import { isUtf8 } from "node:buffer";
import { Command, Option } from "commander";
import { SynodError } from "../base/errors/synod-error.ts";
import { chooseEndpoint } from "./endpoint.ts";
import { type Call, send } from "../api/calls/http-call.ts";
import { leaseToText } from "../api/lease-text.ts";
import { MAX_VALUE_BYTES } from "../api/numbers.ts";
import { MAX_RANGE_LIMIT } from "../api/protocol.ts";
import type { LeaseId } from "../api/types.ts";
import { EXIT_CODES_HELP } from "./failure.ts";
import { type EndpointFlags, withEndpoint } from "./options.ts";
import { requireNoTerminal, writeOutput } from "./output.ts";
import { formatTable } from "./table.ts";
import { parseCount, parseIdempotencyKey, parseLease, parsePositive } from "./values.ts";

/** Longer than the member's own timeout for finding a leader. */
const CALL_MS = 30_000;

interface WriteFlags extends EndpointFlags {
  readonly json?: true;
  readonly prevRevision?: number;
  readonly idempotencyKey?: string;
  readonly lockKey?: string;
  readonly fencingToken?: number;
  readonly lease?: LeaseId;
}

interface ReadFlags extends EndpointFlags {
  readonly local?: true;
  readonly json?: true;
}

export function kvCommand(): Command {
  const kv = new Command("kv").description("read, write and list keys").addHelpText("afterAll", EXIT_CODES_HELP);
  kv.addCommand(readCommand("get").description("print the value of a key").argument("<key>").action(get));
  kv.addCommand(
    writeCommand("put")
      .description("write a key; without a value, read it from standard input")
      .argument("<key>")
      .argument("[value]", "the value; - stands for standard input")
      .option("--lease <id>", "delete the key when this lease ends", parseLease)
      .action(put),
  );
  kv.addCommand(writeCommand("del").description("delete a key").argument("<key>").action(del));
  kv.addCommand(
    readCommand("list")
      .description("list keys with their revisions and sizes")
      .argument("[prefix]", "list only keys with this prefix", "")
      .option("--limit <count>", "list at most this many keys", parsePositive, 100)
      .action(list),
  );
  return kv;
}

function readCommand(name: string): Command {
  return withEndpoint(new Command(name))
    .option("--local", "read the member's own state, which can be stale")
    .option("--json", "print one JSON document for each key, with its value as base64");
}

function writeCommand(name: string): Command {
  return withEndpoint(new Command(name))
    .option("--json", "print the new revision as JSON")
    .option(
      "--prev-revision <revision>",
      "write only if the key has this revision; 0 means that it must not exist",
      parseCount,
    )
    .option("--idempotency-key <key>", "unique id for this write, which makes it safe to repeat", parseIdempotencyKey)
    .addOption(
      new Option("--lock-key <key>", "write only while this lock is held; needs its --fencing-token").env(
        "SYNOD_LOCK_KEY",
      ),
    )
    .addOption(
      new Option("--fencing-token <token>", "the token of the lock").env("SYNOD_FENCING_TOKEN").argParser(parseCount),
    );
}

async function get(key: string, flags: ReadFlags): Promise<void> {
  if (flags.json === true) return await getJson(key, flags);
  const { body } = await send(await readCall(flags, keyPath(key), {}));
  if (!isPrintable(body)) requireNoTerminal("The value");
  process.stdout.write(body);
  if (process.stdout.isTTY) process.stdout.write("\n");
}

async function getJson(key: string, flags: ReadFlags): Promise<void> {
  // If the key exists, it sorts first among the keys that have it as a prefix.
  for await (const { items } of pages(key, 1, flags)) {
    const item = items.find((one) => one.key === key);
    if (item === undefined) throw new SynodError("SYNOD_ERR_NOT_FOUND");
    process.stdout.write(`${JSON.stringify(item)}\n`);
  }
}

/** Whether a terminal would display the value verbatim. Terminals interpret some control characters. */
function isPrintable(value: Buffer): boolean {
  return isUtf8(value) && !/[^\P{Cc}\t\r\n]/u.test(value.toString("utf8"));
}

async function put(key: string, value: string | undefined, flags: WriteFlags): Promise<void> {
  const body = value === undefined || value === "-" ? await readValue() : Buffer.from(value);
  const answer = await send({ ...(await writeCall(flags, key)), method: "PUT", body });
  printRevision(answer.body, flags);
}

async function readValue(): Promise<Buffer<ArrayBuffer>> {
  if (process.stdin.isTTY) process.stderr.write("Type the value. Then press Enter and Ctrl-D.\n");
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of process.stdin as AsyncIterable<Buffer>) {
    parts.push(part);
    size += part.length;
    if (size > MAX_VALUE_BYTES) throw new SynodError("SYNOD_ERR_VALUE_TOO_LARGE");
  }
  if (size > 0) return Buffer.concat(parts);
  throw new SynodError(
    "SYNOD_ERR_BAD_REQUEST",
    "Standard input is empty. Nothing was changed. `kubectl exec` and `docker exec` need -i to pass it on. " +
      'To write an empty value, give it as an argument: synod kv put KEY ""',
  );
}

async function del(key: string, flags: WriteFlags): Promise<void> {
  const answer = await send({ ...(await writeCall(flags, key)), method: "DELETE" });
  printRevision(answer.body, flags);
}

async function list(prefix: string, { limit, ...flags }: ReadFlags & { readonly limit: number }): Promise<void> {
  const rows: string[][] = [];
  let hasMore = false;
  for await (const { items, more } of pages(prefix, limit, flags)) {
    hasMore = more;
    if (flags.json !== true) rows.push(...items.map(rowOf));
    else if (!(await writeOutput(items.map((item) => `${JSON.stringify(item)}\n`).join("")))) return;
  }
  if (flags.json !== true) process.stdout.write(formatTable(["KEY", "REVISION", "VERSION", "BYTES"], rows));
  if (hasMore) process.stderr.write("There are more keys. Raise --limit to see them.\n");
}

function rowOf(item: ListedItem): string[] {
  const bytes = Buffer.byteLength(item.value, "base64");
  return [nameOf(item), String(item.modRevision), String(item.version), String(bytes)];
}

interface Page {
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
    const query = { prefix, limit: String(Math.min(left, MAX_RANGE_LIMIT)), ...position };
    const { body } = await send(await readCall(flags, "/v1/kv", query));
    const page = JSON.parse(body.toString("utf8")) as Page;
    yield page;
    left -= page.items.length;
    if (page.cursor === undefined || left <= 0) return;
    position = { cursor: page.cursor, revision: String(page.revision) };
  }
}

interface ListedItem {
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

async function readCall(
  { endpoint, local }: ReadFlags,
  path: string,
  query: Readonly<Record<string, string>>,
): Promise<Call> {
  const url = new URL(path, await chooseEndpoint(endpoint));
  const parameters = { ...query, ...(local === true ? { consistency: "local" } : {}) };
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  return { method: "GET", url, timeoutMs: CALL_MS };
}

async function writeCall(
  { endpoint, prevRevision, idempotencyKey, lockKey, fencingToken, lease }: WriteFlags,
  key: string,
): Promise<Omit<Call, "method">> {
  const url = new URL(keyPath(key), await chooseEndpoint(endpoint));
  const conditions = { prevRevision, lockKey, fencingToken, lease: lease === undefined ? lease : leaseToText(lease) };
  for (const [name, value] of Object.entries(conditions))
    if (value !== undefined) url.searchParams.set(name, String(value));
  const headers = idempotencyKey === undefined ? {} : { "idempotency-key": idempotencyKey };
  return { url, headers, timeoutMs: CALL_MS };
}

/**
 * The keys "." and ".." cannot be part of a URL in any encoding: URL parsers resolve them as relative path segments.
 */
function keyPath(key: string): string {
  if (key === "." || key === "..")
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `The command line cannot access the key "${key}". Use the client library.`,
    );
  return `/v1/kv/${encodeURIComponent(key)}`;
}

function printRevision(body: Buffer, { json }: WriteFlags): void {
  if (json === true) return void process.stdout.write(`${body.toString("utf8")}\n`);
  const { revision, deleted } = JSON.parse(body.toString("utf8")) as { revision: number; deleted?: 0 | 1 };
  process.stdout.write(`revision ${revision}${deleted === 0 ? " (the key did not exist)" : ""}\n`);
}
