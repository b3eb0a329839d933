import { randomInt } from "node:crypto";
import { MessageChannel } from "node:worker_threads";
import { SynodError } from "../../base/errors/synod-error.ts";
import { aFunction, integerFrom, matching, object, optional } from "../../base/input/checks.ts";
import { LAST_SEED } from "../../simulation/simulator/plan.ts";
import { defineMachine, type Machine } from "../machine.ts";
import { isSame } from "./difference.ts";
import type { SimulateOptions, SimulateReport } from "./options.ts";
import { type Failed, type Passed, run } from "./run.ts";

export type { Routine, SimulatedClient, SimulateOptions, SimulateReport } from "./options.ts";

const checkOptions = object<SimulateOptions>(
  {
    commands: matching(
      "a function, or a list that is not empty",
      (value) => typeof value === "function" || (Array.isArray(value) && value.length > 0),
    ),
    invariant: optional(aFunction),
    seed: optional(integerFrom(0, LAST_SEED)),
    runs: optional(integerFrom(1)),
  },
  ["commands"],
);

/**
 * Runs a machine on simulated clusters, under crashes, partitions and snapshots. It needs no sockets, files or timers.
 *
 * @example
 *   await simulate(counter, { commands: ({ integer }) => integer(1, 9), invariant: ({ count }) => count >= 0 });
 *
 * @throws `SYNOD_ERR_SIMULATION` if it finds a mistake, or if no command changes the state. The message tells the
 *   story, and `details.seed` repeats it.
 * @throws `SYNOD_ERR_BAD_REQUEST` if an option is wrong.
 */
export async function simulate<State, Command, Result, Q>(
  machine: Machine<State, Command, Result, Q>,
  options: NoInfer<SimulateOptions<State, Command, Result, Q>>,
): Promise<SimulateReport> {
  defineMachine(machine as never);
  const checked = checkOptions(options, "options");
  // Drain promises with a MessageChannel: its message arrives after all continuations, and fake timers cannot delay it.
  const { port1, port2 } = new MessageChannel();
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => port1.close());
  let drained = (): void => {};
  port1.on("message", () => drained());
  const drainPromises = (): Promise<void> => new Promise((resolve) => ((drained = resolve), port2.postMessage(0)));
  return await search(checked, (seed) => run(machine, checked, seed, drainPromises));
}

async function search(
  { seed: first = randomInt(1e9), runs = 5 }: SimulateOptions,
  runSeed: (seed: number) => Promise<Passed | Failed>,
): Promise<SimulateReport> {
  const report = { seed: first, applied: 0, rejected: 0, queries: 0, crashes: 0, partitions: 0, snapshots: 0 };
  let hasChanged = false;
  let last: string | undefined;
  for (let index = 0; index < runs; index++) {
    const seed = (first + index) >>> 0;
    const outcome = await runSeed(seed);
    if ("story" in outcome) {
      const again = await runSeed(seed);
      if ("story" in again && again.story === outcome.story) throw failure(outcome, seed);
      // Rerunning this seed gave another outcome, so the failure depends on variables outside the state. Report the
      // first run's seed, because earlier runs may have changed those variables.
      throw failure(
        outcome,
        first,
        " Use a new process: a second run differed, because of something outside the state.",
      );
    }
    for (const [name, count] of Object.entries(outcome.counts)) report[name as keyof SimulateReport] += count;
    const { steps } = outcome.model;
    hasChanged ||= steps.some(({ input, effect }) => !isSame(input.state, effect.state));
    last = steps.at(-1)?.line() ?? last;
  }
  if (hasChanged) return report;
  const story =
    last === undefined
      ? "No command was executed, so nothing was tested.\nLikely mistake: an async routine must call execute. Its result is ignored."
      : `No command changed the state, so nothing was tested. apply rejected ${report.rejected} and accepted ${report.applied}.\n` +
        "Likely mistake: apply returns a new state, which is only its result. It must change the state that it gets. " +
        `Or the commands do not fit, or apply keeps its data outside the state.\n\n  ${last}`;
  throw failure({ story, cause: undefined }, first);
}

function failure({ story, cause }: Failed, seed: number, note = ""): SynodError {
  const message = `${story}\n\nTo repeat this, add { seed: ${seed} } to the options.${note}`;
  return Object.assign(new SynodError("SYNOD_ERR_SIMULATION", message, { seed }), cause === undefined ? {} : { cause });
}
