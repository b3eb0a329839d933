import { convertProcessSignalToExitCode } from "node:util";
import { Option } from "commander";
import { RawClient } from "../client/raw-client.ts";
import { closeScope, rootScope, type Scope } from "../client/scope.ts";
import { badRequest } from "../base/input/checks.ts";
import { clientEndpoints, reportOnce } from "./endpoint.ts";
import { reportFailure } from "./exit-codes.ts";
import { printNotice } from "./output.ts";
import { addVariable } from "./child-command/environment.ts";
import { onStopSignal, type StopSignal } from "./child-command/signals.ts";
import { parsePeriod } from "./value-parsers.ts";
import { DEFAULT_TTL_MS } from "../base/defaults.ts";

/** Exit codes of `synod lock` and `synod elect` themselves. Shells and common tools do not use the first three. */
export const EXIT = {
  /** `--no-wait`: somebody else holds the lock. */
  held: 113,
  /** `--wait`: the wait timed out. */
  timedOut: 114,
  /** The lock was lost while the command ran. */
  lost: 115,
  /** Anything else that kept the command from running, as with `timeout` and `env`. */
  failed: 125,
} as const;

const COMMAND_EXITS = `\
  125       synod failed, so it did not start the command, or stopped it
  126, 127  the command cannot be executed, or was not found
  other     the exit code of the command; 128 + N if signal N ended it
synod itself exits with 2 for wrong usage, and with 1 if it refuses a setting
or the platform before it connects.
`;

export const COMMAND_EXIT_HELP = `
Exit codes:
${COMMAND_EXITS}`;

export const LOCK_EXIT_HELP = `
Exit codes:
  113       another process holds the lock (with --no-wait)
  114       the lock was not free in time (with --wait)
  115       the lock was lost while the job ran
  124       the command succeeded, but its processes still ran five minutes later
${COMMAND_EXITS}`;

/** The option --ttl. `event` completes its help text: "time after which …". */
export function ttlOption(event: string): Option {
  return new Option("--ttl <duration>", `time after which ${event}`)
    .argParser(parsePeriod)
    .default(DEFAULT_TTL_MS / 1_000);
}

/** These warnings are printed each time. Others are printed only once. */
const NEWS = new Set([
  "SYNOD_ERR_LOCK_LOST",
  "SYNOD_ERR_KEY_TAKEN",
  "SYNOD_ERR_STILL_RUNNING",
  "SYNOD_ERR_TICK_SKIPPED",
]);

/**
 * The context of a command such as `synod lock`. It uses a `Scope` instead of `SynodClient`, because the watchdog needs
 * the exact times of a lease.
 */
export interface Contest {
  readonly scope: Scope<string>;
  /** Aborted when this process is asked to stop. */
  readonly stop: AbortSignal;
}

/** Runs `work` with a client, and exits with the code that `work` returns. `what` names what it holds: "the lock a". */
export async function runContest(
  endpoint: string | undefined,
  what: string,
  work: (contest: Contest) => Promise<number>,
): Promise<void> {
  const stop = new AbortController();
  const forget = onStopSignal((signal) => stop.abort(signal));
  let scope: Scope<string> | undefined;
  // If the child command calls synod, it should reach the same cluster.
  if (endpoint !== undefined) addVariable("SYNOD_ENDPOINT", endpoint);
  try {
    scope = rootScope(new RawClient({ endpoints: clientEndpoints(endpoint) }));
    const onRetry = reportOnce(printNotice);
    scope.raw.calls.events.on("warning", (warning) => {
      // During shutdown, hide the warning that work is still running. Its advice applies only to the client library.
      if (warning.code === "SYNOD_ERR_STILL_RUNNING" && stop.signal.aborted) return;
      if (NEWS.has(warning.code)) printNotice(`synod: ${warning.code}: ${warning.message}\n`);
      else onRetry(warning);
    });
    process.exitCode = await work({ scope, stop: stop.signal });
  } catch (error) {
    process.exitCode = stop.signal.aborted
      ? convertProcessSignalToExitCode(stop.signal.reason as StopSignal)
      : fail(error);
  } finally {
    forget();
    if (scope !== undefined) await closeScope(scope);
    const lease = scope?.coordination.unrevoked;
    const expiry = lease && `It expires at the latest about ${lease.ttlMs / 1_000} s after the cluster is back.`;
    if (expiry)
      printNotice(`synod: the lease for ${what} was not released: the cluster did not confirm it. ${expiry}\n`);
  }
}

/** Throws if this process runs under the lock `name`. Its holder waits for this process, so both would wait forever. */
export async function refuseOwnLock({ scope, stop }: Contest, name: string): Promise<void> {
  const inherited = process.env["SYNOD_LOCK_KEY"];
  if (inherited?.startsWith(`${name}/`) !== true) return;
  // Ask who holds the lock, because SYNOD_LOCK_KEY can be stale or from another cluster. If the call fails, go on.
  const holder = await scope.coordination.leader(name, { signal: stop }).catch(() => null);
  if (holder?.key === inherited)
    throw badRequest(`This command already runs under the lock ${name} (SYNOD_LOCK_KEY), so it would wait for itself.`);
}

function fail(error: unknown): number {
  reportFailure(error);
  return EXIT.failed;
}
