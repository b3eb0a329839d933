import type { Priority } from "../../engine/transport/send-queue.ts";
import { linkVersion } from "../../engine/transport/handshake.ts";
import type { SeededRandom } from "../scenario/seeded-random.ts";
import { bytesPerMs, type LatencyProfile, FAST_PROFILE, oneWayMs, periodAt } from "./latency-profile.ts";
import type { Path } from "./partitions.ts";
import type { World } from "./world.ts";

/** How messages travel in one run. */
export interface NetworkFaults {
  /** Minimum latency of a message, and the maximum jitter on top. */
  readonly latencyMs: number;
  readonly jitterMs: number;
  /** Probabilities per message. */
  readonly loss: number;
  readonly repetition: number;
  readonly reordering: number;
  /**
   * Probability that a late copy of a protocol message arrives seconds afterward, whatever happened to the link
   * meanwhile.
   */
  readonly lateness: number;
}

/** One end of the links: a computer. */
export interface Endpoint {
  /** The cluster id of the computer's member. Links open only between computers with the same id. */
  readonly cluster?: string | undefined;
  /** A process is listening. */
  readonly reachable: boolean;
  /** The newest and the oldest message format that its process accepts. */
  readonly version: number;
  readonly oldestVersion: number;
  receive(from: number, bytes: Uint8Array): void;
  /** The link is open, and both sides use message format `version`. */
  linkUp(peer: number, version: number): void;
  linkDown(peer: number): void;
}

const RECONNECT_MS = 20;
/** The round trips that open a link: TCP, the upgrade and the handshake. */
const OPENING_ROUND_TRIPS = 3;
/** A link that delivers nothing is closed after this time. */
const GIVE_UP_MS = 1_500;
const MAX_DELAY_MS = 4_000;
/** An urgent message waits behind bulk data for at most one round trip plus this time. This models `BulkWindow`. */
const BUFFERED_MS = 50;

interface Pair {
  up: boolean;
  /** Increases whenever the link opens or closes. Messages belong to one connection. */
  connection: number;
}

/**
 * Links between computers: one per pair, reopened whenever possible, over paths that can be cut in one direction. A
 * link with a bandwidth is an ordered queue, like a TCP connection: each message waits for the earlier ones. As in the
 * real transport, an urgent message overtakes the bulk data that has not entered the connection yet.
 */
export class Network {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #faults: () => NetworkFaults;
  readonly #endpoints: readonly Endpoint[];
  /** Indexed by the pair's `#path`. */
  readonly #pairs: Pair[];
  /** Number of cuts per path. Cuts can overlap. */
  readonly #cuts = new Map<number, number>();
  /** For each path, the earliest time at which the next in-order message may arrive. */
  readonly #lastArrivalMs: Float64Array;
  /** For each path, the earliest time at which the next urgent message may arrive. It can overtake bulk data. */
  readonly #lastUrgentArrivalMs: Float64Array;
  /** For each path, when the last byte that is queued now will have left. */
  readonly #busyUntilMs: Float64Array;
  readonly #profile: LatencyProfile;
  messages = 0;
  /** How many messages each fault affected. */
  readonly counts: Record<"lateness" | "loss" | "repetition" | "reordering", number> = {
    lateness: 0,
    loss: 0,
    repetition: 0,
    reordering: 0,
  };

  constructor(world: World, faults: () => NetworkFaults, endpoints: readonly Endpoint[], profile = FAST_PROFILE) {
    this.#profile = profile;
    this.#world = world;
    this.#random = world.forkNoise();
    this.#faults = faults;
    this.#endpoints = endpoints;
    const paths = (endpoints.length + 1) ** 2;
    this.#pairs = Array.from({ length: paths }, () => ({ up: false, connection: 0 }));
    this.#lastArrivalMs = new Float64Array(paths);
    this.#lastUrgentArrivalMs = new Float64Array(paths);
    this.#busyUntilMs = new Float64Array(paths);
  }

  /** The computer's process starts listening and dialing, so its links open wherever possible. */
  open(computer: number): void {
    for (let peer = 1; peer <= this.#endpoints.length; peer++)
      if (peer !== computer) this.#connectLater(computer, peer);
  }

  /** Nothing passes along these paths until `restore` has been called as many times as `cut`. */
  cut(paths: readonly Path[]): void {
    for (const [from, to] of paths) {
      this.#cuts.set(this.#path(from, to), (this.#cuts.get(this.#path(from, to)) ?? 0) + 1);
      this.#world.after(GIVE_UP_MS * (0.5 + this.#random.next()), () => {
        if (this.#isCut(from, to)) this.breakLink(from, to);
      });
    }
  }

