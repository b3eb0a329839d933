import { Command } from "commander";
import { rangeOf } from "../api/bytes.ts";
import { reachOf } from "../kv/revert/revision-at.ts";
import type { RawClient } from "../client/raw-client.ts";
import { pagesOf } from "../client/values/pages.ts";
import { fetchStatus } from "../engine/calls/member-client.ts";
import { memberAt } from "../console/server/members.ts";
import { Reader } from "../console/server/reader.ts";
import { keyFromText } from "../store/key.ts";
import type { RangeItem } from "../store/records.ts";
import { connectRaw } from "./connect.ts";
import type { ClientLoad, Quota, Status } from "../api/types.ts";
import { quotaBytesOf } from "../base/limits.ts";
import { callMember, clientEndpoints } from "./endpoint.ts";
import { folderOf } from "../console/server/folders.ts";
import { loadOf, ratesOf, SAMPLE_SECONDS } from "../console/server/load.ts";
import type { Report } from "../base/text/progress.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { formatTable } from "./table.ts";
import { withProgress } from "./progress.ts";

const MAX_ROWS = 20;
/** How long a member may take to answer at all. */
const REACH_MS = 3_000;

export function usageCommand(): Command {
  return withEndpoint(new Command("usage"))
    .description("show what takes the space, the use of quotas, and which clients fill the history and cause the load")
    .argument("[prefix]", "look inside this prefix", "")
    .action(showUsage);
}

async function showUsage(prefix: string, { endpoint }: EndpointFlags): Promise<void> {
  await using client = connectRaw(endpoint);
  // Wait for the cluster first, because `loadOf` does not retry.
  const status = (await client.calls.run({ op: "status" }, {})) as Status;
  const { read, quotas } = await callMember(endpoint, (url) => memberAt(url).permissions());
  const seesAll = read.includes("");
  // A client that may not read the whole prefix sees its own parts of it.
  const parts = new Reader(client, read).partsOf(prefix);
  // Measure the clients' requests before scanning the keys, so that this command's own reads are not counted.
  const load = seesAll ? await loadReport(clientEndpoints(endpoint), status) : "";
  const scope = parts.length === 0 ? [prefix] : parts;
  const tables = [
    await withProgress("reading the keys", (report) => spaceTable(client, scope, prefix, report)),
    await quotaTable(client, quotas, prefix),
    await historyTable(client, scope),
    load,
  ];
  process.stdout.write(tables.filter(Boolean).join("\n"));
  if (!seesAll) process.stderr.write("The keys and the load of other clients need the permission to read all keys.\n");
}

/**
 * Reports the clients' load on each member. Asks the given endpoints, and also each member's own address, because the
 * endpoints may not reach every member.
 */
async function loadReport(endpoints: readonly string[], { cluster, configuration }: Status): Promise<string> {
  const all = [...configuration.voters, ...configuration.learners];
  const urls = [...new Set([...endpoints, ...all.map(({ address }) => `http://${address}`)])];
  // Check the cluster id of each answer, because from this machine a member's address can lead to another cluster.
  const answers = await Promise.all(urls.map((url) => fetchStatus(url, REACH_MS)));
  const samples = await Promise.allSettled(urls.filter((_, at) => answers[at]?.cluster === cluster).map(loadOf));
  const measured = samples.flatMap((sample) => (sample.status === "fulfilled" ? [sample.value] : []));
  const members = new Map(measured.map(({ member, clients }) => [member, clients]));
  if (members.size === 0) return "No member has told its load.\n";
  const missing = all.map(({ name }) => name).filter((name) => !members.has(name));
  const lack = missing.length === 0 ? "" : ` (without ${missing.join(", ")}, which gave no answer)`;
  return `The load on ${[...members.keys()].sort().join(", ")}${lack}:\n${loadTable([...members.values()].flat())}`;
}

async function quotaTable(client: RawClient, all: readonly Quota[], prefix: string): Promise<string> {
  const quotas = all.filter((quota) => quota.prefix.startsWith(prefix) || prefix.startsWith(quota.prefix));
  const rows = [];
  for (const { client: name, prefix, maxBytes } of quotas) {
    const { bytes } = await client.read({ type: "size", prefix: keyFromText(prefix) }, {});
    rows.push([prefix || "(all keys)", name, numberText(bytes), numberText(maxBytes)]);
  }
  return rows.length === 0 ? "" : formatTable(["QUOTA ON", "FOR", "BYTES", "MAX BYTES"], rows);
}

/** The memory of old versions, by the client that replaced or deleted them. */
async function historyTable(client: RawClient, prefixes: readonly string[]): Promise<string> {
  const sums = new Map<string, number>();
  let reach = "";
  for (const prefix of prefixes) {
    const survey = await client.read({ type: "history", ...rangeOf(prefix), timeMs: 0 }, {});
    for (const { author = "(unknown)", bytes } of survey.authors) sums.set(author, (sums.get(author) ?? 0) + bytes);
    reach = reachOf(survey);
  }
  const rows = [...sums].sort(([, a], [, b]) => b - a).map(([name, bytes]) => ({ name, numbers: [bytes] }));
  return rows.length === 0 ? "" : `All clients share one history. ${reach}\n${firstRows(["FILLED BY", "BYTES"], rows)}`;
}

/** Groups the keys by their text up to the next slash after `prefix`. The sizes are those that `maxBytes` limits. */
async function spaceTable(
  client: RawClient,
  parts: readonly string[],
  prefix: string,
  report: Report,
): Promise<string> {
  const groups = new Map<string, { keys: number; bytes: number }>();
  let seen = 0;
  for await (const { key, value } of itemsIn(client, parts)) {
    report(`${(seen += 1)} keys`);
    const folder = folderOf(key, Buffer.byteLength(prefix));
    const name = folder === null ? "(other keys)" : Buffer.from(folder).toString();
    const { keys = 0, bytes = 0 } = groups.get(name) ?? {};
    groups.set(name, { keys: keys + 1, bytes: bytes + quotaBytesOf(key, value.length) });
  }
  const largestFirst = [...groups].sort(([, a], [, b]) => b.bytes - a.bytes);
  const rows = largestFirst.map(([name, { keys, bytes }]) => ({ name, numbers: [keys, bytes] }));
  return firstRows(["PREFIX", "KEYS", "BYTES"], rows);
}

async function* itemsIn(client: RawClient, prefixes: readonly string[]): AsyncGenerator<RangeItem, void> {
  for (const prefix of prefixes)
    for await (const page of pagesOf(client, { ...rangeOf(prefix), revision: 0 }, (query) => client.read(query, {})))
      yield* page.items;
}

function loadTable(loads: readonly ClientLoad[]): string {
  const active = ratesOf(loads).map(({ client, reads, writes, writtenBytes, watches }) => ({
    name: client,
    numbers: [reads, writes, writtenBytes, watches],
  }));
  if (active.length === 0) return `No client sent a request within ${SAMPLE_SECONDS} seconds.\n`;
  return firstRows(["CLIENT", "READS/S", "WRITES/S", "WRITTEN BYTES/S", "NEW WATCHES/S"], active);
}

interface Row {
  readonly name: string;
  readonly numbers: readonly number[];
}

function numberText(number: number): string {
  return number.toLocaleString("en-US");
}

function firstRows(head: readonly string[], rows: readonly Row[]): string {
  const shown = rows.slice(0, MAX_ROWS);
  const table = formatTable(
    head,
    shown.map(({ name, numbers }) => [name, ...numbers.map(numberText)]),
  );
  return rows.length > MAX_ROWS ? `${table}and ${rows.length - MAX_ROWS} smaller ones\n` : table;
}
