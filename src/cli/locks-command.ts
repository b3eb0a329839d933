import { Command } from "commander";
import type { LeaseId } from "../api/types.ts";
import { rangeOf } from "../api/bytes.ts";
import type { RawClient } from "../client/raw-client.ts";
import { leaseToText } from "../store/leases/lease-text.ts";
import { lockNameOf } from "../store/locks/lock-keys.ts";
import { offerOf } from "../store/locks/recipe-names.ts";
import { keyText } from "../client/values/key-text.ts";
import { pagesOf } from "../api/pages.ts";
import { getQuery } from "../store/queries.ts";
import { connectRaw } from "./connect.ts";
import { companionsIn, type Queue, queuesIn } from "../client/coordination/lock-listing.ts";
import { printableJson, showBytes } from "../base/text/printable.ts";
import type { Report } from "../base/text/progress.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { withProgress } from "./progress.ts";
import { formatTable } from "./table.ts";

interface Contender {
  readonly key: string;
  readonly createRevision: number;
  readonly lease: LeaseId;
  readonly value: string;
}

export function locksCommand(): Command {
  return withEndpoint(new Command("locks"))
    .description("list locks, elections, semaphores and partitions, with their holders and waiters")
    .argument("[prefix]", "list only locks whose names have this prefix", "")
    .option("--json", "print one JSON document for each lock")
    .action(showLocks);
}

async function showLocks(prefix: string, { endpoint, json }: EndpointFlags & { readonly json?: true }): Promise<void> {
  await using client = connectRaw(endpoint);
  const locks = await withProgress("looking for locks", (report) => findLocks(client, prefix, report));
  const companionsOf = companionsIn(locks);
  const documents = locks.map((queue) => documentOf(queue, companionsOf));
  if (json === true) for (const each of documents) process.stdout.write(`${printableJson(each)}\n`);
  else
    process.stdout.write(formatTable(["LOCK", "KIND", "STATE", "TOKEN", "LEASE", "VALUE"], documents.flatMap(rowsOf)));
}

function documentOf(
  { lock, part, limit, holders, waiters }: Queue<Contender>,
  companionsOf: ReturnType<typeof companionsIn>,
) {
  const describe = ({ key, createRevision: token, lease, value }: Contender) => ({
    key,
    token,
    lease: leaseToText(lease),
    value,
    ...(part?.kind === "worker" && offerOf(value)),
    with: companionsOf(lock, lease),
  });
  return {
    name: part?.name ?? lock,
    kind: part?.kind === "limit" ? "semaphore" : (part?.kind ?? "lock"),
    ...(part?.kind === "limit" && { limit }),
    ...(part?.kind === "partition" && { partition: part.id }),
    holders: holders.map(describe),
    waiters: waiters.map(describe),
  };
}

function rowsOf({ name, kind, limit, partition, holders, waiters }: ReturnType<typeof documentOf>): string[][] {
  const what = limit !== undefined ? `${kind} of ${limit}` : partition !== undefined ? `${kind} ${partition}` : kind;
  return [...holders, ...waiters].map(({ token, lease, value, with: others }, place) => [
    name,
    others.length === 0 ? what : `${what}, with ${others.join(", ")}`,
    place < holders.length ? "holds" : "waits",
    String(token),
    lease,
    value,
  ]);
}

/**
 * Lists each lock's holder and waiters, in order, at one revision. Scans keys only, and fetches just the locks' values.
 */
async function findLocks(client: RawClient, prefix: string, report: Report): Promise<Queue<Contender>[]> {
  const range = { ...rangeOf({ prefix }), revision: 0, only: "keys", leasedOnly: true } as const;
  const contenders = [];
  for await (const { items, revision, count } of pagesOf(client, range, (query) => client.read(query, {}))) {
    for (const [index, item] of items.entries()) {
      report(`${count - index} keys left`);
      if (lockNameOf(item.key, item.lease) === null) continue;
      const [stored = item] = (await client.read(getQuery(item.key, revision), {})).items;
      contenders.push({ ...item, key: keyText(item.key), value: showBytes(stored.value) });
    }
  }
  return queuesIn(contenders, (directory) => directory.startsWith(prefix));
}
