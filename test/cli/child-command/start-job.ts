// Runs a bash script as the job of `synod lock`, `elect` or `register`, in each kind of session.
import { readdirSync } from "node:fs";
import { onTestFinished } from "vitest";
import { readProc } from "../../../src/cli/child-command/process-stat.ts";
import { signalProcess } from "../../../src/cli/child-command/signals.ts";
import { MAIN } from "../../harness/paths.ts";
import { Program, Scratch } from "../../harness/program.ts";

export const SESSIONS = ["without a terminal", "on a terminal", "under nohup"] as const;

export interface JobSetup {
  /** The arguments before `--`, such as `lock --ttl 5 job`. */
  readonly args: string;
  /** In the script, `$SYNOD` starts another synod, and `sh -c "$WORKER"` a process that ignores SIGTERM. */
  readonly script: string;
  readonly endpoint: string;
  readonly session?: (typeof SESSIONS)[number];
  readonly env?: Record<string, string>;
}

const WORKER = `trap '' TERM; echo "worker $$."; exec sleep 600`;

/** A shell that runs synod in the foreground, beside a neighbor that is no part of the job. */
export class JobRun extends Program {
  readonly directory: string;

  constructor({ args, script, endpoint, session = "without a terminal", env }: JobSetup) {
    const scratch = new Scratch();
    const directory = scratch.directory();
    const synod = `sh -c 'echo "synod $$."; exec "$@"' sh $SYNOD ${args} -- bash -c "$JOB"`;
    const line = `trap : INT; sleep 600 & echo "neighbor $!."
      ${session === "under nohup" ? `{ nohup ${synod}; echo "exit $?."; } < /dev/null 2>&1 | cat` : `${synod}; echo "exit $?."`}
      wait`;
    super(
      session === "without a terminal" ? ["sh", "-c", line] : ["script", "--quiet", "--command", line, "/dev/null"],
      {
        SHELL: "/bin/sh",
        SYNOD: `${process.execPath} ${MAIN}`,
        SYNOD_ENDPOINT: endpoint,
        JOB: script,
        WORKER,
        RUN: directory,
        ...env,
        // This marks the watchdog too, which gets no other variable.
        PATH: `${env?.["PATH"] ?? process.env["PATH"]}:${directory}`,
      },
      directory,
      { detached: true },
    );
    this.directory = directory;
    onTestFinished(() => {
      for (const pid of this.processes()) signalProcess(pid, "SIGKILL");
      return scratch.clean();
    });
  }

  /** The number in the first line such as `worker 4711.`, once that is printed. */
  async number(name: "synod" | "neighbor" | "worker" | "daemon" | "exit"): Promise<number> {
    const pattern = new RegExp(`${name} (\\d+)\\.`);
    await this.says(pattern);
    return Number(pattern.exec(this.output)?.[1]);
  }

  /** All processes of this run, also daemons and the watchdog, as a service manager would find them. */
  processes(): number[] {
    const belongs = (pid: number): boolean => readProc(pid, "environ").includes(`${this.directory}\0`);
    return readdirSync("/proc").map(Number).filter(belongs);
  }
}