  restore(paths: readonly Path[]): void {
    for (const [from, to] of paths) {
      const left = (this.#cuts.get(this.#path(from, to)) ?? 1) - 1;
      if (left > 0) this.#cuts.set(this.#path(from, to), left);
      else this.#cuts.delete(this.#path(from, to));
      if (left <= 0) this.#connectLater(from, to);
    }
  }

  /** Removes all cuts. */
  heal(): void {
    this.#cuts.clear();
    for (let computer = 1; computer <= this.#endpoints.length; computer++) this.open(computer);
  }

  #isCut(from: number, to: number): boolean {
    return this.#cuts.has(this.#path(from, to));
  }

  /** Whether neither direction between two computers is cut. */
  connects(a: number, b: number): boolean {
    return !this.#isCut(a, b) && !this.#isCut(b, a);
  }

  isUp(a: number, b: number): boolean {
    return this.#pair(a, b).up;
  }

  breakLink(a: number, b: number): void {
    const pair = this.#pair(a, b);
    if (!pair.up) return;
    pair.up = false;
    pair.connection += 1;
    for (const [self, peer] of [
      [a, b],
      [b, a],
    ] as const) {
      this.#busyUntilMs[this.#path(self, peer)] = 0;
      this.#lastArrivalMs[this.#path(self, peer)] = 0;
      this.#lastUrgentArrivalMs[this.#path(self, peer)] = 0;
      if (this.#end(self).reachable) this.#end(self).linkDown(peer);
    }
    this.#connectLater(a, b);
  }

  /** The computer's process ended: its peers see their links close. */
  close(computer: number): void {
    for (let peer = 1; peer <= this.#endpoints.length; peer++) if (peer !== computer) this.breakLink(computer, peer);
  }

  /**
   * Sends a message. Returns false if there is no link. Only messages of the protocol itself may be duplicated. A real
   * link is a connection and duplicates nothing, and other requests between members, such as forwarded writes, rely on
   * that.
   */
  send(from: number, to: number, bytes: Uint8Array, mayRepeat: boolean, priority: Priority = "bulk"): boolean {
    const pair = this.#pair(from, to);
    if (!pair.up) return false;
    this.messages += 1;
    const { loss, repetition, lateness } = this.#faults();
    if (mayRepeat && lateness > 0 && this.#befalls("lateness", lateness)) this.#deliverLate(from, to, bytes);
    if (this.#cuts.size > 0 && this.#isCut(from, to)) return true;
    if (loss > 0 && this.#befalls("loss", loss)) return true;
    this.#deliverLater(from, to, bytes, priority);
    if (mayRepeat && repetition > 0 && this.#befalls("repetition", repetition))
      this.#deliverLater(from, to, bytes, priority);
    return true;
  }

  /** The bytes that wait for the bandwidth of a path. */
  queuedBytes(from: number, to: number): number {
    const { nowMs } = this.#world;
    const waitMs = (this.#busyUntilMs[this.#path(from, to)] as number) - nowMs;
    const rate = bytesPerMs(periodAt(this.#profile, nowMs), from, to);
    return waitMs > 0 && rate < Infinity ? Math.ceil(waitMs * rate) : 0;
  }

  #befalls(fault: keyof Network["counts"], probability: number): boolean {
    const befalls = this.#random.chance(probability);
    if (befalls) this.counts[fault] += 1;
    return befalls;
  }

  /** Delivers a delayed copy, long after the original. */
  #deliverLate(from: number, to: number, bytes: Uint8Array): void {
    this.#world.after(MAX_DELAY_MS * this.#random.next() ** 2, () => {
      if (this.#end(to).reachable) this.#end(to).receive(from, bytes);
    });
  }

  #deliverLater(from: number, to: number, bytes: Uint8Array, priority: Priority): void {
    const pair = this.#pair(from, to);
    const { connection } = pair;
    const arrivalMs = this.#transmit(from, to, bytes.length, priority);
    this.#world.after(arrivalMs - this.#world.nowMs, () => {
      if (pair.connection === connection && this.#end(to).reachable) this.#end(to).receive(from, bytes);
    });
  }

  /** Queues `bytes` on a path, and returns when they arrive. */
  #transmit(from: number, to: number, bytes: number, priority: Priority): number {
    const { latencyMs, jitterMs, reordering } = this.#faults();
    const { nowMs } = this.#world;
    const path = this.#path(from, to);
    const period = periodAt(this.#profile, nowMs);
    const [rate, delayMs] = [bytesPerMs(period, from, to), oneWayMs(period, from, to)];
    const queuedMs = Math.max(nowMs, this.#busyUntilMs[path] as number) + bytes / rate;
    this.#busyUntilMs[path] = queuedMs;
    const leftMs = priority === "urgent" ? Math.min(queuedMs, nowMs + 2 * delayMs + BUFFERED_MS) : queuedMs;
    const earliestMs = leftMs + delayMs + latencyMs + jitterMs * this.#random.next() ** 3;
    if (rate === Infinity && reordering > 0 && this.#befalls("reordering", reordering)) return earliestMs;
    const before = leftMs < queuedMs ? this.#lastUrgentArrivalMs : this.#lastArrivalMs;
    const arrivalMs = Math.max(earliestMs, before[path] as number);
    if (priority === "urgent") this.#lastUrgentArrivalMs[path] = arrivalMs;
    this.#lastArrivalMs[path] = Math.max(arrivalMs, this.#lastArrivalMs[path] as number);
    return arrivalMs;
  }

  /**
   * Tries once to reopen a link after a delay. If that fails, a peer's start or a healed path triggers the next try.
   */
  #connectLater(a: number, b: number): void {
    const openingMs = OPENING_ROUND_TRIPS * 2 * oneWayMs(periodAt(this.#profile, this.#world.nowMs), a, b);
    this.#world.after(openingMs + RECONNECT_MS * (0.5 + this.#random.next()), () => this.#connect(a, b));
  }

  #connect(a: number, b: number): void {
    const pair = this.#pair(a, b);
    if (pair.up || !this.connects(a, b) || !this.#end(a).reachable || !this.#end(b).reachable) return;
    if (this.#end(a).cluster !== this.#end(b).cluster) return;
    const version = linkVersion(this.#end(a), this.#end(b));
    if (version === null) return;
    pair.up = true;
    pair.connection += 1;
    this.#end(a).linkUp(b, version);
    this.#end(b).linkUp(a, version);
  }

  #pair(a: number, b: number): Pair {
    return this.#pairs[a < b ? this.#path(a, b) : this.#path(b, a)] as Pair;
  }

  #path(from: number, to: number): number {
    return from * (this.#endpoints.length + 1) + to;
  }

  #end(computer: number): Endpoint {
    return this.#endpoints[computer - 1] as Endpoint;
  }
}
