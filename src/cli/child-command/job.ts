import { setImmediate } from "node:timers/promises";
import { systemClock } from "../../base/system/system-clock.ts";
import { pause } from "../../base/time/clock.ts";
import { printNotice } from "../output.ts";
import { CommandThread } from "./command-thread.ts";
import { commandEnvironment } from "./environment.ts";
import { findNewOrphans, findProcesses, type JobProcesses, type JobRoots, listOwnGroup } from "./job-processes.ts";
import { listPids, ownStat, statOf } from "./process-stat.ts";
import { onSignals, onStopSignal, reloadSignals, signalProcess, USER_SIGNALS } from "./signals.ts";
import { isInForeground } from "./terminal.ts";

/** How often a remembered session is checked. Once it is empty, the system may give its id to another program. */
const FORGET_MS = 500;

/** The pause between two snapshots. It grows with the machine's processes, so that they cost about 2% of a core. */
export function snapshotPauseMs(): number {
  return Math.max(100, 2 * listPids().length);
}

/** The result of a periodic search. It still shows which sessions were the job's after their parents have died. */
type Snapshot = Pick<JobProcesses, "sessions" | "table">;

/** Exit codes of a command that could not be started, as in shells, `env` and `timeout`. */
const NOT_EXECUTABLE = 126;
const NOT_FOUND = 127;
const MAX_SIGNAL = 64;
/** The exit code after SIGPIPE, which is an ordinary end of a script with `pipefail`. */
const BROKEN_PIPE = 141;

/** A command and the processes that it starts. `job-processes.ts` says which those are. */
export class Job {
  readonly #pid: number | undefined;
  #hasExited = false;
  /** Whether the command was still running when a stop signal came. */
  #wasStopped = false;
  #snapshot: Snapshot = { sessions: [], table: [] };
  readonly #runId: string | null;
  readonly #onRoots: ((roots: JobRoots) => void) | undefined;
  readonly #ownGroup: readonly number[];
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
  constructor(
    command: readonly string[],
    runId: string | null,
    variables = {},
    onRoots?: (roots: JobRoots) => void,
    thread = new CommandThread(),
  ) {
    this.#runId = runId;
    this.#onRoots = onRoots;
    this.#ownGroup = runId !== null && ownStat() === null ? listOwnGroup() : [];
    const [program = "", ...args] = command;
    const env: NodeJS.ProcessEnv = { ...commandEnvironment(), ...variables };
    // Keep the run id of an outer synod, whose lock covers this command too.
    if (runId !== null) env["SYNOD_RUN_ID"] = `${env["SYNOD_RUN_ID"] ?? ""} ${runId}`.trim();
    const { pid, exitCode } = thread.start(program, args, { env, detached: runId === null, stdio: "inherit" });
    this.#pid = pid;
    this.exitCode = exitCode.then(
      (code) => this.#onExit(code),
      (error: NodeJS.ErrnoException) => {
        printNotice(`synod: cannot run ${program}: ${error.message}\n`);
        return error.code === "ENOENT" ? NOT_FOUND : NOT_EXECUTABLE;
      },
    );
    if (runId === null && pid !== undefined) this.#sessions = [pid];
    this.#report();
  }

  /** Whether the command has exited, or could not be started. */
  get hasExited(): boolean {
    return this.#pid === undefined || this.#hasExited;
  }

  /** Keeps the workers of a command that was killed in the job. They did not lose their parent on purpose. */
  #onExit(code: number): number {
    this.#hasExited = true;
    const wasKilled = code > 128 && code <= 128 + MAX_SIGNAL && code !== BROKEN_PIPE && !this.#wasStopped;
    if (wasKilled) this.#remember([...this.#snapshot.sessions, ...this.#newOrphans()]);
    return code;
  }

  #newOrphans(): number[] {
    return this.#runId === null ? [] : findNewOrphans(this.#snapshot.table, this.#runId);
  }

  #remember(sessions: readonly number[]): void {
    this.#sessions = [...new Set([...this.#sessions, ...sessions.filter((session) => session !== this.#pid)])];
    this.#report();
  }

  /** Calls `onRoots`. The snapshot's sessions are included, because the command can be killed together with synod. */
  #report(): void {
    const roots = this.#roots;
    const recent = this.#snapshot.sessions.filter((session) => session !== this.#pid);
    this.#onRoots?.({ ...roots, sessions: [...roots.sessions, ...recent] });
  }

  /** Whether the command has ended, and `#onExit` still needs the snapshot from before that. */
  get #isExitPending(): boolean {
    return !this.hasExited && statOf(String(this.#pid))?.isRunning !== true;
  }

  get #roots(): JobRoots {
    const pid = this.#pid ?? Number.NaN;
    // The system reuses the command's pid only once its session is empty, which a paused synod may not have seen.
    const isReused = this.hasExited && signalProcess(pid, 0) !== "gone";
    const sessions = this.#sessions.filter((session) => session !== pid || !isReused);
    const isValid = this.#runId === null ? sessions.includes(pid) : !this.hasExited;
    return { command: isValid ? pid : null, pids: this.#pids, sessions, ownGroup: this.#ownGroup };
  }

  /** Finds the job's processes, and forgets the sessions that are empty. It adds new ones only with `remember`. */
  search({ remember = false } = {}): JobProcesses {
    const found = findProcesses(this.#roots, this.#runId);
    this.processes = found.all;
    this.#pids = found.pids;
    this.#sessions = found.sessions.filter((session) => remember || this.#sessions.includes(session));
    this.#report();
    return found;
  }

  /** Takes snapshots until `signal` is aborted. Without /proc, a search finds no sessions. */
  async #takeSnapshots(signal: AbortSignal): Promise<void> {
    while (ownStat() !== null) {
      const limitMs = this.#sessions.some((session) => session !== this.#pid) ? FORGET_MS : Infinity;
      await pause(systemClock, Math.min(limitMs, snapshotPauseMs()), signal);
      if (signal.aborted) return;
      const found = this.search();
      // Handle a signal that has arrived during the search first, because it needs the snapshot from before.
      await setImmediate();
      if (!this.#isExitPending) this.#snapshot = found;
      this.#report();
    }
  }

  /**
   * Passes on the signals that synod gets, until the returned function is called. A reload, SIGUSR1 and SIGUSR2 go to
   * the command alone, because they would end children that do not expect them.
   */
  forwardSignals(): () => void {
    const over = new AbortController();
    void this.#takeSnapshots(over.signal);
    const cleanUp = [
      () => over.abort(),
      onStopSignal((signal) => {
        // The signal may have ended a worker's parent already. A terminal sends all but SIGTERM to the job directly.
        this.#remember([...this.#snapshot.sessions, ...(signal === "SIGTERM" ? [] : this.#newOrphans())]);
        this.search({ remember: true });
        this.#wasStopped ||= !this.#isExitPending;
        if (this.#runId === null) return this.#signalGroup(signal);
        // Do not forward Ctrl-C: the terminal has already sent it to the command, and many programs skip their clean-up
        // after a second one.
        const isKeyPress = ["SIGINT", "SIGQUIT"].includes(signal) && isInForeground();
        if (!isKeyPress) for (const pid of this.#pids) signalProcess(pid, signal);
      }),
      onSignals(
        [...reloadSignals, ...USER_SIGNALS],
        (signal) => this.hasExited || signalProcess(Number(this.#pid), signal),
      ),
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
    const left = this.search({ remember: true }).all.filter(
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
