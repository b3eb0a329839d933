import { type ChildProcess, spawn } from "node:child_process";
import { printNotice } from "../output.ts";
import { commandEnvironment } from "./environment.ts";
import { findProcesses, type JobProcesses, type JobRoots } from "./job-processes.ts";
import { exitCodeOf, onSignals, onStopSignal, reloadSignals, signalProcess, USER_SIGNALS } from "./signals.ts";
import { isInForeground } from "./terminal.ts";

/** How often a remembered session is checked. Once it is empty, the system may give its id to another program. */
const FORGET_MS = 500;

/** Exit codes of a command that could not be started, as in shells, `env` and `timeout`. */
const NOT_EXECUTABLE = 126;
const NOT_FOUND = 127;

/** A command and the processes that it starts. `job-processes.ts` says which those are. */
export class Job {
  #child: ChildProcess | undefined;
  readonly #runId: string | null;
  readonly #onRoots: ((roots: JobRoots) => void) | undefined;
  #pids: readonly number[] = [];
  #sessions: readonly number[] = [];
  /** The running processes, as of the last search. */
  processes: JobProcesses["all"] = [];
  /** The exit code of the command, as a shell would report it. Other processes of the job may still be running. */
  readonly exitCode: Promise<number>;

  /**
   * Starts the command, with `variables` added to its environment. No shell is involved, because shells drop variables.
   * `runId` comes from `terminalRunId`. `onRoots` is called now, and after each search.
   */
  constructor(command: readonly string[], runId: string | null, variables = {}, onRoots?: (roots: JobRoots) => void) {
    this.#runId = runId;
    this.#onRoots = onRoots;
    const [program = "", ...args] = command;
    const env: NodeJS.ProcessEnv = { ...commandEnvironment(), ...variables };
    // Keep the run id of an outer synod, whose lock covers this command too.
    if (runId !== null) env["SYNOD_RUN_ID"] = `${env["SYNOD_RUN_ID"] ?? ""} ${runId}`.trim();
    this.exitCode = new Promise<number>((resolve, reject) => {
      this.#child = spawn(program, args, { env, detached: runId === null, stdio: "inherit" });
      this.#child.once("exit", (code, signal) => resolve(code ?? exitCodeOf(signal ?? "SIGKILL")));
      this.#child.once("error", reject);
    }).catch((error: NodeJS.ErrnoException) => {
      printNotice(`synod: cannot run ${program}: ${error.message}\n`);
      return error.code === "ENOENT" ? NOT_FOUND : NOT_EXECUTABLE;
    });
    if (runId === null && this.#child?.pid !== undefined) this.#sessions = [this.#child.pid];
    onRoots?.(this.#roots);
  }

  /** Whether the command has exited, or could not be started. */
  get hasExited(): boolean {
    return this.#child?.pid === undefined || (this.#child.exitCode ?? this.#child.signalCode) !== null;
  }

  get #roots(): JobRoots {
    const pid = this.#child?.pid ?? Number.NaN;
    // The system reuses the command's pid only once its session is empty, which a paused synod may not have seen.
    const isReused = this.hasExited && signalProcess(pid, 0) !== "gone";
    const sessions = this.#sessions.filter((session) => session !== pid || !isReused);
    const isValid = this.#runId === null ? sessions.includes(pid) : !this.hasExited;
    return { command: isValid ? pid : null, pids: this.#pids, sessions };
  }

  /** Finds the job's processes, and forgets the sessions that are empty. It adds new ones only with `remember`. */
  search({ remember = false } = {}): JobProcesses["all"] {
    const { pids, all, sessions } = findProcesses(this.#roots, this.#runId);
    this.processes = all;
    this.#pids = pids;
    this.#sessions = sessions.filter((session) => remember || this.#sessions.includes(session));
    this.#onRoots?.(this.#roots);
    return all;
  }

  /**
   * Passes on the signals that synod gets, until the returned function is called. A reload, SIGUSR1 and SIGUSR2 go to
   * the command alone, because they would end children that do not expect them.
   */
  forwardSignals(): () => void {
    const forget = (): unknown => this.#sessions.some((session) => session !== this.#child?.pid) && this.search();
    const timer = setInterval(forget, FORGET_MS);
    const cleanUp = [
      () => clearInterval(timer),
      onStopSignal((signal) => {
        this.search({ remember: true });
        if (this.#runId === null) return this.#signalGroup(signal);
        // Do not forward Ctrl-C: the terminal has already sent it to the command, and many programs skip their clean-up
        // after a second one.
        const isKeyPress = ["SIGINT", "SIGQUIT"].includes(signal) && isInForeground();
        if (!isKeyPress) for (const pid of this.#pids) signalProcess(pid, signal);
      }),
      onSignals([...reloadSignals, ...USER_SIGNALS], (signal) => this.#child?.kill(signal)),
    ];
    return () => cleanUp.forEach((step) => step());
  }

  /** Sends SIGTERM to the first session: the command's, or what stands for it on a terminal. */
  terminate(): void {
    this.search({ remember: true });
    this.#signalGroup("SIGTERM");
    for (const pid of this.#pids) signalProcess(pid, "SIGTERM");
  }

  /**
   * Sends a signal to the whole job. Its group is stopped during the search. Returns whether any process was left. A
   * group that /proc does not show counts only if it may not be signaled, because it could consist of zombies.
   */
  signalAll(signal: "SIGSTOP" | "SIGKILL"): boolean {
    this.#signalGroup("SIGSTOP");
    const left = this.search({ remember: true }).filter(
      ({ pid }) => signalProcess(pid, signal) === "denied" || pid > 0,
    );
    this.#signalGroup(signal);
    return left.length > 0;
  }

  /** Signals the command's own process group. On a terminal it has none. */
  #signalGroup(signal: NodeJS.Signals): void {
    const { command } = this.#roots;
    if (this.#runId === null && command !== null) signalProcess(-command, signal);
  }
}
