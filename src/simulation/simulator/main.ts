import { failureKind, failureMeaning } from "./command/failure-kind.ts";
import { readFlags, replayCommand, type Flags } from "./command/flags.ts";
import { Progress } from "./command/progress.ts";
import { search } from "./command/search.ts";
import { SEED_TIMEOUT, SeedThread, usualLimitMs } from "./command/seed-thread.ts";
import { shrink } from "./command/shrink.ts";
import { Tally } from "./command/tally.ts";
import type { SearchFailure } from "./command/thread.ts";
import { traceEnd } from "./command/trace-end.ts";
import type { PlanOverrides } from "./plan.ts";
import type { SimulationReport } from "./simulation.ts";

const SECOND_MS = 1_000;
/** Maximum time spent on shrinking a failing run. */
const SHRINK_MS = 5 * 60_000;
/** The most trace lines to keep in memory. Only a run that never ends produces more. */
const MAX_TRACE_LINES = 200_000;

const flags = readFlags(process.argv);
// Ignore EPIPE: the reader of a pipe, such as `head`, may close it early.
process.stdout.on("error", () => process.exit());
process.exitCode = await (flags.seed === undefined ? searchSeeds(flags) : replay(flags, flags.seed));

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function replay({ overrides, limitMs = usualLimitMs(overrides) }: Flags, seed: number): Promise<number> {
  const thread = new SeedThread({ limitMs, onLine: print });
  const answer = await thread.run(seed, overrides, true);
  await thread.stop();
  if (answer.type === "passed") {
    print(`Seed ${seed} passed: ${describe(answer.report)}`);
    return 0;
  }
  print(`Seed ${seed} failed. ${failureMeaning(answer.name)}\n${answer.name}: ${answer.message}`);
  return 1;
}

async function searchSeeds({
  seeds,
  from,
  minutes,
  jobs,
  overrides,
  limitMs = usualLimitMs(overrides),
}: Flags): Promise<number> {
  const startedMs = performance.now();
  const elapsedMs = (): number => performance.now() - startedMs;
  const maxMs = minutes === undefined ? Infinity : minutes * 60_000;
  const maxSeeds = minutes === undefined ? seeds : Infinity;
  const progress = new Progress({
    isTerminal: process.stdout.isTTY,
    nowMs: elapsedMs,
    part: (tally) => Math.max(tally.seeds / maxSeeds, elapsedMs() / maxMs),
    write: (text) => process.stdout.write(text),
  });
  const tally = new Tally();
  // Shows progress even while no seed finishes.
  const timer = setInterval(() => progress.show(tally), SECOND_MS);
  const { failure } = await search({
    from,
    seeds: maxSeeds,
    untilMs: maxMs,
    jobs: Math.min(jobs, maxSeeds),
    overrides,
    limitMs,
    nowMs: elapsedMs,
    tally,
  });
  clearInterval(timer);
  progress.end();
  if (tally.seeds > 0) printTotals(tally, elapsedMs());
  if (failure !== null) return explainFailure(failure, overrides, limitMs);
  print(
    tally.seeds === 0
      ? "No seed finished in that time."
      : `All ${tally.seeds} seeds passed, from ${from} to ${from + tally.seeds - 1}.`,
  );
  return 0;
}

function printTotals(tally: Tally, realMs: number): void {
  tally.summary(realMs).forEach(print);
  const { user, system } = process.cpuUsage();
  const cpuMs = (user + system) / 1_000;
  print(`per second of processor time: ${(tally.simulatedMs / cpuMs).toFixed(0)} simulated seconds`);
}

/** Shrinks the failing run and prints the end of its trace. */
async function explainFailure(failure: SearchFailure, overrides: PlanOverrides, limitMs: number): Promise<number> {
  const { seed, name } = failure;
  print(`\nSeed ${seed} failed. ${failureMeaning(name)}\n${describeFailure(failure)}`);
  print(`Replay it: ${replayCommand(seed, overrides)}\n`);
  let trace: string[] = [];
  const onLine = (line: string): void => {
    if (trace.length === MAX_TRACE_LINES) trace = trace.slice(MAX_TRACE_LINES / 2);
    trace.push(line);
  };
  const thread = new SeedThread({ limitMs, onLine });
  const smaller = name === SEED_TIMEOUT || overrides.lifetimes ? overrides : await shrinkRun(thread, seed, overrides);
  trace = [];
  const end = await thread.run(seed, smaller, true);
  await thread.stop();
  const clients = end.type === "passed" ? [] : (end.clients ?? []);
  print(`The end of the trace (simulated milliseconds, member, what it does):\n${traceEnd(trace, clients).join("\n")}`);
  print(end.type === "passed" ? "This time the seed passed: the failure is not reproducible." : describeFailure(end));
  print(`\nFull trace: ${replayCommand(seed, smaller)}`);
  return 1;
}

function describeFailure({ name, message }: SearchFailure): string {
  return `${name}: ${message.split("\n", 1).join()}`;
}

async function shrinkRun(thread: SeedThread, seed: number, overrides: PlanOverrides): Promise<PlanOverrides> {
  print(`Looking for a simpler run with the same failure, for up to ${SHRINK_MS / 60_000} minutes …`);
  const untilMs = performance.now() + SHRINK_MS;
  const smaller = await shrink(seed, overrides, async (tried) => {
    if (performance.now() > untilMs) return null;
    const answer = await thread.run(seed, tried);
    return answer.type === "failed" ? failureKind(answer) : null;
  });
  print(smaller === overrides ? "Found none.\n" : "Found one.\n");
  return smaller;
}

function describe({ size, simulatedMs, events, messages, operations, acknowledged }: SimulationReport): string {
  return `${size} members, ${(simulatedMs / 1_000).toFixed(1)} s, ${events} events, ${messages} messages, ${operations} operations, ${acknowledged} acknowledged writes`;
}
