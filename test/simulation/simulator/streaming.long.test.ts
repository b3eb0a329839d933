import { describe, expect, it } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { planMemory } from "../../../src/engine/member/memory-plan.ts";
import { memberIdOf } from "../../../src/simulation/scenario/names.ts";
import { encodeCommand, NO_RETRY } from "../../../src/store/commands.ts";
import { parseLatencyProfile } from "../../../src/simulation/simulator/latency-profile.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import type { ComputerOptions } from "../../../src/simulation/simulator/computer.ts";
import { Network } from "../../../src/simulation/simulator/network.ts";
import { World } from "../../../src/simulation/simulator/world.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import { createComputers, LOSSLESS } from "../../engine/member/computers.ts";
import type { StoreComputer } from "../../../src/simulation/simulator/store-program.ts";

const KIB = 1024;
const MIB = 1024 * KIB;
const QUIET = { latencyMs: 0.2, ...LOSSLESS };

/** Three real members on simulated links that lose nothing. Member 1 leads. All times are simulated. */
class LosslessCluster {
  readonly world = new World(1, drainPromises);
  readonly computers: StoreComputer[];
  /** The bytes that member 1 has sent to member 3, and those of the values that it has acknowledged to clients. */
  sentBytes = 0;
  writtenBytes = 0;
  slowestWriteMs = 0;
  #writes = 0;

  constructor(latencyProfile: string, options: Partial<Omit<ComputerOptions, "program">> = {}) {
    this.computers = createComputers(3, {
      world: this.world,
      network: () => network,
      segmentBytes: 2 * MIB,
      ...options,
    });
    const network: Network = new Network(this.world, () => QUIET, this.computers, parseLatencyProfile(latencyProfile));
    const send = network.send.bind(network);
    network.send = (from, to, bytes, ...rest) => {
      const sent = send(from, to, bytes, ...rest);
      if (sent && from === 1 && to === 3) this.sentBytes += bytes.length;
      return sent;
    };
  }

  computer(number: number): StoreComputer {
    return this.computers[number - 1] as StoreComputer;
  }

  get leader(): StoreMember {
    return this.computer(1).member as StoreMember;
  }

  get hasCaughtUp(): boolean {
    return this.computer(3).member?.appliedSlot === this.leader.appliedSlot;
  }

  async start(): Promise<this> {
    for (const computer of this.computers) computer.start();
    await this.pass(3_000);
    await this.#elect(1);
    return this;
  }

