import type { MemberId } from "../../../paxos/ids.ts";
import type { Context } from "../context.ts";

type Needs = Pick<Context, "self" | "parts" | "clock" | "awake" | "core" | "peers">;

/** How many latency samples are kept, about one a second. So a slow period stops affecting timeouts within seconds. */
const WINDOW = 8;
/** Sync latency is sampled once per period of this length, by taking the period's slowest sync. */
const SYNC_PERIOD_MS = 1_000;
/** A ping without a pong counts as lost after this time. No cluster works with such a round trip. */
const PING_LOST_MS = 5_000;

interface Link {
  /** When the unanswered ping that measures the round trip was sent; null if there is none. */
  pingedAtMs: number | null;
  /** The `AwakeTime` of the newest answered ping. All urgent messages that the peer had sent by then have arrived. */
  heardMs: number;
  readonly roundTripsMs: number[];
}

/**
 * Measures the round trip to each linked peer and the time of this member's syncs. The core's timeouts follow both.
 *
 * A ping travels like a heartbeat, so its round trip includes the wait in a full link and for a busy peer.
 */
export class LatencyMeter {
  readonly #context: Needs;
  readonly #links = new Map<MemberId, Link>();
  readonly #syncsMs: number[] = [];
  #periodStartMs = -Infinity;
  #syncMs = 0;
  #appendedThrough = 0;
  /** When the sync that is under way began; null if all records are durable. */
  #syncingSinceMs: number | null = null;

  constructor(context: Needs) {
    this.#context = context;
  }

  linkUp(peer: MemberId): void {
    const link = { pingedAtMs: null, heardMs: this.#context.awake.awakeMs, roundTripsMs: [] };
    this.#links.set(peer, link);
    this.#ping(peer, link);
  }

  linkDown(peer: MemberId): void {
    this.#links.delete(peer);
  }

  /** Pings each linked peer. Call this once a second. */
  tick(): void {
    for (const [peer, link] of this.#links) this.#ping(peer, link);
  }

  /** How old the news from `peer` may be: the age of the newest ping that it has answered. 0 without a link. */
  ageMs(peer: MemberId): number {
    const { awakeMs } = this.#context.awake;
    return awakeMs - (this.#links.get(peer)?.heardMs ?? awakeMs);
  }

  #ping(peer: MemberId, link: Link): void {
    const nowMs = this.#context.clock.nowMs();
    if (link.pingedAtMs === null || nowMs - link.pingedAtMs >= PING_LOST_MS) link.pingedAtMs = nowMs;
    this.#context.peers.send(peer, { type: "ping", id: idOf(nowMs) });
  }

  handlePing(from: MemberId, id: number): void {
    this.#context.peers.send(from, { type: "pong", id, syncMicroseconds: Math.round(this.#syncMs * 1_000) });
  }

  handlePong(from: MemberId, id: number, syncMicroseconds: number): void {
    const link = this.#links.get(from);
    if (link === undefined) return;
    const ageMs = Math.abs(idOf(this.#context.clock.nowMs()) - id);
    link.heardMs = Math.max(link.heardMs, this.#context.awake.awakeMs - ageMs);
    if (link.pingedAtMs === null || idOf(link.pingedAtMs) !== id) return;
    const tookMs = toMicrosecond(this.#context.clock.nowMs() - link.pingedAtMs);
    addSample(link.roundTripsMs, tookMs);
    this.#context.parts.observer.roundTrip?.(from, tookMs / 1_000);
    link.pingedAtMs = null;
    // Use the second slowest recent round trip, so that one pause of a peer does not slow down the next failover.
    const [slowestMs = 0, roundTripMs = slowestMs] = link.roundTripsMs.toSorted((a, b) => b - a);
    const latency = { roundTripMs, syncMs: syncMicroseconds / 1_000 };
    this.#context.core.step({ type: "latency", member: from, latency });
  }

  /** Records up to number `record` were handed to the disk. */
  appended(record: number): void {
    this.#appendedThrough = record;
    this.#syncingSinceMs ??= this.#context.clock.nowMs();
  }

  /** Records up to number `record` are durable. */
  durable(record: number): void {
    if (this.#syncingSinceMs === null) return;
    const nowMs = this.#context.clock.nowMs();
    const tookMs = toMicrosecond(nowMs - this.#syncingSinceMs);
    this.#syncingSinceMs = record < this.#appendedThrough ? nowMs : null;
    if (nowMs - this.#periodStartMs >= SYNC_PERIOD_MS) this.#periodStartMs = nowMs;
    else if (tookMs > (this.#syncsMs.at(-1) ?? 0)) this.#syncsMs.pop();
    else return;
    addSample(this.#syncsMs, tookMs);
    this.#syncMs = Math.max(...this.#syncsMs);
    const latency = { roundTripMs: 0, syncMs: this.#syncMs };
    this.#context.core.step({ type: "latency", member: this.#context.self, latency });
  }
}

/** A ping's id is the time at which it was sent. That is unique, because a link has at most one ping a second. */
const idOf = (pingedAtMs: number): number => Math.floor(Math.abs(pingedAtMs));

const toMicrosecond = (ms: number): number => Math.round(ms * 1_000) / 1_000;

function addSample(samples: number[], ms: number): void {
  samples.push(ms);
  if (samples.length > WINDOW) samples.shift();
}
