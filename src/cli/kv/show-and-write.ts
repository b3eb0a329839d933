// What `synod kv apply`, `import` and `revert` do once they have compared: show the plan, and write it.
import type { LockGuard } from "../../api/conditional-write.ts";
import { type Kind, kindOf, type Plan } from "../../kv/apply/plan.ts";
import { fitsOneTransaction, PlanWriter } from "../../kv/apply/plan-writer.ts";
import { unifiedDiff } from "../../kv/apply/unified-diff.ts";
import { hasCode, SynodError } from "../../base/errors/synod-error.ts";
import { ignoredSignals } from "../../base/system/nohup.ts";
import { count } from "../../base/text/printable.ts";
import { orAborted } from "../../base/time/abort-signals.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { reportPartialFailure } from "../exit-codes.ts";
import { writeOutput } from "../output.ts";
import { withProgress } from "../progress.ts";
import type { GuardFlags } from "./calls.ts";

/** With a limit on keys, a longer diff of one key is left out too. */
const BRIEF_CHARACTERS = 4_000;
const BRIEF_KEYS = 10;
const RUN_AGAIN = "Run the same command again to see and write the rest.";

export interface PlanFlags extends GuardFlags {
  readonly limit?: number;
  readonly dryRun?: true;
  readonly yes?: true;
}

/** Standard output has the diff, so notes about it go to standard error. */
export function note(line: string): void {
  process.stderr.write(`${line}\n`);
}

/** How many keys of each kind an import or a revert shows. */
export function limitOf({ limit, dryRun }: PlanFlags): number {
  return limit ?? (dryRun ? Infinity : BRIEF_KEYS);
}

/** Prints the diff of up to `limit` keys of each kind, and then their numbers. */
export async function showPlan(plan: Plan, limit = Infinity): Promise<void> {
  const seen: Record<Kind, number> = { create: 0, change: 0, delete: 0 };
  let text = "";
  for await (const edit of plan.edits()) {
    if ((seen[kindOf(edit)] += 1) > limit) continue;
    const { head, body } = unifiedDiff(edit);
    text += head + (limit === Infinity || body.length <= BRIEF_CHARACTERS ? body : "(long; --dry-run shows it)\n");
    if (text.length < BRIEF_CHARACTERS) continue;
    if (!(await writeOutput(text))) limit = 0;
    text = "";
  }
  await writeOutput(text);
  const { create, change, delete: deleted } = plan.counts;
  const isCut = limit > 0 && Math.max(create, change, deleted) > limit;
  const rest = isCut ? ` The diff shows ${limit} of each kind, and --dry-run shows all.` : "";
  note(`${count(create, "key")} to create, ${change} to change, ${deleted} to delete.${rest}`);
}

/** Tells the user if the plan needs several transactions. Call this before asking for confirmation. */
export async function announceSteps(plan: Plan, guards: readonly LockGuard[]): Promise<void> {
  if (!(await fitsOneTransaction(plan, guards)))
    note("That is too much for one transaction, so clients see the keys change in several steps.");
}

interface Writing {
  readonly guards: readonly LockGuard[];
  /** Aborts if the client moves to another cluster, for which the plan would be wrong. */
  readonly clusterLeft: AbortSignal;
  /** Whether to give up the single transaction if the cluster is too full for it, and delete first. */
  readonly deletesFirst?: boolean;
  /** Advice to print if the writing stops early. */
  readonly advice?: string;
  readonly onStop?: (writer: PlanWriter) => Promise<void>;
}

/** Writes a plan. If that stops early, it reports how far the `command` got, and resolves with null. */
export async function writePlan(
  command: string,
  client: RawClient,
  plan: Plan,
  { guards, clusterLeft, deletesFirst = false, advice = RUN_AGAIN, onStop }: Writing,
): Promise<PlanWriter | null> {
  const writer = new PlanWriter(client, plan, guards);
  const atOnce = await fitsOneTransaction(plan, guards);
  const state = (isExact: boolean): string =>
    `The ${command} stopped after ${isExact ? "" : "at least "}${writer.written} of ${count(plan.size, "key")}. ${advice}`;
  const interrupted = new AbortController();
  const interrupt = (name: string): void => interrupted.abort(name);
  const stops = (["SIGINT", "SIGTERM", "SIGHUP"] as const).filter((name) => !ignoredSignals.has(name));
  for (const name of stops) process.on(name, interrupt);
  const signal = AbortSignal.any([clusterLeft, interrupted.signal]);
  const run = (inOne: boolean): Promise<void> =>
    withProgress("writing", (report) =>
      orAborted(
        writer.run(inOne, signal, () => report(`${writer.written} of ${plan.size} keys`)),
        interrupted.signal,
      ),
    );
  try {
    await run(atOnce).catch((error: unknown) => {
      if (!(atOnce && deletesFirst && hasCode(error, "SYNOD_ERR_NO_SPACE"))) throw error;
      note("The cluster is too full for one transaction, so this deletes first.");
      return run(false);
    });
    return writer;
  } catch (error) {
    await onStop?.(writer);
    if (interrupted.signal.aborted)
      await new Promise((resolve) => process.stderr.write(`\n${state(false)}\n`, resolve));
    else
      process.exitCode = reportPartialFailure(error, state(error instanceof SynodError && !error.kind.outcomeUnknown));
    return null;
  } finally {
    for (const name of stops) process.off(name, interrupt);
    if (interrupted.signal.aborted) process.kill(process.pid, interrupted.signal.reason);
  }
}
