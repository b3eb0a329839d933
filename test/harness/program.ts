import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { statOf } from "../../src/cli/child-command/process-stat.ts";

/** Temporary directories and cleanup tasks of a test. */
export class Scratch {
  readonly #directories: string[] = [];
  readonly #closers: (() => Promise<unknown>)[] = [];

  directory(): string {
    const path = mkdtempSync(join(tmpdir(), "synod-local-"));
    this.#directories.push(path);
    return path;
  }

  onClean(close: () => Promise<unknown>): void {
    this.#closers.push(close);
  }

  async clean(): Promise<void> {
    await Promise.all(this.#closers.splice(0).map((close) => close()));
    for (const directory of this.#directories.splice(0)) rmSync(directory, { recursive: true, force: true });
  }
}

/** A child process whose output a test can wait for. */
export class Program {
  readonly child: ChildProcess;
  readonly ended: Promise<number | NodeJS.Signals>;
  output = "";
  #listeners = new Set<() => void>();

  constructor(
    command: readonly string[],
    env: Record<string, string> = {},
    cwd = process.cwd(),
    { detached = false } = {},
  ) {
    const [program = "", ...args] = command;
    this.child = spawn(program, args, { env: { ...process.env, ...env }, cwd, detached });
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.on("data", (bytes: Buffer) => {
        this.output += bytes.toString();
        for (const listener of this.#listeners) listener();
      });
    }
    this.ended = new Promise((resolve) => this.child.once("close", (code, signal) => resolve(signal ?? code ?? -1)));
  }

  /** Resolves once the output matches. Rejects if the process ends first. */
  async says(pattern: RegExp): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const look = (): void => {
      if (pattern.test(this.output)) resolve();
    };
    this.#listeners.add(look);
    look();
    const ended = this.ended.then(() => {
      if (!pattern.test(this.output)) throw new Error(`ended without ${pattern}:\n${this.output}`);
    });
    await Promise.race([promise, ended]);
    this.#listeners.delete(look);
  }
}

/** Whether the process is running. A zombie is not. */
export function isAlive(pid: number): boolean {
  if (process.platform !== "linux") return /^\s*[^Z\s]/.test(`${spawnSync("ps", ["-ostat=", `-p${pid}`]).stdout}`);
  return statOf(String(pid))?.isRunning === true;
}

/** The most memory that a process has used so far, in MiB. NaN if it has ended. */
export function peakMib(pid: number | null): number {
  const path = `/proc/${pid}/status`;
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(existsSync(path) ? readFileSync(path, "utf8") : "")?.[1]) / 1024;
}

export function isListening(url: string): Promise<boolean> {
  const { hostname, port } = new URL(url);
  return new Promise((resolve) => {
    const socket = connect(Number(port), hostname);
    socket
      .once("connect", () => {
        socket.destroy();
        resolve(true);
      })
      .once("error", () => resolve(false));
  });
}

export interface ClusterFile {
  manager: string | null;
  nodes: { name: string; pid: number | null; url: string; state: string }[];
}

export function clusterFile(directory: string): ClusterFile {
  return JSON.parse(readFileSync(join(directory, "cluster.json"), "utf8")) as ClusterFile;
}
