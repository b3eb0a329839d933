import { Command } from "commander";
import type { SynodClient } from "../client/client.ts";
import { leaseToText } from "../api/lease-text.ts";
import { lockNameOf } from "../client/coordination/contender-keys.ts";
import { leaseIdOf } from "../client/values/entry.ts";
import { connect } from "./connect.ts";
import { clientEndpoints } from "./endpoint.ts";
import { queuesIn } from "./inspect/locks.ts";
import { type EndpointFlags, withEndpoint } from "./options.ts";
import { type Report, withProgress } from "./progress.ts";
import { formatTable, printableJson, showBytes } from "./table.ts";

interface Contender {
  readonly key: string;
  readonly token: number;
  readonly lease: string;
  readonly value: string;
}

export function locksCommand(): Command {
  return withEndpoint(new Command("locks"))
    .description("list locks and elections, with their holders and waiters")
    .argument("[prefix]", "list only locks whose names have this prefix", "")
    .option("--json", "print one JSON document for each lock")
    .action(showLocks);
}

async function showLocks(prefix: string, { endpoint, json }: EndpointFlags & { readonly json?: true }): Promise<void> {
  await using client = connect(clientEndpoints(endpoint));
  const locks = await withProgress("looking for locks", (report) => findLocks(client, prefix, report));
  if (json === true) {
    for (const [name, [holder, ...waiters]] of locks)
      process.stdout.write(`${printableJson({ name, holder, waiters })}\n`);
    return;
  }
  const rows = locks.flatMap(([name, queue]) =>
    queue.map(({ token, lease, value }, place) => [name, place === 0 ? "holds" : "waits", String(token), lease, value]),
  );
  process.stdout.write(formatTable(["LOCK", "STATE", "TOKEN", "LEASE", "VALUE"], rows));
}

/** The queue of each lock at one moment, with the holder first. It fetches no values but those of contenders. */
async function findLocks(client: SynodClient, prefix: string, report: Report): Promise<[string, Contender[]][]> {
  const { revision, count } = await client.range(prefix, { only: "count", ownKeys: true });
  const contenders = [];
  let seen = 0;
  for await (const entry of client.list(prefix, { only: "keys", revision, ownKeys: true })) {
    report(`${(seen += 1)} of ${count} keys`);
    const lease = leaseIdOf(entry.lease);
    if (lockNameOf(entry.key, lease) === null) continue;
    const stored = await client.bytes().get(entry.key, { revision });
    contenders.push({ ...entry, lease, value: stored === null ? "" : showBytes(stored.value) });
  }
  return queuesIn(contenders, (folder) => folder.startsWith(prefix)).map(([name, queue]) => [
    name,
    queue.map(({ key, createRevision: token, lease, value }) => ({ key, token, lease: leaseToText(lease), value })),
  ]);
}
