import { setTimeout as pause } from "node:timers/promises";
import { SynodClient } from "../../src/client/client.ts";
import type { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";
import { type Attack, burstOf, type Effect, launch, probeOf } from "./attack.ts";
import { type StressedCluster, PATIENCE_MS, patiently, scrape } from "./cluster.ts";
import type { Member } from "./protocol.ts";
import { SurvivalChecker } from "./survival-checker.ts";
import { flood } from "./flood.ts";
import { destroys, type Request } from "./grammar.ts";
import { Neighbour } from "./neighbour.ts";
import { Search } from "./search.ts";
import { SMALL_UNITS } from "./small-units.ts";
import { clear, fill, type Revisions, type StateName } from "./states.ts";

/** A request that destroys the state costs the time to fill it again, so most of them are skipped. */
const DESTROY_CHANCE = 0.1;

/** Attacks a cluster. Each method throws as soon as the cluster or the neighbour has come to harm. */
export class StressRun {
  /** The newest attacks, the last one at the end. */
  readonly recent: Attack[] = [];
  /** How often each protocol gave each answer. */
  readonly outcomes = new Map<string, number>();
  readonly #cluster: StressedCluster;
  readonly #checker: SurvivalChecker;
  readonly #neighbour: Neighbour;
  readonly #client: SynodClient;
  #members: readonly Member[] = [];
  #revisions: Revisions | null = null;

  /** `ttlMs` is the TTL of the neighbour's lock. */
  constructor(cluster: StressedCluster, ttlMs: number) {
    const endpoints = cluster.members().map(({ url }) => url);
    this.#cluster = cluster;
    this.#checker = new SurvivalChecker(cluster);
    this.#neighbour = new Neighbour(endpoints, ttlMs);
    this.#client = new SynodClient({ endpoints, timeoutMs: PATIENCE_MS });
  }

  /** Searches for a third of the time, and then sends bursts. Resolves with lines that say what it did. */
  async round(state: StateName, random: SeededRandom, ms: number): Promise<string[]> {
    const beganMs = performance.now();
    const isBefore = (share: number): boolean => performance.now() < beganMs + share * ms;
    const hasEtcd = this.#cluster.members().every(({ etcd }) => etcd !== undefined);
    const search = new Search(hasEtcd ? ["http", "websocket", "grpc", "gateway", "gatewayH2"] : ["http", "websocket"]);
    const isSkipped = (request: Request): boolean => destroys(request) && !random.chance(DESTROY_CHANCE);
    this.#revisions = null;
    await this.#checkSurvival();
    let [probes, bursts] = [0, 0];
    while (isBefore(1 / 3) || probes < 20) {
      const request = search.next(random);
      if (isSkipped(request)) continue;
      await this.#probe(probeOf(state, request, random), search);
      probes += 1;
    }
    while (isBefore(0.9) || bursts === 0) {
      await this.#burst(burstOf(state, search.pickWorst(random), random));
      bursts += 1;
    }
    await this.#restart(random.pick(this.#members).name);
    return [`${state}: ${probes} requests, ${bursts} bursts`, ...search.describe().map((line) => `  ${line}`)];
  }

  /** Floods the leader of a local cluster for `ms` with each unit. The neighbour must write before a flood ends. */
  async floodWithEachUnit(ms: number): Promise<void> {
    await this.#checkSurvival();
    const leader = this.#members[0] as Member;
    for (const [name, units] of Object.entries(SMALL_UNITS)) {
      try {
        await flood(leader, units, () => pause(ms).then(() => this.#neighbour.written()));
        await this.#checkSurvival();
      } catch (error) {
        throw new Error(`in a flood of ${name}, ${(error as Error).message}`, { cause: error });
      }
    }
  }

  /** Sends one attack, and restarts each member in turn. */
  async replay(attack: Attack): Promise<void> {
    await this.#checkSurvival();
    await this.#burst(attack);
    for (const { name } of this.#members) await this.#restart(name);
  }

  /** Deletes the keys of the attacks. */
  async tidy(): Promise<void> {
    await clear(this.#client);
  }

  /** Resolves with lines about the whole run. */
  async close(): Promise<string[]> {
    await this.#client.close();
    return [await this.#neighbour.stop(), `The largest member took ${this.#checker.peakMib} MiB.`];
  }

  async #probe(attack: Attack, search: Search): Promise<void> {
    const { request } = attack;
    await this.#fill(attack.state);
    const stateBytes = async (): Promise<number> =>
      request.kind === "put" ? (await patiently(() => scrape(this.#members[0] as Member)))("synod_state_bytes") : 0;
    const before = await stateBytes();
    const beganMs = this.#cluster.workMs();
    const { sentBytes, receivedBytes, ms } = await this.#launch(attack);
    const workMs = this.#cluster.workMs() - beganMs;
    search.record(request, {
      microseconds: (1_000 * workMs) / sentBytes,
      "answer bytes": receivedBytes / sentBytes,
      "state bytes": ((await stateBytes()) - before) / sentBytes,
    });
    // The member may still work on it. Wait, so that the next request does not get the blame.
    if (ms >= attack.hangUpMs && request.kind !== "watch") await this.#checkSurvival();
  }

  async #burst(attack: Attack): Promise<void> {
    await this.#launch(attack);
    await this.#checkSurvival();
  }

  async #launch(attack: Attack): Promise<Effect> {
    const revisions = await this.#fill(attack.state);
    if (this.recent.push(attack) > 3) this.recent.shift();
    const effect = await launch(attack, this.#members, revisions);
    for (const [outcome, count] of effect.outcomes) {
      const name = `${attack.request.protocol}: ${outcome.replaceAll(/\d+/g, "N")}`;
      this.outcomes.set(name, (this.outcomes.get(name) ?? 0) + count);
    }
    const isFull = [...effect.outcomes.keys()].some((outcome) => /NO_SPACE|space exceeded/.test(outcome));
    if (destroys(attack.request) || isFull) this.#revisions = null;
    this.#checker.glance();
    this.#neighbour.check();
    if (effect.outcomes.has("SYNOD_ERR_INTERNAL")) throw new Error("a member answered with SYNOD_ERR_INTERNAL");
    return effect;
  }

  async #fill(state: StateName): Promise<Revisions> {
    return (this.#revisions ??= await patiently(() => fill(this.#client, state)));
  }

  async #restart(name: string): Promise<void> {
    await this.#checker.restart(name);
    await this.#checkSurvival();
  }

  async #checkSurvival(): Promise<void> {
    this.#members = await this.#checker.check();
    await this.#neighbour.written();
  }
}
