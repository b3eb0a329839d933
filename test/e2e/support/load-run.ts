import { setTimeout as pause } from "node:timers/promises";
import { isAcknowledgedWrite, type Operation } from "../../../src/simulation/linearizability/operation.ts";
import { HistoryFile } from "../../simulation/linearizability/history-file.ts";
import { requireLinearizable, type Summary } from "../../simulation/linearizability/summary.ts";
import { loadPod, loadProgram } from "../load/pod.ts";
import { CONTROL_PORT, type LoadSettings } from "../load/settings.ts";
import { timeLimit } from "../../support/time-limit.ts";
import type { Api } from "./api.ts";
import { withCredentials } from "./client-pod.ts";
import { apply, kubectl } from "./kubectl.ts";
import type { PaxosUnderTest } from "./paxos-under-test.ts";
import { until } from "./until.ts";
import { type Gap, longestGap } from "../../../src/simulation/linearizability/write-gap.ts";
import { parseOperation } from "../../simulation/linearizability/history-line.ts";

const FETCH_EVERY_MS = 500;
/** How many times to ask the pod for its time. The fastest answer gives the most accurate offset between the clocks. */
const CLOCK_QUESTIONS = 5;

export interface LoadRunOptions {
  readonly seed: number;
  readonly name?: string;
  /** Whether the clients use plain HTTP, without credentials. */
  readonly plain?: boolean;
  /** The pod's CPU request. The default leaves room for other tests. A run that measures pauses needs more. */
  readonly cpu?: string;
  /** The node of the pod. By default, the scheduler chooses it. */
  readonly node?: string;
  readonly workers?: number;
  readonly thinkMs?: number;
  readonly pinned?: boolean;
}

/** A pod with load clients: starts it, collects their history, and checks it. */
export class LoadRun {
  readonly operations: Operation[] = [];
  readonly name: string;
  readonly #api: Api;
  readonly #namespace: string;
  readonly #proxy: string;
  /** The value of our `performance.now()` when the pod's clock was at 0. */
  #originMs = 0;
  #stopped = false;
  #fetched: Promise<void> = Promise.resolve();
  #fetching: Promise<void> = Promise.resolve();

  private constructor({ api, namespace }: PaxosUnderTest, name: string) {
    this.#api = api;
    this.name = name;
    this.#namespace = namespace;
    this.#proxy = `/api/v1/namespaces/${namespace}/pods/${name}:${CONTROL_PORT}/proxy`;
  }

  /** Resolves when the first writes have been acknowledged. */
  static async start(cluster: PaxosUnderTest, options: LoadRunOptions): Promise<LoadRun> {
    const { seed, name = "load", plain = false, cpu = "100m", workers = 6, thinkMs = 50, pinned = false } = options;
    const { namespace } = cluster;
    const endpoints = cluster.addresses(cluster.resource.spec.replicas);
    const settings: LoadSettings = { endpoints, seed, workers, keys: 5, thinkMs, pinned, prefix: `${name}-${seed}-` };
    const pod = loadPod(name, namespace, cpu, settings, options.node);
    await apply(loadProgram(name, namespace), plain ? pod : withCredentials(pod, cluster));
    await kubectl(["-n", namespace, "wait", `pod/${name}`, "--for=condition=Ready", "--timeout=60s"], {
      timeoutMs: 70_000,
    });
    const load = new LoadRun(cluster, name);
    await load.#learnClock();
    load.#fetching = load.#fetchOn();
    await load.acknowledged(20, 60_000);
    return load;
  }

  /** Resolves when `count` writes that start from now on have been acknowledged. */
  async acknowledged(count: number, boundMs: number): Promise<number> {
    const fromNs = this.nowNs();
    return until(`${this.name} has ${count} further writes acknowledged`, boundMs, async () => {
      await this.fetch();
      const done = this.operations.filter((it) => it.invokeNs >= fromNs && isAcknowledgedWrite(it)).length;
      return done >= count ? null : `there were ${done}`;
    });
  }

