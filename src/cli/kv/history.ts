import type { Command } from "commander";
import { rangeOf } from "../../api/bytes.ts";
import { MAX_RANGE_LIMIT } from "../../api/client-protocol.ts";
import { badRequest } from "../../base/input/checks.ts";
import { count } from "../../base/text/printable.ts";
import type { ArchivedWrites, WritesRequest } from "../../kv/revert/archived-writes.ts";
import { recentChanges, survivingWrites } from "../../kv/revert/recent-changes.ts";
import { reachOf } from "../../kv/revert/revision-at.ts";
import { type LoggedWrite, selectWrites } from "../../kv/revert/write-log.ts";
import type { KubernetesFlags } from "../../kubernetes/connect-to-pods.ts";
import { connectRaw } from "../connect.ts";
import { writeOutput } from "../output.ts";
import { narrator, withProgress } from "../progress.ts";
import type { EndpointFlags } from "../shared-options.ts";
import { clusterOf } from "./calls.ts";
import { revertLine } from "./revert-line.ts";

interface HistoryFlags extends EndpointFlags, Partial<KubernetesFlags> {
  readonly limit: number;
  /** In milliseconds since 1970. */
  readonly since?: number;
  readonly archive?: string;
  readonly cluster?: string;
}

const SURVIVORS = "Of the writes before the history, only the versions that were current at its beginning remain:\n";

export async function history(prefix: string, flags: HistoryFlags, command: Command): Promise<void> {
  const { limit, since: sinceMs = 0 } = flags;
  const selection = { range: rangeOf(prefix), limit, sinceMs };
  await using client = connectRaw(flags.endpoint);
  const query = { type: "history", ...selection.range, timeMs: Math.max(0, sinceMs - 1) } as const;
  const survey = await client.read(query, {});
  const cluster = await clusterOf(client);
  const request = { cluster: flags.cluster ?? cluster, prefix, limit, sinceMs, before: Number.MAX_SAFE_INTEGER };
  if (!request.cluster.startsWith(cluster)) return showOtherCluster(request, flags);
  const start = survey.lastEarlier > 0 ? survey.firstLater : survey.oldest;
  const live = await withProgress("reading the history", (report) => recentChanges(client, selection, start, report));
  const oldest = live.first > start ? live.first : survey.oldest;
  const isWhole = oldest === 1 || (survey.lastEarlier > 0 && live.first === start);
  const archived = isWhole ? null : await fromArchive({ ...request, before: oldest }, flags);
  const shown = selectWrites([...(archived?.shown ?? []), ...live.shown], limit);
  const total = live.total + (archived?.total ?? 0);
  const room = isWhole ? 0 : Math.min(limit - total, MAX_RANGE_LIMIT);
  const reach = { oldest, before: archived?.spans[0]?.first ?? oldest };
  const { shown: older = [] } = room > 0 ? await survivingWrites(client, { ...selection, limit: room }, reach) : {};
  await writeOutput([...texts(shown), ...(older.length > 0 ? [SURVIVORS] : []), ...texts(older)].join("\n"));

  const firstMs = live.first === start ? survey.firstMs : undefined;
  const revert = revertLine(command, prefix, "--revision", "BEFORE", "--if-cluster", cluster);
  const notes = [
    `Found ${count(total, "write")} to these keys in the history. ${reachOf({ oldest, firstMs })}`,
    archived && `Of the revisions before it, the archive gave ${spansOf(archived)}.`,
    !isWhole && !archived && "Older writes are compacted. To see them, add --archive, or --since with --kubernetes.",
    survey.firstLater < survey.lastEarlier && "A leader's clock went back, so some times are before --since.",
    sinceMs > 0 && survey.lastEarlier === 0 && "A write whose time is unknown may be older than --since.",
    total > shown.length && "These are the latest and the largest. For more, raise --limit.",
    total > 0 && `To undo a write and all later ones, give its revision minus 1 as BEFORE: ${revert}`,
    total > 0 && oldest > 1 && `A BEFORE below ${oldest} needs an archive.`,
  ];
  process.stderr.write(`\n${notes.filter(Boolean).join("\n")}\n`);
}

/**
 * Prints the writes of the cluster in --cluster from its archive alone, because the endpoint has only its own cluster's
 * history.
 */
async function showOtherCluster(request: WritesRequest, flags: HistoryFlags): Promise<void> {
  const archived = await fromArchive(request, { since: 0, ...flags });
  if (archived === null) throw badRequest("--cluster needs --archive or --kubernetes.");
  await writeOutput(texts(archived.shown).join("\n"));
  process.stderr.write(`\nFound ${count(archived.total, "write")} to these keys in revisions ${spansOf(archived)}.\n`);
}

/** The text of each write, newest first. */
function texts(writes: readonly LoggedWrite[]): string[] {
  return writes.map(({ text }) => text).toReversed();
}

function spansOf({ spans }: ArchivedWrites): string {
  return spans.map(({ first, last }) => `${first} to ${last}`).join(", ") || "none";
}

/**
 * Reads the requested writes from an archive. Null if no archive was named. Reading the archive of a cluster on
 * Kubernetes needs a Job, so that happens only with --since.
 */
async function fromArchive(
  request: WritesRequest,
  flags: Partial<KubernetesFlags> & { readonly archive?: string | undefined; readonly since?: number },
): Promise<ArchivedWrites | null> {
  const { archive, kubernetes, since } = flags;
  if (archive !== undefined)
    return (await import("../../kv/revert/archived-writes.ts")).archivedWrites(archive, request, narrator);
  if (kubernetes === undefined || since === undefined) return null;
  const { writesInJob } = await import("../../kubernetes/archived-keys.ts");
  const job = { ...flags, kubernetes, prefix: request.prefix, say: narrator.say };
  return withProgress("reading the archive", (report) => writesInJob(job, request, report));
}
