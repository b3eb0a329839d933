import { Command } from "commander";
import { SynodError } from "../base/errors/synod-error.ts";
import { withLock } from "../client/coordination/with-lock.ts";
import { LastTick, RECORD_MS } from "../client/coordination/last-tick.ts";
import type { Lock } from "../client/coordination/held-lock.ts";
import type { HeldScope } from "../client/coordination/locked-task.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { type Contest, EXIT, LOCK_EXIT_HELP, refuseOwnLock, runContest, ttlOption } from "./holding-commands.ts";
import { type Outcome, runWhileHeld } from "./child-command/run-while-held.ts";
import { printable } from "../base/text/printable.ts";
import { toMs } from "../base/time/clock.ts";
import { printNotice } from "./output.ts";
import { requireSeparator } from "./double-dash.ts";
import { parsePeriod, parseSeconds } from "./value-parsers.ts";

interface LockFlags extends EndpointFlags {
  readonly ttl: number;
  /** False with `--no-wait`, undefined if there is no time limit. */
  readonly wait?: number | false;
  readonly onceIn?: number;
}

const HELP = `
The environment of the command has SYNOD_LOCK_KEY and SYNOD_FENCING_TOKEN. With them, \`synod kv\` writes only while the
lock is held. If the command succeeds, synod keeps the lock until the processes that it started have ended too.

--once-in counts from the end of a run. For a schedule, keep it below the interval minus the longest run.

Example: run a nightly job once, although three machines start it
  synod lock --once-in 3600 nightly-backup -- ./backup.sh
`;

/** The limit on how far a recorded success lies in the future. A shorter period of `--once-in` lowers it. */
const MAX_SKEW_MS = 5 * 60_000;

export function lockCommand(): Command {
  return withEndpoint(new Command("lock"))
    .description("run a command while holding a lock")
    .argument("<name>", "name of the lock")
    .argument("<command...>", "the command with its arguments, after --")
    .addOption(ttlOption("the lock is free if its holder dies"))
    .option(
      "--wait <duration>",
      "give up if the lock is not free after this time (default: wait forever)",
      parseSeconds,
    )
    .option("--no-wait", "give up at once if another process holds the lock")
    .option(
      "--once-in <duration>",
      "do nothing if the command has succeeded within this time, here or elsewhere; at most 30 days",
      parsePeriod,
    )
    .addHelpText("after", HELP + LOCK_EXIT_HELP)
    .hook("preAction", requireSeparator)
    .action((name: string, command: readonly string[], flags: LockFlags) =>
      runContest(flags.endpoint, `the lock ${name}`, (contest) => runLocked(contest, name, command, flags)),
    );
}

async function runLocked(
  contest: Contest,
  name: string,
  command: readonly string[],
  flags: LockFlags,
): Promise<number> {
  const { ttl, wait, onceIn } = flags;
  const period = onceIn === undefined ? null : { at: Date.now(), lengthMs: toMs(onceIn) };
  if (wait === undefined) await refuseOwnLock(contest, name);
  const waitMs = wait === undefined ? {} : { waitMs: wait === false ? 0 : toMs(wait) };
  // Keep the child command's exit code here, so that it is returned even if the lock is lost right after the exit.
  let outcome = null as Outcome;
  const work = async (lock: Lock, scope: HeldScope<string>): Promise<void> => {
    const run = (): Promise<Outcome> =>
      runWhileHeld(lock, command, { waitsForJob: true, failsIfStopped: period !== null });
    outcome = await (period === null ? run() : runOnce(lock, scope, run, period));
  };
  try {
    await withLock(contest.scope, name, work, { ttlMs: toMs(ttl), signal: contest.stop, ...waitMs });
  } catch (error) {
    const code = error instanceof SynodError ? error.code : null;
    if (code === "SYNOD_ERR_LOCK_HELD") {
      printNotice(`synod: another process holds the lock ${name}.\n`);
      return wait === false ? EXIT.held : EXIT.timedOut;
    }
    if (code !== "SYNOD_ERR_LOCK_LOST") throw error;
  }
  if (outcome === null) printNotice(`synod: the lock ${name} was lost, so the command was stopped.\n`);
  return outcome ?? EXIT.lost;
}

/** Runs the command and records its outcome, unless it last succeeded later than `lengthMs` before the time `at`. */
async function runOnce(
  lock: Lock,
  scope: HeldScope<string>,
  run: () => Promise<Outcome>,
  { at, lengthMs }: { readonly at: number; readonly lengthMs: number },
): Promise<Outcome> {
  const record = new LastTick(lock, scope, lengthMs);
  const last = await record.read();
  if (last?.outcome === "success" && at - last.savedAt < lengthMs) {
    const earlier = printable(`on ${last.by} at ${new Date(last.savedAt).toISOString()}`);
    // Either clock can be the wrong one, so neither running the command nor skipping it is known to be right.
    if (last.savedAt - Date.now() > Math.min(lengthMs, MAX_SKEW_MS))
      throw new SynodError(
        "SYNOD_ERR_TICK_SKIPPED",
        `The command was not run, because its last success, ${earlier}, lies in the future. ` +
          `Check the clocks. If this machine's is right, delete the key ${record.key}.`,
      );
    printNotice(`synod: nothing to do. The command already succeeded ${earlier}.\n`);
    return 0;
  }
  let code = null as Outcome;
  try {
    await record.run({ at, attempt: 1 }, async () => {
      code = await run();
      if (code === 0) return "success";
      return code === null || scope.ended.aborted ? "unknown" : "failure";
    });
  } catch (error) {
    if (code === null) throw error;
    await record.saveLate(AbortSignal.timeout(RECORD_MS)).catch(() => {
      printNotice(`synod: the end of the command could not be recorded, so it may run again. ${String(error)}\n`);
    });
  }
  return code;
}
