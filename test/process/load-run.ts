import { HistoryFile } from "../simulation/linearizability/history-file.ts";
import { readEveryKey, runLoad } from "../simulation/linearizability/load.ts";
import type { Operation } from "../../src/simulation/linearizability/operation.ts";
import {
  describeSummary,
  requireLinearizable,
  summarise,
  type Summary,
} from "../simulation/linearizability/summary.ts";
import { STEP_TIMEOUT_MS, type TestCluster } from "./cluster.ts";

export interface LoadRunOptions {
  /** Names the history file. */
  readonly name: string;
  readonly seed: number;
  readonly clients?: number;
  readonly keys?: number;
  /** How many times to retry a write with its Idempotency-Key, each time on a different member. */
  readonly retries?: number;
  readonly thinkMs?: number;
  /** The base URLs of the members to use, evaluated before every request; by default all members. */
  readonly through?: () => readonly string[];
}

let runs = 0;

/** Clients that read and write through all members. `end` stops them and checks that the history is linearizable. */
export class LoadRun {
  readonly operations: Operation[] = [];
  readonly #name: string;
  readonly #stop = new AbortController();
  readonly #options: Parameters<typeof readEveryKey>[0];
  readonly #through: () => readonly string[];
  readonly #load: Promise<void>;
  readonly #listeners = new Set<(operation: Operation) => void>();
  /** The member that gets most of the requests at the moment. */
  #preferred: string | null = null;

  constructor(
    cluster: TestCluster,
    { name, seed, clients = 8, keys = 5, retries = 0, thinkMs = 8, through }: LoadRunOptions,
  ) {
    this.#through = through ?? (() => cluster.urls);
    this.#name = name;
    const prefix = `${name.replaceAll(/[^a-z0-9]+/gi, "-")}-${++runs}-`;
    const onOperation = (operation: Operation): void => {
      this.operations.push(operation);
      for (const listener of this.#listeners) listener(operation);
    };
    this.#options = { endpoints: this.#through, clients, keys, prefix, onOperation };
    this.#load = runLoad({
      ...this.#options,
      endpoints: () => this.#endpoints(),
      seed,
      retries,
      thinkMs,
      signal: this.#stop.signal,
    });
    // `end` and the methods that wait for progress report a failure. Until then it must not count as unhandled.
    this.#load.catch(() => {});
  }

  #endpoints(): readonly string[] {
    const all = this.#through();
    const preferred = this.#preferred;
    return preferred === null ? all : [...all, ...all.flatMap(() => [preferred, preferred])];
  }

  /** Sends at least two of three requests to this member; null spreads them evenly again. */
  prefer(url: string | null): void {
    this.#preferred = url;
  }

  /** Resolves after `count` more acknowledged writes, through `member` if given. */
  acknowledged(count: number, member?: string): Promise<void> {
    return this.#waitFor(
      count,
      `${count} acknowledged writes${member === undefined ? "" : ` through ${member}`}`,
      (it) =>
        it.op !== "read" &&
        it.outcome === "ok" &&
        it.result.is === "written" &&
        (member === undefined || it.member === member),
    );
  }

  /** Resolves after `count` more successful reads through `member`. */
  answeredReads(count: number, member: string): Promise<void> {
    return this.#waitFor(
      count,
      `${count} reads through ${member}`,
      (it) => it.op === "read" && it.outcome === "ok" && it.member === member,
    );
  }

  /** Resolves after `count` more requests to `member` have failed. Then other clients are waiting for it too. */
  unanswered(count: number, member: string): Promise<void> {
    return this.#waitFor(
      count,
      `${count} failed requests to ${member}`,
      (it) => it.outcome !== "ok" && it.member === member,
    );
  }

  async #waitFor(count: number, what: string, counts: (operation: Operation) => boolean): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    let left = count;
    const listener = (operation: Operation): void => {
      if (counts(operation) && --left === 0) resolve();
    };
    const timer = setTimeout(() => {
      const summary = describeSummary(summarise(this.operations)).join("\n");
      reject(
        new Error(
          `timed out after ${STEP_TIMEOUT_MS} ms, waiting for ${what}; there were ${count - left}.\nSo far: ${summary}`,
        ),
      );
    }, STEP_TIMEOUT_MS);
    this.#listeners.add(listener);
    try {
      await Promise.race([promise, this.#load.then(() => promise)]);
    } finally {
      clearTimeout(timer);
      this.#listeners.delete(listener);
    }
  }

  /** Stops the load, and then reads every key once more through every member. */
  async finish(): Promise<void> {
    await this.stop();
    await readEveryKey(this.#options);
  }

  /** Stops the load and waits for the running requests. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#load;
  }

  /** Like `finish`, and checks the history. If it is not linearizable, saves it to a file and throws. */
  async end(): Promise<Summary> {
    await this.finish();
    try {
      return requireLinearizable(this.operations);
    } catch (error) {
      if (error instanceof Error) error.message += `\nThe history: ${await this.#saveHistory()}`;
      throw error;
    }
  }

  async #saveHistory(): Promise<string> {
    const file = HistoryFile.named(this.#name);
    for (const operation of this.operations) file.write(operation);
    await file.close();
    return file.path;
  }
}

/** Runs `body` while clients read and write, and then checks that their history is linearizable. */
export async function underLoad(
  cluster: TestCluster,
  options: LoadRunOptions,
  body: (load: LoadRun) => Promise<void>,
): Promise<Summary> {
  const load = new LoadRun(cluster, options);
  try {
    await load.acknowledged(20);
    await body(load);
  } catch (error) {
    await load.stop().catch(() => {});
    throw error;
  }
  return load.end();
}
