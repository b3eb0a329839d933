import type { Checks } from "../../../src/chaos/checks.ts";
import { isAcknowledgedWrite, type Operation } from "../../../src/simulation/linearizability/operation.ts";
import { type Gap, longestGap } from "../../../src/simulation/linearizability/write-gap.ts";
import { judge, saveHistory, type Summary } from "../judge.ts";
import { loadPod, loadProgram } from "./load/pod.ts";
import { timeLimit } from "../time-limit.ts";
import { CONTROL_PORT, type LoadSettings, type Page } from "./load/settings.ts";
import type { Api } from "./api.ts";
import { withCredentials } from "./client-pod.ts";
import { apply, kubectl } from "./kubectl.ts";
import type { PaxosUnderTest } from "./paxos-under-test.ts";
import { until } from "./until.ts";

/** How many times to ask the pod for its time. The fastest answer gives the most accurate offset between the clocks. */
const CLOCK_QUESTIONS = 5;
const FINISH_MS = 120_000;

export interface LoadRunOptions extends Partial<Omit<LoadSettings, "endpoints" | "prefix">> {
  readonly seed: number;
  readonly name?: string;
  /** Whether the clients use plain HTTP, without credentials. */
  readonly plain?: boolean;
  /** The pod's CPU request. The default leaves room for other tests. A run that measures pauses needs more. */
  readonly cpu?: string;
  /** The node of the pod. By default, the scheduler chooses it. */
  readonly node?: string;
}

/** Starts the load in a pod, collects its history, and checks it. */
export class LoadRun {
  readonly operations: Operation[] = [];
  readonly name: string;
  readonly #api: Api;
  readonly #namespace: string;
  readonly #proxy: string;
  /** The value of our `performance.now()` when the pod's clock was at 0. */
  #originMs = 0;

  private constructor({ api, namespace }: PaxosUnderTest, name: string) {
    this.#api = api;
    this.name = name;
    this.#namespace = namespace;
    this.#proxy = `/api/v1/namespaces/${namespace}/pods/${name}:${CONTROL_PORT}/proxy`;
  }

  /** Resolves when the first writes have been acknowledged. */
  static async start(cluster: PaxosUnderTest, options: LoadRunOptions): Promise<LoadRun> {
    const { name = "load", plain = false, cpu = "100m", node, ...given } = options;
    const { namespace } = cluster;
    const endpoints = cluster.addresses(cluster.resource.spec.replicas);
    const settings: LoadSettings = { endpoints, prefix: `${name}-${given.seed}/`, workers: 6, ...given };
    const pod = loadPod(name, namespace, cpu, settings, node);
    await apply(await loadProgram(name, namespace), plain ? pod : withCredentials(pod, cluster));
    await kubectl(["-n", namespace, "wait", `pod/${name}`, "--for=condition=Ready", "--timeout=60s"], {
      timeoutMs: 70_000,
    });
    const load = new LoadRun(cluster, name);
    await load.#learnClock();
    await load.acknowledged(20, 60_000);
    return load;
  }

  /** Resolves when `count` writes that start from now on have been acknowledged. */
  async acknowledged(count: number, boundMs: number): Promise<number> {
    const fromNs = this.nowNs();
    return until(`${this.name} has ${count} further writes acknowledged`, boundMs, async () => {
      await this.#fetch();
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
    await this.#fetch();
    const acknowledgedNs = this.operations.filter(isAcknowledgedWrite).map(({ returnNs }) => returnNs);
    return longestGap(acknowledgedNs, fromNs, toNs);
  }

  /** Like `longestGapSince`, in milliseconds. If the pause is longer than `maxMs`, it saves the history and throws. */
  async requireGapWithin(maxMs: number, fromNs: number): Promise<number> {
    const { lengthMs, endNs } = await this.longestGapSince(fromNs);
    if (lengthMs <= timeLimit(maxMs)) return lengthMs;
    const until = new Date(performance.timeOrigin + this.#originMs + endNs / 1e6).toISOString();
    throw new Error(
      `no write was acknowledged for ${lengthMs.toFixed(0)} ms until ${until}, but at most ${maxMs} ms are allowed\nHistory: ${saveHistory(this.name, this.operations)}`,
    );
  }

  async beginEpoch(): Promise<void> {
    await this.#call("epoch");
  }

  /** If the history so far is not linearizable, saves it and throws. */
  async check(): Promise<Summary> {
    return judge(this.name, await this.#fetch());
  }

  /** Stops the load, reads every key through every worker, and checks the whole history. */
  async end(): Promise<Summary> {
    const checks = await this.#call<Checks | null>("finish", FINISH_MS);
    const summary = judge(this.name, await this.#fetch(), checks ?? undefined);
    await kubectl(["-n", this.#namespace, "delete", "pod,configmap", this.name, "--ignore-not-found", "--wait=false"]);
    return summary;
  }

  async #call<T>(route: string, timeoutMs = 15_000): Promise<T> {
    return JSON.parse(await this.#api.text(`${this.#proxy}/${route}`, { method: "POST", timeoutMs })) as T;
  }

  /** Fetches the new operations, and resolves with the whole history at one moment. Calls may overlap. */
  async #fetch(): Promise<readonly Operation[]> {
    for (;;) {
      const from = this.operations.length;
      const { operations, underWay } = await this.#call<Page>(`operations/${from}`);
      for (const [index, operation] of operations.entries()) this.operations[from + index] = operation;
      if (underWay !== null) return this.operations.slice(0, from + operations.length).concat(underWay);
    }
  }

  async #learnClock(): Promise<void> {
    let quickestMs = Infinity;
    for (let question = 0; question < CLOCK_QUESTIONS; question++) {
      const askedMs = performance.now();
      const podNs = await this.#call<number>("time");
      const tookMs = performance.now() - askedMs;
      if (tookMs >= quickestMs) continue;
      quickestMs = tookMs;
      this.#originMs = askedMs + tookMs / 2 - podNs / 1e6;
    }
  }
}
