import { Command } from "commander";
import type { SynodClient } from "../client/client.ts";
import { keyBytes } from "../client/values/key-text.ts";
import { connect } from "./connect.ts";
import type { ClientLoad } from "../api/types.ts";
import { quotaBytesOf } from "../base/limits.ts";
import { clientEndpoints } from "./endpoint.ts";
import { folderOf } from "../console/server/folders.ts";
import { loadOf, ratesOf, SAMPLE_SECONDS } from "../console/server/load.ts";
import type { Report } from "../base/text/progress.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { formatTable } from "./table.ts";
import { withProgress } from "./progress.ts";

const MAX_ROWS = 20;

export function usageCommand(): Command {
  return withEndpoint(new Command("usage"))
    .description("show which prefixes take the space, and which clients cause the load")
    .argument("[prefix]", "look inside this prefix", "")
    .action(showUsage);
}

async function showUsage(prefix: string, { endpoint }: EndpointFlags): Promise<void> {
  const endpoints = clientEndpoints(endpoint);
  await using client = connect(endpoint);
  // Wait for the cluster first, because `loadOf` does not retry.
  await client.status();
  // Measure the clients' requests before scanning the keys, so that this command's own reads are not counted.
  const loads = await Promise.allSettled(endpoints.map(loadOf));
  process.stdout.write(`${await withProgress("reading the keys", (report) => spaceTable(client, prefix, report))}\n`);
  const measured = loads.flatMap((load) => (load.status === "fulfilled" ? [load.value] : []));
  const members = new Map(measured.map(({ member, clients }) => [member, clients]));
  if (members.size > 0)
    process.stdout.write(`The load on ${[...members.keys()].join(", ")}:\n${loadTable([...members.values()].flat())}`);
  loads.forEach((load, index) => {
    if (load.status === "rejected")
      process.stderr.write(`The load of ${endpoints[index]} is not included: ${(load.reason as Error).message}\n`);
  });
}

/** Groups the keys by their text up to the next slash after `prefix`. The sizes are those that `maxBytes` limits. */
async function spaceTable(client: SynodClient, prefix: string, report: Report): Promise<string> {
  const groups = new Map<string, { keys: number; bytes: number }>();
  let seen = 0;
  for await (const entry of client.bytes().list(prefix, { ownKeys: true })) {
    report(`${(seen += 1)} keys`);
    const key = keyBytes(entry.key, "key");
    const folder = folderOf(key, Buffer.byteLength(prefix));
    const name = folder === null ? "(other keys)" : Buffer.from(folder).toString();
    const { keys = 0, bytes = 0 } = groups.get(name) ?? {};
    groups.set(name, { keys: keys + 1, bytes: bytes + quotaBytesOf(key, entry.value.length) });
  }
  const largestFirst = [...groups].sort(([, a], [, b]) => b.bytes - a.bytes);
  const rows = largestFirst.map(([name, { keys, bytes }]) => ({ name, numbers: [keys, bytes] }));
  return firstRows(["PREFIX", "KEYS", "BYTES"], rows);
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

function firstRows(head: readonly string[], rows: readonly Row[]): string {
  const shown = rows.slice(0, MAX_ROWS);
  const table = formatTable(
    head,
    shown.map(({ name, numbers }) => [name, ...numbers.map((each) => each.toLocaleString("en-US"))]),
  );
  return rows.length > MAX_ROWS ? `${table}and ${rows.length - MAX_ROWS} smaller ones\n` : table;
}