  /** The requests that failed, or whose outcome is unknown. */
  get failures(): readonly Operation[] {
    return this.operations.filter(({ outcome }) => outcome !== "ok");
  }

  /** The current time of the pod's clock. */
  nowNs(): number {
    return Math.round((performance.now() - this.#originMs) * 1e6);
  }

  /** The longest pause of acknowledged writes since `fromNs`, a time of the pod's clock. */
  async longestGapSince(fromNs: number): Promise<Gap> {
    const toNs = this.nowNs();
    return longestGap(await this.#acknowledgedNs(), fromNs, toNs);
  }

  async #acknowledgedNs(): Promise<readonly number[]> {
    await this.fetch();
    return this.operations.filter(isAcknowledgedWrite).map(({ returnNs }) => returnNs);
  }

  /** Like `longestGapSince`, in milliseconds. If the pause is longer than `maxMs`, it saves the history and throws. */
  async requireGapWithin(maxMs: number, fromNs: number): Promise<number> {
    const { lengthMs, endNs } = await this.longestGapSince(fromNs);
    if (lengthMs <= timeLimit(maxMs)) return lengthMs;
    const until = new Date(performance.timeOrigin + this.#originMs + endNs / 1e6).toISOString();
    throw new Error(
      `no write was acknowledged for ${lengthMs.toFixed(0)} ms until ${until}, but at most ${maxMs} ms are allowed\nHistory: ${await this.#keep()}`,
    );
  }

  async beginEpoch(): Promise<void> {
    await this.#api.text(`${this.#proxy}/epoch`, { method: "POST" });
  }

  /**
   * Fetches the operations that completed since the last call. Calls run one at a time, because the pod deletes what
   * was fetched.
   */
  fetch(): Promise<void> {
    this.#fetched = this.#fetched.catch(() => {}).then(() => this.#fetchAll());
    return this.#fetched;
  }

  async #fetchAll(): Promise<void> {
    for (;;) {
      const text = await this.#api.text(`${this.#proxy}/operations?from=${this.operations.length}`);
      if (text === "") return;
      for (const line of text.trimEnd().split("\n")) this.operations.push(parseOperation(line));
    }
  }

  /** If the history so far is not linearizable, saves it and throws. */
  async check(): Promise<Summary> {
    await this.fetch();
    try {
      return requireLinearizable(this.operations);
    } catch (error) {
      if (error instanceof Error) error.message += `\nHistory: ${await this.#keep()}`;
      throw error;
    }
  }

  /** Stops the load, reads every key through every client, and checks the whole history. */
  async end(): Promise<Summary> {
    await this.#api.text(`${this.#proxy}/finish`, { method: "POST", timeoutMs: 120_000 });
    await this.#stopFetching();
    const summary = await this.check();
    await this.#remove();
    return summary;
  }

  async #stopFetching(): Promise<void> {
    this.#stopped = true;
    await this.#fetching;
  }

  async #remove(): Promise<void> {
    await kubectl([
      "-n",
      this.#namespace,
      "delete",
      `pod/${this.name}`,
      `configmap/${this.name}`,
      "--ignore-not-found",
      "--wait=false",
    ]);
  }

  /** Ignores errors: the API server may be down for a while, and the pod keeps what was not fetched. */
  async #fetchOn(): Promise<void> {
    while (!this.#stopped) {
      await this.fetch().catch(() => {});
      await pause(FETCH_EVERY_MS);
    }
  }

  async #learnClock(): Promise<void> {
    let quickestMs = Infinity;
    for (let question = 0; question < CLOCK_QUESTIONS; question++) {
      const askedMs = performance.now();
      const podNs = Number(await this.#api.text(`${this.#proxy}/time`));
      const tookMs = performance.now() - askedMs;
      if (tookMs >= quickestMs) continue;
      quickestMs = tookMs;
      this.#originMs = askedMs + tookMs / 2 - podNs / 1e6;
    }
  }

  async #keep(): Promise<string> {
    const file = HistoryFile.named(`e2e-${this.name}`);
    for (const operation of this.operations) file.write(operation);
    await file.close();
    return file.path;
  }
}
