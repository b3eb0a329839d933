import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { appendFile, rm, writeFile } from "node:fs/promises";
import { SynodError } from "../base/errors/synod-error.ts";
import { badRequest } from "../base/input/checks.ts";
import { Screen } from "../local/dev/screen.ts";
import { agrees } from "./question.ts";
import { Audit, KEYS_TTL_MS } from "../chaos/audit.ts";
import { CLAIMS, type Checks } from "../chaos/checks.ts";
import { addClients, connector } from "../chaos/clients.ts";
import { chooseFaults, type Fault } from "../chaos/faults.ts";
import type { ChaosFlags } from "../chaos/options.ts";
import { Load } from "../chaos/load.ts";
import { localTarget } from "../chaos/local-target.ts";
import { renderReport } from "../chaos/report.ts";
import { EXIT_CODES, remarksOn, type Result, verdictLine } from "../chaos/result.ts";
import { Run } from "../chaos/run.ts";
import { healthyLeader, type Target } from "../chaos/target.ts";
import { printable } from "../base/text/printable.ts";

/** Signals within this time count as one Ctrl-C, because npx forwards the key press that we get too. */
const ECHO_MS = 1_000;

/** Runs `synod chaos`: asks for confirmation, injects faults, cleans up and reports. Resolves with the exit code. */
export async function runSession(flags: ChaosFlags): Promise<number> {
  const screen = new Screen(flags.json === true ? process.stderr : process.stdout);
  const file = flags.report ?? `synod-chaos-${new Date().toISOString().slice(0, 19).replaceAll(":", "")}.html`;
  const prefix = `${flags.keyPrefix}${randomBytes(6).toString("hex")}/`;
  await requireWritable(file);
  using target = await openTarget(flags);
  let status = await healthyLeader(target);
  const voters = status.configuration.voters.length;
  const round = chooseFaults(flags, voters);
  screen.print([...announcement(target, prefix, round), ...repeatsOf(flags, round), ""]);
  if (flags.yes !== true) {
    if (!(await agrees("Start?"))) throw badRequest("Nothing was changed. Add --yes to start without the question.");
    status = await healthyLeader(target);
  }
  const interrupt = interruptOnSignals(screen);
  const connect = connector(() => target.nodes().map(({ url }) => url));
  const load = new Load();
  const audit = new Audit(load, connect(0), prefix);
  let result: Result;
  try {
    addClients(load, connect, prefix, await audit.start());
    result = await new Run({ flags, target, load, audit, screen, status, interrupt }).complete(round);
  } finally {
    if (!(await audit.close())) screen.print([`The keys under ${prefix} expire within ${KEYS_TTL_MS / 3.6e6} hours.`]);
  }
  screen.print(["", ...problemsOf(result).map(printable), verdictLine(result)]);
  if (flags.json === true) process.stdout.write(`${JSON.stringify(result, null, 2)}\n`);
  await writeFile(file, renderReport(result, load.operations)).catch(cannotWrite);
  screen.print([`Report: ${file}`]);
  return EXIT_CODES[result.verdict];
}

async function openTarget({ kubernetes, ...flags }: ChaosFlags): Promise<Target> {
  if (kubernetes === undefined) return localTarget();
  const { connectToPods } = await import("../kubernetes/connect-to-pods.ts");
  const { KubernetesTarget } = await import("../chaos/kubernetes-target.ts");
  return new KubernetesTarget(await connectToPods({ ...flags, kubernetes }));
}

function announcement(target: Target, prefix: string, round: readonly Fault[]): readonly string[] {
  return [
    `This tests ${target.description}.`,
    `Clients use keys under ${printable(prefix)}, and delete them at the end.`,
    round.length === 0 ? "It injects no faults." : "It injects these faults, and waits for full strength before each:",
    ...round.map(({ method, whom }) => `  ${target.nameFault(method, whom)}`),
  ];
}

function repeatsOf({ faults, duration }: ChaosFlags, round: readonly Fault[]): readonly string[] {
  if (round.length === 0 || faults === round.length || (faults ?? duration) === undefined) return [];
  const ends = [faults && `${faults} faults`, duration && `${duration} s`].filter(Boolean);
  return [`It repeats them, and ends after ${ends.join(" or ")}.`];
}

function problemsOf(result: Result): readonly string[] {
  const broken = Object.entries(result.checks).filter(([, { violations }]) => violations !== 0);
  const lines = broken.flatMap(([name, { violations, details }]) => {
    const [first = ""] = details;
    return violations === null ? first : [`Violated: ${CLAIMS[name as keyof Checks]}`, `  ${first.split("\n")[0]}`];
  });
  return [...remarksOn(result), ...new Set(lines)];
}

/** The first Ctrl-C aborts the returned signal, so that the chaos run cleans up. A second one exits at once. */
function interruptOnSignals(screen: Screen): AbortSignal {
  const interrupt = new AbortController();
  let firstMs = Infinity;
  const onSignal = (): void => {
    if (performance.now() - firstMs > ECHO_MS) process.exit(EXIT_CODES.interrupted);
    if (interrupt.signal.aborted) return;
    firstMs = performance.now();
    interrupt.abort();
    screen.print(["Finishing. Press Ctrl-C again to quit without cleaning up."]);
  };
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, onSignal);
  // If the terminal closes, clean up as after Ctrl-C. Exiting could leave a node cordoned or a member stopped.
  for (const stream of [process.stdout, process.stderr])
    stream.removeAllListeners("error").on("error", () => interrupt.abort());
  return interrupt.signal;
}

/** Checks that the report can be written, so that a bad path fails before the run and not after it. */
async function requireWritable(file: string): Promise<void> {
  const existed = existsSync(file);
  await appendFile(file, "").catch(cannotWrite);
  if (!existed) await rm(file);
}

function cannotWrite({ message }: Error): never {
  throw new SynodError("SYNOD_ERR_DISK", `Cannot write the report: ${message}. Name another file with --report.`);
}
