import { describe, expect, it } from "vitest";
import { LatencyMeter } from "../../../../src/engine/member/health/latency-meter.ts";
import type { PeerMessage } from "../../../../src/engine/member/peers/peer-messages.ts";
import type { MemberId } from "../../../../src/paxos/ids.ts";
import type { Latency } from "../../../../src/paxos/interface.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { fake } from "../fake.ts";

const [SELF, PEER] = [memberIdOf(1), memberIdOf(2)];

class Bench {
  nowMs = 0;
  readonly awake = { awakeMs: 0 };
  readonly sent: PeerMessage[] = [];
  readonly measured = new Map<MemberId, Latency>();
  readonly meter = new LatencyMeter(
    fake(() => ({
      self: SELF,
      parts: { observer: {} },
      clock: { nowMs: () => this.nowMs },
      awake: this.awake,
      peers: { send: (_to, message) => this.sent.push(message) > 0 },
      core: { step: (input) => input.type === "latency" && this.measured.set(input.member, input.latency) },
    })),
  );
  #records = 0;

  constructor() {
    this.meter.linkUp(PEER);
  }

  /** Answers one ping after each of these times. Returns the measured round trip. */
  pongs(...timesMs: number[]): number | undefined {
    for (const ms of timesMs) {
      const ping = this.sent.findLast((message) => message.type === "ping");
      this.nowMs += ms;
      this.meter.handlePong(PEER, ping?.id ?? -1, 7_000);
      this.nowMs += 1_000;
      this.meter.tick();
    }
    return this.measured.get(PEER)?.roundTripMs;
  }

  /** Syncs one record after the other, for `forMs`. Returns the measured sync time. */
  syncs(eachMs: number, forMs: number): number | undefined {
    for (const endMs = this.nowMs + forMs; this.nowMs < endMs;) {
      this.meter.appended(++this.#records);
      this.nowMs += eachMs;
      this.meter.durable(this.#records);
    }
    return this.measured.get(SELF)?.syncMs;
  }
}

describe("the latency meter", () => {
  it("believes the first round trip, ignores one slow one, and follows two", () => {
    const bench = new Bench();
    expect(bench.pongs(60)).toBe(60);
    expect(bench.measured.get(PEER)?.syncMs).toBe(7);
    expect(bench.pongs(4_000, 60)).toBe(60);
    expect(bench.pongs(300)).toBe(300);
    expect(bench.pongs(1, 1, 1, 1, 1, 1, 1)).toBe(1);
  });

  it("times one ping at a time, replaces a lost one, and ignores the answer to that", () => {
    const bench = new Bench();
    for (bench.nowMs = 1_000; bench.nowMs <= 5_000; bench.nowMs += 1_000) bench.meter.tick();
    expect(bench.sent).toEqual([0, 1_000, 2_000, 3_000, 4_000, 5_000].map((id) => ({ type: "ping", id })));
    bench.meter.handlePong(PEER, 4_000, 0);
    bench.meter.handlePong(PEER, 0, 0);
    expect(bench.measured.has(PEER)).toBe(false);
  });

  it("dates a peer's news by the newest ping that it has answered, and leaves out pauses of the process", () => {
    const bench = new Bench();
    bench.nowMs = bench.awake.awakeMs = 20_000;
    for (const id of [3_000, 2_000]) bench.meter.handlePong(PEER, id, 0);
    expect(bench.meter.ageMs(PEER)).toBe(17_000);
    bench.meter.handlePong(PEER, 19_900, 0);
    bench.nowMs += 60_000;
    bench.meter.handlePong(PEER, 20_000, 0);
    expect(bench.meter.ageMs(PEER)).toBe(100);
  });

  it("follows a slow sync at once, tells its peers, and forgets it within ten seconds", () => {
    const bench = new Bench();
    expect(bench.syncs(1, 100)).toBe(1);
    expect(bench.syncs(250, 250)).toBe(250);
    bench.meter.handlePing(PEER, 9);
    expect(bench.sent.at(-1)).toEqual({ type: "pong", id: 9, syncMicroseconds: 250_000 });
    expect(bench.syncs(1, 5_000)).toBe(250);
    expect(bench.syncs(1, 5_000)).toBe(1);
  });

  it("does not count idle time, or the wait for the sync before", () => {
    const bench = new Bench();
    bench.nowMs = 9_000;
    bench.meter.appended(1);
    bench.meter.appended(2);
    for (const record of [1, 2]) {
      bench.nowMs += 100;
      bench.meter.durable(record);
    }
    expect(bench.measured.get(SELF)?.syncMs).toBe(100);
  });
});
