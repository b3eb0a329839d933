import { once } from "node:events";
import { Command } from "commander";
import { keyDocument, recordDocument } from "../server/http/record-documents.ts";
import type { RawClient } from "../client/raw-client.ts";
import { rootScope } from "../client/scope.ts";
import { mayPass } from "../client/until-success.ts";
import { type Entry, leaseIdOf } from "../client/values/entry.ts";
import { keyBytes } from "../client/values/key-text.ts";
import type { Change } from "../client/watches/change.ts";
import type { WatchedRevision } from "../client/watches/watch.ts";
import { printable, printableJson, showBytes } from "../base/text/printable.ts";
import { timeText } from "../base/text/times.ts";
import { Client } from "../client/scoped-client.ts";
import { getQuery } from "../store/queries.ts";
import { pause } from "../base/time/clock.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { systemClock } from "../base/system/system-clock.ts";
import { onSignals, onStopSignal } from "./child-command/signals.ts";
import { addVariable } from "./child-command/environment.ts";
import { connectRaw } from "./connect.ts";
import { requireSeparator } from "./double-dash.ts";
import { reportOnce } from "./endpoint.ts";
import type { RunFlags } from "./watch-and-run.ts";
import { type EndpointFlags, requireDirectoryPrefix, withEndpoint } from "./shared-options.ts";
import { parseCount, parseSeconds } from "./value-parsers.ts";

/**
 * How long the cluster may take to respond before it counts as unavailable, and how long to wait between two probes.
 */
const OUTAGE_CHECK_MS = 3_000;

interface WatchFlags extends EndpointFlags, RunFlags {
  readonly from?: number;
  readonly current?: true;
  readonly json?: true;
}

const HELP = `
A command runs at the start and after each burst of changes, never twice at once. Its standard input has one JSON
document: {"revision":7,"changed":["config/a"],"keys":{"config/a":"1","config/b":{"base64":"/w=="}}}

Example: keep nginx's configuration up to date
  synod watch nginx/ --dir /etc/nginx/conf.d -- nginx -s reload
`;

export function watchCommand(): Command {
  return withEndpoint(new Command("watch"))
    .description("print each change of the keys with a prefix, or run a command after it, until Ctrl-C")
    .argument("[prefix]", "follow only keys with this prefix", "")
    .argument("[command...]", "run this instead of printing; put -- before it")
    .option("--current", "first print the existing keys, as puts")
    .option("--from <revision>", "first print the changes since this revision", parseCount)
    .option("--json", "print one JSON document for each revision")
    .option("--dir <dir>", "keep one file for each key in this directory, instead of printing")
    .option(
      "--debounce <duration>",
      "run once no key has changed for this time, or after ten times that",
      parseSeconds,
      0.25,
    )
    .addHelpText("after", HELP)
    .action(watch);
}

