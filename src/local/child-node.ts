import { type ChildProcess, spawn } from "node:child_process";
import { SynodError } from "../base/errors/synod-error.ts";
import { backOffMs } from "../base/time/back-off.ts";
import { LogFile } from "./log-file.ts";
import { DISK_FAILED_LINE, parseListeningLine, RESTART_BACK_OFF, RESTART_EXIT_CODES } from "../server/process/run.ts";

/** How much of a node's startup output is kept, to quote it if the start fails. */
const MAX_STARTUP_CHARS = 16_384;

export type NodeState = "running" | "stopped" | "killed" | "paused" | "crashed";

export interface ChildCommand {
  /** Program and arguments. */
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** Time limit for the process to start listening, in milliseconds. */
  readonly readyTimeoutMs: number;
}

/**
 * The process of one node, across restarts. Its state tells how the last process ended. After a disk failure, the node
 * starts again by itself.
 */
export class ChildNode {
  readonly name: string;
  readonly #log: LogFile;
  readonly #onChange: () => void;
  #child: ChildProcess | null = null;
  #exited: Promise<number | null> = Promise.resolve(null);
  #state: NodeState = "stopped";
  #listening = false;
  #url = "";
  /** The state to enter when the process ends. */
  #endsAs: NodeState = "crashed";
  /** The timer of the next start after a disk failure. */
  #restart: NodeJS.Timeout | null = null;

  constructor(name: string, logPath: string, onChange: () => void) {
    this.name = name;
    this.#log = new LogFile(logPath);
    this.#onChange = onChange;
  }

  get state(): NodeState {
    return this.#state;
  }
  get pid(): number | null {
    return this.#child?.pid ?? null;
  }
  /** Whether the current process has reported that it is listening. */
  get listening(): boolean {
    return this.#listening;
  }
  /** Whether the node has a process, or is about to start one. */
  get alive(): boolean {
    return this.#child !== null || this.#restart !== null;
  }
  /** Where the latest process listened. Empty before the first one does. */
  get url(): string {
    return this.#url;
  }
  /** Resolves with the exit code of the latest process, or with null if it had none. */
  get exited(): Promise<number | null> {
    return this.#exited;
  }

  /**
   * Starts a process and resolves once it is listening. Rejects with `SYNOD_ERR_NODE_STATE` if it exits or times out
   * first.
   */
  start(what: ChildCommand, restarts = 0): Promise<void> {
    const { command, env, readyTimeoutMs } = what;
    this.#require(this.#child === null, "is already running");
    this.#cancelRestart();
    this.#log.rotate();
    this.#endsAs = "crashed";
    const [program = "", ...args] = command;
    // Use a separate process group, so that Ctrl-C in the terminal reaches only the manager, which then stops its nodes
    // gracefully.
    const child = spawn(program, args, { env, detached: true, stdio: ["pipe", "pipe", "pipe"] });
    this.#child = child;
    const ready = this.#untilListening(child, readyTimeoutMs);
    const reportedDisk = watchFor(child, DISK_FAILED_LINE);
    this.#exited = new Promise((resolve) => {
      const ended = (): void => {
        const diskFails =
          child.exitCode === RESTART_EXIT_CODES.disk || reportedDisk() || (restarts > 0 && !this.#listening);
        if (diskFails && this.#child === child && this.#endsAs === "crashed") this.#restartLater(what, restarts + 1);
        this.#ended(child);
        resolve(child.exitCode);
      };
      child.once("error", ended).once("exit", ended);
    });
    this.#become("running");
    return ready;
  }

