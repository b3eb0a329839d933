import { Command, Option } from "commander";
import { processName } from "../client/coordination/with-lock.ts";
import type { Leader } from "../client/coordination/observe-leader.ts";
import type { Lock } from "../client/coordination/held-lock.ts";
import type { Work } from "../client/coordination/locked-task.ts";
import { EitherSignal, untilAborted } from "../base/time/abort-signals.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { type Contest, COMMAND_EXIT_HELP, refuseOwnLock, runContest, ttlOption } from "./holding-commands.ts";
import { healthCheck } from "./child-command/health-check.ts";
import { type Outcome, runWhileHeld } from "./child-command/run-while-held.ts";
import { printNotice } from "./output.ts";
import { requireSeparator } from "./double-dash.ts";
import { serveStatus } from "./child-command/status-server.ts";
import { treatHangupAsReload } from "./child-command/signals.ts";
import { toMs } from "../base/time/clock.ts";
import { parseAddress, parsePageUrl } from "./value-parsers.ts";
import { whileLeading } from "../client/coordination/while-leading.ts";

interface ElectFlags extends EndpointFlags {
  readonly ttl: number;
  readonly value: string;
  readonly listen?: string;
  readonly health?: string;
}

const HELP = `
If this process loses leadership, the command is stopped. It starts again when this process is re-elected.
The environment of the command has SYNOD_LOCK_KEY and SYNOD_FENCING_TOKEN. With them, \`synod kv\` writes only while
this process leads.

Examples:
  synod elect billing -- ./worker
  synod elect billing --listen 127.0.0.1:7070 --health http://127.0.0.1:8080/healthz
`;

export function electCommand(): Command {
  return withEndpoint(new Command("elect"))
    .description("run a command only while this process is the elected leader")
    .argument("<name>", "name of the election")
    .argument("[command...]", "the command with its arguments, after --")
    .addOption(ttlOption("another process can lead if the leader dies"))
    .addOption(
      new Option("--value <text>", "value that identifies this process to others while it leads").default(
        processName(),
        "the host name and the process id",
      ),
    )
    .option("--listen <host:port>", "serve the leader, the fencing token and the time left at GET /", parseAddress)
    .option("--health <url>", "lead only while this URL answers with a 2xx status", parsePageUrl)
    .addHelpText("after", HELP + COMMAND_EXIT_HELP)
    .hook("preAction", requireSeparator)
    .hook("preAction", (self) => treatHangupAsReload(self.processedArgs.at(-1)))
    .action((name: string, command: readonly string[], flags: ElectFlags, self: Command) => {
      if (command.length === 0 && flags.listen === undefined)
        self.error("error: give a command to run, or an address with --listen");
      return runContest(flags.endpoint, `the lock ${name}`, (contest) => campaign(contest, name, command, flags));
    });
}

/** Campaigns again whenever leadership is lost, until the command exits by itself or this process is asked to stop. */
async function campaign(
  contest: Contest,
  name: string,
  command: readonly string[],
  { ttl, value, health, listen }: ElectFlags,
): Promise<number> {
  const { scope, stop } = contest;
  await refuseOwnLock(contest, name);
  const renewWhile = health === undefined ? {} : { renewWhile: healthCheck(health, toMs(ttl)) };
  let leadership: Lock | null = null;
  const own = (): OwnPlace => ({ value, leadership });
  // Aborted to stop campaigning: on a stop signal or a failure, or once the child command has exited by itself, even if
  // the lock is lost right after that.
  const over = new EitherSignal(stop);
  // If the leader cannot be watched, as without the permission, give up the lease. That ends the job as after any loss.
  const fail = (error: Error): void => {
    over.abort(error);
    leadership?.lease.lose(error.message);
  };
  const closeStatus = listen === undefined ? () => {} : await serveElection(contest, name, listen, own, fail);
  let outcome = null as Outcome;
  const lead: Work<string, void> = async (lock, { ended }) => {
    leadership = lock;
    printNotice(`synod: this process leads ${name} with the token ${lock.token}.\n`);
    if (command.length === 0) await untilAborted(ended);
    else outcome = await runWhileHeld(lock, command);
    if (outcome !== null) over.abort();
    else if (lock.lost.aborted) printNotice(`synod: this process no longer leads ${name}.\n`);
  };
  const options = { value, ttlMs: toMs(ttl), signal: over.signal, ...renewWhile };
  await whileLeading(scope, name, lead, options).finally(closeStatus);
  // Without a command, a stop signal is the regular end.
  if (outcome === null && (command.length > 0 || !stop.aborted)) over.signal.throwIfAborted();
  return outcome ?? 0;
}

interface OwnPlace {
  readonly value: string;
  readonly leadership: Lock | null;
}

/**
 * Reports the current leader over HTTP to the application running alongside this process. Returns a function that stops
 * the server.
 */
async function serveElection(
  { scope }: Contest,
  name: string,
  address: string,
  own: () => OwnPlace,
  onFailure: (error: Error) => void,
): Promise<() => void> {
  const closed = new AbortController();
  let leader: Leader | null = null;
  const server = await serveStatus(address, () => {
    const { value, leadership } = own();
    if (leadership?.held !== true) return { name, leads: false, remainingMs: 0, leader };
    // Answer from our own lock. `leader` can still name the previous leader, whose token the application must not use.
    const { key, token, remainingMs } = leadership;
    return { name, leads: true, remainingMs: Math.floor(remainingMs), leader: { value, key, token } };
  });
  printNotice(`synod: GET ${server.url}/ shows the leader of ${name}.\n`);
  const follow = async (): Promise<void> => {
    for await (const next of scope.coordination.watchLeader(name, closed.signal)) leader = next;
  };
  follow().catch(onFailure);
  return () => {
    closed.abort();
    void server.close();
  };
}
