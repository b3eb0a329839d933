import { Command } from "commander";
import { MAX_RANGE_LIMIT } from "../api/client-protocol.ts";
import { byName, companionsIn, type ListedLock, locksOf } from "../api/lock-list.ts";
import type { RawClient } from "../client/raw-client.ts";
import { keyFromText } from "../store/key.ts";
import { leaseToText } from "../store/leases/lease-text.ts";
import { offerOf } from "../store/locks/recipe-names.ts";
import { keyText } from "../client/values/key-text.ts";
import type { ListedContender, LocksPage, LocksQuery } from "../store/queries.ts";
import { tenureText } from "../console/tenure-text.ts";
import { connectRaw } from "./connect.ts";
import { printableJson, showBytes } from "../base/text/printable.ts";
import type { Report } from "../base/text/progress.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { withProgress } from "./progress.ts";
import { formatTable } from "./table.ts";

const HEAD = ["LOCK", "KIND", "STATE", "SINCE", "CLIENT", "TOKEN", "LEASE", "VALUE"];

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
  else process.stdout.write(formatTable(HEAD, documents.flatMap(rowsOf)));
}

function documentOf({ lock, title, holders, waiters }: ListedLock, companionsOf: ReturnType<typeof companionsIn>) {
  const describe = ({ key, token, lease, value, author, joinedMs, heldSinceMs, orEarlier }: ListedContender) => ({
    key: keyText(key),
    token,
    lease: leaseToText(lease),
    value: showBytes(value),
    author,
    joinedMs,
    heldSinceMs,
    orEarlier,
    ...(title.kind === "worker" && offerOf(showBytes(value))),
    with: companionsOf(lock, lease),
  });
  return { ...title, holders: holders.map(describe), waiters: waiters.map(describe) };
}

function rowsOf({ name, kind, limit, partition, holders, waiters }: ReturnType<typeof documentOf>): string[][] {
  const what = limit !== undefined ? `${kind} of ${limit}` : partition !== undefined ? `${kind} ${partition}` : kind;
  return [...holders, ...waiters].map(({ token, lease, value, with: others, author = "-", ...tenure }, place) => [
    name,
    others.length === 0 ? what : `${what}, with ${others.join(", ")}`,
    place < holders.length ? "holds" : "waits",
    tenureText(tenure, place < holders.length),
    author,
    String(token),
    lease,
    value,
  ]);
}

/** Reads all pages of the list, at one revision. */
async function findLocks(client: RawClient, prefix: string, report: Report): Promise<ListedLock[]> {
  const found: ListedContender[] = [];
  const list = { type: "locks", prefix: keyFromText(prefix), limit: MAX_RANGE_LIMIT, brief: false } as const;
  for (let query: LocksQuery = { ...list, revision: 0 }; ;) {
    const { revision, contenders, next }: LocksPage = await client.read<"locks">(query, {});
    report(`${found.push(...contenders)} holders and waiters`);
    if (next === null) return locksOf(found).sort(byName);
    query = { ...list, revision, from: next };
  }
}