async function watch(prefix: string, command: string[], flags: WatchFlags, self: Command): Promise<void> {
  const runs = command.length > 0 || flags.dir !== undefined;
  if (command.length > 0) requireSeparator(self);
  if (flags.dir !== undefined) requireDirectoryPrefix(prefix, self);
  for (const name of runs ? ["current", "from", "json"] : ["debounce"])
    if (self.getOptionValueSource(name) === "cli")
      self.error(`error: --${name} ${runs ? "does not go with" : "needs"} a command or --dir`);
  if (flags.endpoint !== undefined) addVariable("SYNOD_ENDPOINT", flags.endpoint);
  // Print only the warnings that `reportOutages` does not: about another cluster, and about a mirror that is refused.
  const report = reportOnce();
  await using client = connectRaw(flags.endpoint, (warning) => {
    if (warning.details?.["cluster"] !== undefined || (runs && !mayPass(warning))) report(warning);
  });
  const controller = new AbortController();
  const [stop, { signal }] = [(): void => controller.abort(), controller];
  using cleanUp = new DisposableStack();
  cleanUp.defer(runs ? onStopSignal(stop) : onSignals(["SIGINT", "SIGTERM"], stop));
  cleanUp.defer(stop);
  void reportOutages(client, prefix, signal);
  try {
    if (runs) return await (await import("./watch-and-run.ts")).watchAndRun(client, prefix, command, flags, signal);
    process.stdout.once("error", stop);
    await printChanges(client, prefix, flags, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

async function printChanges(client: RawClient, prefix: string, flags: WatchFlags, signal: AbortSignal): Promise<void> {
  const { from, current, json } = flags;
  const options = { signal, ownKeys: true, ...(current && { current }), ...(from !== undefined && { from }) };
  for await (const revision of new Client(rootScope(client)).bytes().watch(prefix, options).revisions())
    if (revision.changes.length > 0) await print(json === true ? jsonLine(revision) : textLines(revision), options);
}

/** Waits for the output to drain, so that the watch does not buffer changes in memory. */
async function print(text: string, { signal }: { readonly signal: AbortSignal }): Promise<void> {
  if (!process.stdout.write(text)) await once(process.stdout, "drain", { signal }).catch(() => {});
}

/** Formats one revision's changes as a line of JSON, in the format of `GET /v1/watch`. */
function jsonLine({ revision, changes }: WatchedRevision<Uint8Array>): string {
  return `${printableJson({ revision, changes: changes.map(changeDocument) })}\n`;
}

function changeDocument(change: Change<Uint8Array>): object {
  const { type, key, previous, timeMs, author } = change;
  return {
    type,
    ...keyDocument(keyBytes(key, "key")),
    ...(change.type === "delete" ? { timeMs, author } : entryDocument(change)),
    ...(previous === null ? {} : { previous: entryDocument(previous) }),
  };
}

function entryDocument(entry: Entry<Uint8Array>): object {
  return recordDocument({ ...entry, lease: leaseIdOf(entry.lease) });
}

/** One line for each change: `12 put config/color "red" by token:deploy at 2026-01-31T12:00:00.000Z`. */
function textLines({ changes }: WatchedRevision<Uint8Array>): string {
  return changes
    .map(({ type, revision, key, value, timeMs, author }) => {
      const fields = [String(revision), type.padEnd("delete".length), printable(showBytes(keyBytes(key, "key")))];
      if (value !== null) fields.push(quoted(value));
      if (author !== undefined) fields.push(`by ${printable(author)}`);
      if (timeMs !== undefined) fields.push(`at ${timeText(timeMs)}`);
      return `${fields.join("  ")}\n`;
    })
    .join("");
}

/** The value in quotes on one line, or its size if it is binary. */
function quoted(value: Uint8Array): string {
  const document = keyDocument(value);
  return "key" in document ? printableJson(document.key) : `(${value.length} bytes)`;
}

/**
 * Reports on standard error when the cluster becomes unavailable and when it is back, until `signal` is aborted.
 * Otherwise, in a command that waits for changes, an outage would look like a period without changes.
 */
async function reportOutages(client: RawClient, prefix: string, signal: AbortSignal): Promise<void> {
  let isAway = false;
  while (!signal.aborted) {
    // Probe the cluster by reading a key that the watch may read, because any linearizable read needs a leader with a majority.
    const failure = await client.read(getQuery(Buffer.from(prefix || "synod")), { timeoutMs: OUTAGE_CHECK_MS }).then(
      () => null,
      (error: unknown) => error,
    );
    if (signal.aborted) return;
    if (failure !== null && !isAway) process.stderr.write(`synod: still trying. ${textOf(failure)}\n`);
    if (failure === null && isAway) process.stderr.write("synod: the cluster answers again.\n");
    isAway = failure !== null;
    await pause(systemClock, OUTAGE_CHECK_MS, signal);
  }
}

function textOf(error: unknown): string {
  return error instanceof SynodError ? `${error.code}: ${error.message}` : String(error);
}
