import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { Command, Option } from "commander";
import { systemClock } from "../base/system/system-clock.ts";
import { checkWrites } from "../chaos/check-writes.ts";
import { onStopSignal } from "./child-command/signals.ts";
import { connect } from "./whole-clients.ts";
import { MemberClient } from "../engine/calls/member-client.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { findingsIn } from "../client/admin/describe-health.ts";
import { toMs } from "../base/time/clock.ts";
import { callMember } from "./endpoint.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { parseSeconds } from "./value-parsers.ts";
import { withProgress } from "./progress.ts";

/** How long one request may take, and the pause before the next. */
const ASK_MS = 10_000;
const POLL_MS = 250;

interface CheckFlags extends EndpointFlags {
  readonly wait: number;
  readonly follow?: true;
}

export function checkCommand(): Command {
  return withEndpoint(new Command("check"))
    .description("write, read and delete a test key, and check the health of all members")
    .option("--wait <duration>", "how long to wait for the cluster to serve and be healthy", parseSeconds, 30)
    .addOption(
      new Option("--follow", "instead, keep writing one key, and report pauses and lost writes").conflicts("wait"),
    )
    .action((flags: CheckFlags) => (flags.follow ? follow(flags) : check(flags)));
}

async function follow({ endpoint }: CheckFlags): Promise<void> {
  await using client = connect(await callMember(endpoint, async (url) => url));
  const stop = new AbortController();
  const forget = onStopSignal(() => stop.abort());
  const print = (line: string): void => void process.stdout.write(`${new Date().toISOString()} ${line}\n`);
  await checkWrites({ client, clock: systemClock, signal: stop.signal, print }).finally(forget);
}

async function check({ endpoint, wait }: CheckFlags): Promise<void> {
  const untilMs = performance.now() + toMs(wait);
  const url = await callMember(endpoint, async (chosen) => chosen, { forMs: toMs(wait) });
  // With `--wait 0`, or with little of the wait left, the write still gets the timeout of one request.
  await checkKey(url, Math.max(Math.ceil(untilMs - performance.now()), Math.min(toMs(wait) || ASK_MS, ASK_MS)));
  const member = new MemberClient(url, { timeoutMs: ASK_MS });
  await withProgress("waiting for all members to be healthy", () => checkMembers(member, untilMs));
}

/**
 * Waits until all members are healthy. A cluster with an unhealthy member serves, but may not survive another failure.
 */
async function checkMembers(client: MemberClient, untilMs: number): Promise<void> {
  for (;;) {
    const found = await client.members().then(findingsIn, (error: Error) => error.message);
    if (found === "") return;
    if (performance.now() >= untilMs)
      throw new SynodError("SYNOD_ERR_UNHEALTHY", `The cluster serves requests, but is not healthy. ${found}`);
    await pause(POLL_MS);
  }
}

async function checkKey(url: string, waitMs: number): Promise<void> {
  await using client = connect(url);
  const key = `synod/check/${randomUUID()}`;
  // The client retries until the call times out, so a long timeout on the first write waits for a cluster that is
  // starting.
  const { revision } = await timed("wrote", key, () => client.put(key, key, { prevRevision: 0, timeoutMs: waitMs }));
  const record = await timed("read", key, () => client.get(key));
  if (record?.modRevision !== revision || record.value !== key) {
    throw new SynodError(
      "SYNOD_ERR_WRITE_LOST",
      `Stale read: ${key} was written at revision ${revision}, but a later read did not return that write.`,
    );
  }
  await timed("deleted", key, () => client.delete(key, { prevRevision: revision }));
}

async function timed<T>(done: string, key: string, call: () => Promise<T>): Promise<T> {
  const startMs = performance.now();
  const result = await withProgress("waiting for the cluster", call);
  process.stdout.write(`${done} ${key} in ${(performance.now() - startMs).toFixed(1)} ms\n`);
  return result;
}
