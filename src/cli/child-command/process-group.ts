import { type ChildProcess, spawn } from "node:child_process";
import { readdirSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { commandEnvironment } from "./environment.ts";
import { exitCodeOf, onStopSignal, onUserSignal } from "./signals.ts";
import { statOf } from "./process-stat.ts";
import { findProcesses, isInForeground, runIdVariable, type Terminal } from "./terminal.ts";

/** How often `end` checks whether the processes have exited. */
const POLL_MS = 50;

/** Exit codes of a command that could not be started, as in shells, `env` and `timeout`. */
const NOT_EXECUTABLE = 126;
const NOT_FOUND = 127;

/**
 * A command in its own process group, so that everything it starts can be terminated with it. A process that leaves the
 * group, such as a daemon, escapes this. On a terminal the command cannot have its own group (see `Terminal`), so synod
 * searches the process table for the command's processes instead.
 */
export class ProcessGroup {
  #child: ChildProcess | undefined;
  readonly #terminal: Terminal | null;
  /** The pids from the last `findProcesses`, so that the next search still finds orphans that lack SYNOD_RUN_ID. */
  #found: readonly number[] = [];
  /** The exit code of the command, as a shell would report it. Other processes in the group may still be running. */
  readonly exitCode: Promise<number>;

  /** Starts the command, with `additions` to its environment. No shell is involved, because shells drop variables. */
  constructor(
    command: readonly string[],
    additions: Readonly<Record<string, string>> = {},
    terminal: Terminal | null = null,
  ) {
    this.#terminal = terminal;
    const [program = "", ...args] = command;
    const env = { ...commandEnvironment(), ...additions, ...(terminal && runIdVariable(terminal)) };
    this.exitCode = new Promise<number>((resolve, reject) => {
      this.#child = spawn(program, args, { env, detached: terminal === null, stdio: "inherit" });
      this.#child.once("exit", (code, signal) => resolve(code ?? exitCodeOf(signal ?? "SIGKILL")));
      this.#child.once("error", reject);
    }).catch((error: NodeJS.ErrnoException) => {
      process.stderr.write(`synod: cannot run ${program}: ${error.message}\n`);
      return error.code === "ENOENT" ? NOT_FOUND : NOT_EXECUTABLE;
    });
  }

  /**
   * Passes on the signals that synod gets, until the returned function is called. Stop signals go to the whole group.
   * SIGUSR1 and SIGUSR2 go to the command alone, because they would end children that do not expect them.
   */
  forwardSignals(): () => void {
    const listeners = [
      onStopSignal((signal) => {
        // Do not forward Ctrl-C: the terminal has already sent it to the command, and many programs skip their clean-up
        // after a second one.
        const isKeyPress = this.#terminal !== null && ["SIGINT", "SIGQUIT"].includes(signal) && isInForeground();
        if (!isKeyPress) this.signal(signal);
      }),
      onUserSignal((signal) => this.#child?.kill(signal)),
    ];
    return () => {
      for (const forget of listeners) forget();
    };
  }

  /** The command's pid, and without a terminal also the group's id. Undefined if the command could not be started. */
  get id(): number | undefined {
    return this.#child?.pid;
  }

  /** Sends a signal to all processes in the group. */
  signal(signal: NodeJS.Signals): void {
    if (this.id === undefined) return;
    if (this.#terminal === null) signalGroup(this.id, signal);
    else for (const pid of this.#search(this.#terminal, this.id)) signalProcess(pid, signal);
  }

  /** Whether any process in the group is still running. */
  get isAlive(): boolean {
    if (this.id === undefined) return false;
    if (this.#terminal === null) return signalGroup(this.id, 0) && !isDefunct(this.id);
    return this.#search(this.#terminal, this.id).length > 0;
  }

  #search(terminal: Terminal, command: number): readonly number[] {
    this.#found = findProcesses(terminal, command, this.#found) ?? [command].filter((pid) => signalProcess(pid, 0));
    return this.#found;
  }

  /** Sends SIGTERM, and SIGKILL after `graceMs`. Resolves once every process in the group has exited. */
  async end(graceMs: number): Promise<void> {
    const untilMs = performance.now() + graceMs;
    if (graceMs > 0) this.signal("SIGTERM");
    while (this.isAlive) {
      const leftMs = untilMs - performance.now();
      if (leftMs <= 0) this.signal("SIGKILL");
      await pause(leftMs > 0 ? Math.min(leftMs, POLL_MS) : POLL_MS);
    }
  }
}

/** Returns whether the group has any process, even if this user lacks permission to signal it. */
export function signalGroup(id: number, signal: NodeJS.Signals | 0): boolean {
  return signalProcess(-id, signal);
}

function signalProcess(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

/**
 * Whether all processes in the group are zombies. PID 1 in a container often never reaps them, and signal 0 still finds
 * them.
 */
function isDefunct(group: number): boolean {
  if (process.platform !== "linux") return false;
  return readdirSync("/proc").every((name) => {
    if (!/^\d+$/.test(name)) return true;
    const stat = statOf(name);
    return stat === null || stat.group !== group || stat.state === "Z" || stat.state === "X";
  });
}