  async #elect(number: number): Promise<void> {
    for (const { member } of this.computers) member?.transferLeadership(memberIdOf(number));
    await this.pass(2_000);
    expect(this.computer(number).member?.leads).toBe(true);
  }

  /** Returns the time that has passed. */
  async pass(ms: number, until?: () => boolean): Promise<number> {
    const startMs = this.world.nowMs;
    await this.world.run(startMs + ms, until);
    return this.world.nowMs - startMs;
  }

  put(bytes: number, keys = 1): void {
    const key = Buffer.from(String(this.#writes++ % keys));
    const startMs = this.world.nowMs;
    const command = encodeCommand({
      type: "put",
      key,
      value: new Uint8Array(bytes),
      prevRevision: null,
      retry: NO_RETRY,
    });
    this.leader.writes.submit(command, (outcome) => {
      if (outcome instanceof SynodError) return this.world.fail(outcome);
      this.writtenBytes += bytes;
      this.slowestWriteMs = Math.max(this.slowestWriteMs, this.world.nowMs - startMs);
    });
  }

  /** Member 3 is down while this many values are written, and then starts again. */
  async fallBehind(values: number, bytes: number, delayMs = 0): Promise<void> {
    this.computer(3).kill();
    for (let value = 0; value < values; value++) {
      this.put(bytes, values);
      await this.pass(10);
    }
    // In a new ballot the leader sends no accepts for these values, so the member must fetch them.
    await this.#elect(2);
    await this.#elect(1);
    await this.pass(delayMs);
    [this.sentBytes, this.slowestWriteMs] = [0, 0];
    this.computer(3).start();
  }
}

describe("a slow link that loses nothing", () => {
  it.each(["mbit=100,rtt=200", "mbit=9999/9999/20"])("carries each large value once: %s", async (latencyProfile) => {
    const cluster = await new LosslessCluster(latencyProfile).start();
    const { ballot } = cluster.leader.core.status();
    for (let client = 0; client < 8; client++) cluster.put(MIB);
    await cluster.pass(8_000);
    expect([cluster.writtenBytes, cluster.hasCaughtUp]).toEqual([8 * MIB, true]);
    expect(cluster.sentBytes).toBeLessThan(8.1 * MIB);
    expect(cluster.leader.core.status().ballot).toEqual(ballot);
  });
});

describe("a member that is 12 MiB behind, with a round trip of 60 ms", () => {
  it.each<[string, Partial<Omit<ComputerOptions, "program">>]>([
    ["the leader's memory", { limits: { maxChosenBytes: 64 * MIB } }],
    ["the leader's disk", { limits: { maxChosenBytes: 0 } }],
    ["a snapshot", { snapshotBytes: 11 * MIB, limits: { retainedLogBytes: 0 } }],
  ])("catches up from %s within 16 round trips", async (_, options) => {
    const cluster = await new LosslessCluster("rtt=0/0/60", options).start();
    await cluster.fallBehind(192, 64 * KIB);
    await cluster.pass(10_000, () => cluster.sentBytes > 0);
    expect(await cluster.pass(10_000, () => cluster.hasCaughtUp)).toBeLessThan(16 * 60);
    expect(cluster.sentBytes).toBeLessThan(12.2 * MIB);
  });
});

// The start decides whether a request of the member or its reply to a heartbeat reaches the leader first.
it.each([0, 10, 20, 60, 90])(
  "a member starts at %i ms, catches up from a snapshot while writes take most of its link, and delays no write",
  async (delayMs) => {
    // The transfer of the snapshot takes so long that the next one becomes due.
    const memory = { ...planMemory(1_024 * MIB, Infinity), aheadBytes: 32 * KIB };
    const limits = { maxChosenBytes: 32 * KIB, retainedLogBytes: 32 * KIB, maxInflightBytes: 64 * KIB };
    const sizes = { segmentBytes: 128 * KIB, snapshotBytes: 128 * KIB, snapshotPartBytes: 4 * KIB };
    const cluster = await new LosslessCluster("mbit=9999/9999/2.5,rtt=0/0/60", { memory, limits, ...sizes }).start();
    await cluster.fallBehind(48, 8 * KIB, delayMs);
    const lag = (): number => cluster.leader.appliedSlot - (cluster.computer(3).member?.appliedSlot ?? 0);
    for (let writes = 0; writes < 260 && lag() > 5; writes++) {
      cluster.put(8 * KIB, 48);
      await cluster.pass(37);
    }
    expect(cluster.slowestWriteMs).toBeLessThan(50);
    expect(lag()).toBeLessThanOrEqual(5);
  },
);

it("writes wait for a needed voter that lags, once it holds twice its budget of entries that it cannot apply", async () => {
  const memory = { ...planMemory(1_024 * MIB, Infinity), aheadBytes: 32 * KIB };
  const cluster = await new LosslessCluster("mbit=9999/9999/20", {
    memory,
    limits: { maxInflightBytes: 64 * KIB },
  }).start();
  await cluster.fallBehind(64, 64 * KIB);
  await cluster.pass(10_000, () => cluster.sentBytes > MIB);
  cluster.computer(2).kill();
  cluster.writtenBytes = 0;
  for (let writes = 0; writes < 40; writes++) {
    cluster.put(8 * KIB);
    await cluster.pass(20);
  }
  expect(cluster.writtenBytes).toBe(64 * KIB);
  await cluster.pass(3_000);
  expect([cluster.writtenBytes, cluster.hasCaughtUp]).toEqual([320 * KIB, true]);
});
