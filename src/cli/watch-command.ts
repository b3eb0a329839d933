import { once } from "node:events";
import { Command } from "commander";
import { keyDocument, recordDocument } from "../server/http/record-documents.ts";
import { SynodClient } from "../client/client.ts";
import { type Entry, leaseIdOf } from "../client/values/entry.ts";
import { keyBytes } from "../client/values/key-text.ts";
import type { Change } from "../client/watches/change.ts";
import type { WatchedRevision } from "../client/watches/watch.ts";
import { printable, printableJson, showBytes } from "../base/text/printable.ts";
import { timeText } from "../base/text/times.ts";
import type { Client } from "../client/scoped-client.ts";
import { pause } from "../base/time/clock.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { systemClock } from "../base/system/system-clock.ts";
import { clientEndpoints, reportOnce } from "./endpoint.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { parseCount } from "./value-parsers.ts";

/**
 * How long the cluster may take to respond before it counts as unavailable, and how long to wait between two probes.
 */
const OUTAGE_CHECK_MS = 3_000;

interface WatchFlags extends EndpointFlags {
  readonly from?: number;
  readonly current?: true;
  readonly json?: true;
}

export function watchCommand(): Command {
  return withEndpoint(new Command("watch"))
    .description("print each change of the keys with a prefix, until Ctrl-C")
    .argument("[prefix]", "print only changes of keys with this prefix", "")
    .option("--current", "first print the existing keys, as puts")
    .option("--from <revision>", "first print the changes since this revision", parseCount)
    .option("--json", "print one JSON document for each revision")
    .action(watch);
}

async function watch(prefix: string, { endpoint, from, current, json }: WatchFlags): Promise<void> {
  const client = new SynodClient({ endpoints: clientEndpoints(endpoint) });
  const controller = new AbortController();
  const stop = (): void => controller.abort();
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, stop);
  process.stdout.once("error", stop);
  const options = {
    signal: controller.signal,
    ownKeys: true,
    ...(current === true ? { current } : {}),
    ...(from === undefined ? {} : { from }),
  };
  // Print only warnings about reaching a different cluster. `reportOutages` reports connection problems.
  const report = reportOnce();
  client.on("warning", (warning) => {
    if (warning.details?.["cluster"] !== undefined) report(warning);
  });
  void reportOutages(client.bytes(), controller.signal);
  try {
    for await (const revision of client.bytes().watch(prefix, options).revisions()) {
      if (revision.changes.length > 0) await print(json === true ? jsonLine(revision) : textLines(revision), options);
    }
  } finally {
    stop();
    await client.close();
  }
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
async function reportOutages(client: Pick<Client<unknown>, "get">, signal: AbortSignal): Promise<void> {
  let isAway = false;
  while (!signal.aborted) {
    // Probe the cluster by reading an arbitrary key, because any linearizable read needs a leader with a majority.
    const failure = await client.get("synod", { timeoutMs: OUTAGE_CHECK_MS }).then(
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
