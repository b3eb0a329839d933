import { setTimeout as pause } from "node:timers/promises";
import { Load, type LoadOptions } from "../../../src/chaos/load.ts";
import { isAcknowledgedWrite, type Operation } from "../../../src/simulation/linearizability/operation.ts";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { judge, summarise, type Summary } from "../judge.ts";
import { overHttp } from "../plain-http.ts";
import { STEP_TIMEOUT_MS, type TestCluster } from "./cluster.ts";

export interface LoadRunOptions extends Pick<LoadOptions, "restMs"> {
  /** Names the history file. */
  readonly name: string;
  readonly seed: number;
  readonly clients?: number;
  /** How many times to retry a write with its Idempotency-Key, each time on a random member. */
  readonly retries?: number;
  /** When a client gives a request up. The default is short, so that the clients get past a frozen member. */
  readonly timeoutMs?: number;
  /** The base URLs of the members to use, evaluated before every request; by default all members. */
  readonly through?: () => readonly string[];
}

let runs = 0;

/** The load over plain HTTP. Each request goes to a random member. */
export class LoadRun extends Load {
  readonly #prefix = `load-${++runs}/`;
  readonly #through: () => readonly string[];
  #preferred: string | null = null;

  constructor(cluster: TestCluster, options: LoadRunOptions) {
    const { seed, clients = 8, retries = 0, restMs = 8, timeoutMs = 2_000, through } = options;
    const random = new SeededRandom(seed);
    super({ random, restMs });
    this.#through = through ?? (() => cluster.urls);
    const member = (): string => (random.chance(2 / 3) ? this.#preferred : null) ?? random.pick(this.#through());
    const send = overHttp({ member, prefix: this.#prefix, timeoutMs, retries });
    for (let count = 0; count < clients; count++) this.add((number) => this.work(number, send));
  }

  /** Sends at least two of three requests to this member; null spreads them evenly again. */
  prefer(url: string | null): void {
    this.#preferred = url;
  }

  /** Resolves after `count` more acknowledged writes, through `member` if given. */
  acknowledged(count: number, member?: string): Promise<void> {
    return this.#waitFor(count, "acknowledged writes", member, isAcknowledgedWrite);
  }

  /** Resolves after `count` more successful reads through `member`. */
  answeredReads(count: number, member: string): Promise<void> {
    return this.#waitFor(count, "reads", member, ({ op, outcome }) => op === "read" && outcome === "ok");
  }

  /** Resolves after `count` more requests to `member` have failed. Then other clients are waiting for it too. */
  unanswered(count: number, member: string): Promise<void> {
    return this.#waitFor(count, "failed requests", member, ({ outcome }) => outcome !== "ok");
  }

  async #waitFor(count: number, what: string, member: string | undefined, counts: (it: Operation) => boolean) {
    const [from, untilMs] = [this.operations.length, performance.now() + STEP_TIMEOUT_MS];
    for (; ; await pause(5)) {
      const since = this.operations.slice(from).filter((it) => member === undefined || it.member === member);
      if (since.filter(counts).length >= count) return;
      if (performance.now() < untilMs) continue;
      const seen = JSON.stringify(summarise(since));
      throw new Error(`timed out, waiting for ${count} ${what} through ${member ?? "any member"}: ${seen}`);
    }
  }

  /** Stops the load, and then reads every key once more through every member. */
  async finish(): Promise<void> {
    await this.stop();
    const reader = (url: string) => overHttp({ member: () => url, prefix: this.#prefix, timeoutMs: 45_000 });
    await this.readKeys(this.#through().map(reader));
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
  } finally {
    await load.stop();
  }
  await load.finish();
  return judge(options.name, load.operations);
}
