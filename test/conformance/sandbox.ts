import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, open, readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { inTemporaryDirectory, run } from "../../tools/programs.ts";
import type { Outcomes } from "./outcomes.ts";

/** One process of a suite. */
export interface Job {
  readonly name: string;
  readonly tests: readonly string[];
  readonly cwd: string;
  /** The size of the cluster that the tests expect on port 2379. Most tests start their own. */
  readonly members?: number;
  /** `bin` is the directory with the programs `etcd`, `etcdctl` and `etcdutl`. */
  command(bin: string): string[];
  outcomes(output: string): Outcomes;
}

/** The default timeout of `go test`. */
const TIMEOUT = { timeout: 600_000, killSignal: "SIGKILL" } as const;

/** The tests use fixed ports, send signals to processes that they find by name, and leave servers behind. */
const NAMESPACES = [
  ...(process.getuid?.() === 0 ? [] : ["--map-root-user"]),
  ..."--net --pid --mount-proc --kill-child".split(" "),
];
/** `setpriv` ends the sandbox when the runner dies. */
const SANDBOX = ["--pdeathsig=KILL", "unshare", ...NAMESPACES, join(import.meta.dirname, "sandbox.sh")];

export async function checkSandbox(): Promise<void> {
  await run("setpriv", [...SANDBOX, "0", "true"]).catch((cause: Error) => {
    throw new Error(`The suites need Linux, and either root or user namespaces.\n${cause.message}`);
  });
}

const variables = (bin: string, directory: string) => ({
  PATH: `${bin}:${process.env["PATH"]}`,
  HOME: directory,
  TMPDIR: directory,
  LANG: "C.UTF-8",
});

/** Starts and stops one member. In a clone, that also saves the stripping of types at all later starts. */
export async function checkServer(bin: string): Promise<void> {
  await inTemporaryDirectory((directory) =>
    run("setpriv", [...SANDBOX, "1", "true"], { env: variables(bin, directory), ...TIMEOUT }),
  );
}

/** Runs a job with a network and processes of its own, and writes its output to the file `log`. */
export async function runInSandbox(job: Job, bin: string, log: string): Promise<Outcomes> {
  await mkdir(dirname(log), { recursive: true });
  await using file = await open(log, "w");
  await inTemporaryDirectory((directory) => {
    const args = [...SANDBOX, String(job.members ?? 0), ...job.command(bin)];
    const options = { cwd: job.cwd, env: variables(bin, directory), ...TIMEOUT };
    return once(spawn("setpriv", args, { ...options, stdio: ["ignore", file.fd, file.fd] }), "exit");
  });
  return job.outcomes(await readFile(log, "utf8"));
}