  /** Stops the process gracefully, resuming it first if it is paused. Kills it after `timeoutMs`. */
  async stop(timeoutMs: number): Promise<void> {
    this.#require(this.alive, "is not running");
    this.#end("stopped", "SIGTERM");
    if (this.#state === "paused") this.#child?.kill("SIGCONT");
    const timer = setTimeout(() => this.#child?.kill("SIGKILL"), timeoutMs);
    await this.#exited;
    clearTimeout(timer);
  }

  async kill(): Promise<void> {
    this.#require(this.alive, "is not running");
    this.#end("killed", "SIGKILL");
    await this.#exited;
  }

  pause(): void {
    this.#require(this.#state === "running" && this.#child !== null, "is not running");
    this.#child?.kill("SIGSTOP");
    this.#become("paused");
  }

  resume(): void {
    this.#require(this.#state === "paused", "is not paused");
    this.#child?.kill("SIGCONT");
    this.#become("running");
  }

  #end(endsAs: NodeState, signal: NodeJS.Signals): void {
    this.#endsAs = endsAs;
    this.#cancelRestart();
    if (this.#child === null) this.#become(endsAs);
    else this.#child.kill(signal);
  }

  #restartLater(what: ChildCommand, restarts: number): void {
    // Ignore a failed start: the node's log says why, and the exit of its process schedules the next attempt.
    const start = (): void => void this.start(what, restarts).catch(() => {});
    this.#restart = setTimeout(start, backOffMs(RESTART_BACK_OFF, restarts, Math.random()));
  }

  #cancelRestart(): void {
    if (this.#restart !== null) clearTimeout(this.#restart);
    this.#restart = null;
  }

  #ended(child: ChildProcess): void {
    if (this.#child !== child) return;
    this.#child = null;
    this.#listening = false;
    this.#become(this.#endsAs);
  }

  #untilListening(child: ChildProcess, timeoutMs: number): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    /** The node's startup output. It ends up with either the address that it listens on, or why the start failed. */
    let output = "";
    let url: string | undefined;
    const fail = (why: string): void =>
      reject(new SynodError("SYNOD_ERR_NODE_STATE", `Node ${this.name} ${why}.${quote(output)}`));
    this.#capture(child, (bytes) => {
      if (url !== undefined) return;
      output = (output + bytes.toString("utf8")).slice(-MAX_STARTUP_CHARS);
      const completeLines = output.split("\n").slice(0, -1);
      url = completeLines.map(parseListeningLine).find((found) => found !== null);
      if (url === undefined) return;
      this.#url = url;
      this.#listening = true;
      resolve();
      this.#onChange();
    });
    const timer = setTimeout(() => {
      fail(`did not start listening within ${timeoutMs} ms`);
      child.kill("SIGKILL");
    }, timeoutMs);
    child.once("error", (error) => fail(`could not start (${error.message})`));
    child.once("close", (code, signal) => fail(`ended (${signal ?? `exit code ${code}`}) before it started listening`));
    return promise.finally(() => clearTimeout(timer));
  }

  #capture(child: ChildProcess, onOutput: (bytes: Buffer) => void): void {
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on("data", (bytes: Buffer) => {
        this.#log.write(bytes);
        onOutput(bytes);
      });
    }
    child.stdin?.on("error", () => {});
    child.once("close", () => {
      if (this.#child === null) this.#log.close();
    });
  }

  #become(state: NodeState): void {
    this.#state = state;
    this.#onChange();
  }

  #require(condition: boolean, otherwise: string): void {
    if (!condition)
      throw new SynodError("SYNOD_ERR_NODE_STATE", `Node ${this.name} ${otherwise}. Its state is ${this.#state}.`);
  }
}

/** Returns a function that tells whether the process has printed `text`. */
function watchFor(child: ChildProcess, text: string): () => boolean {
  let tail = "";
  child.stdout?.on("data", (bytes: Buffer) => {
    if (!tail.includes(text)) tail = tail.slice(-text.length) + bytes.toString("utf8");
  });
  return () => tail.includes(text);
}

function quote(output: string): string {
  if (output.trim() === "") return "";
  const lines = output.trim().split("\n").slice(-6);
  return ` Its output:${lines.map((line) => `\n  ${line.slice(0, 300)}`).join("")}`;
}
