import { describe, expect, it } from "vitest";
import type { SynodError } from "../../../src/base/errors/synod-error.ts";
import { encodeCommand, NO_RETRY } from "../../../src/store/commands.ts";
import { ALL_KEYS } from "../../../src/store/key-range.ts";
import { put } from "../../store/helpers.ts";
import { outcomeOf, SlowCluster } from "./slow-cluster.ts";

const PUT = put("key", "value");

describe("with a round trip of 200 ms", () => {
  const ROUND_TRIP_MS = 200;

  it.each([
    ["the leader", 1.2],
    ["a follower", 2.4],
  ])("a write at %s takes at most %d round trips, however many others are under way", async (role, roundTrips) => {
    const cluster = await SlowCluster.start(`rtt=${ROUND_TRIP_MS}`);
    const member = role === "the leader" ? cluster.leader : cluster.followers[0];
    const tookMs: number[] = [];
    const write = (): void => {
      const startMs = cluster.world.nowMs;
      member.writes.submit(
        PUT,
        (outcome) => outcomeOf(outcome) === "written" && tookMs.push(cluster.world.nowMs - startMs),
      );
    };
    for (let client = 0; client < 1_000; client++) cluster.world.after(client / 4, () => cluster.call(member, write));
    await cluster.until(() => tookMs.length === 1_000);
    expect(Math.max(...tookMs)).toBeLessThanOrEqual(roundTrips * ROUND_TRIP_MS);
  });
});

describe("with a round trip of 300 ms, an election ends", () => {
  it("although the report of unchosen entries takes many round trips", async () => {
    const cluster = await SlowCluster.start("rtt=300");
    const { leader } = cluster;
    cluster.call(leader, () => {
      for (let key = 0; key < 40; key++) leader.writes.submit(put(`key${key}`, "v".repeat(100_000)), () => {});
    });
    await cluster.pass(250);
    const restart = cluster.kill(leader);
    await cluster.pass(500);
    restart();
    expect(await cluster.until(() => cluster.serves)).toBeLessThan(10_000);
  });

  it("as soon as a candidate that lags has received the stream of chosen entries", async () => {
    const cluster = await SlowCluster.start("rtt=300,mbit=20");
    const { leader } = cluster;
    const restart = cluster.kill(cluster.followers[1]);
    for (let count = 0; count < 50; count++) await cluster.write(leader, put("key", "v".repeat(200_000)));
    restart();
    await cluster.pass(1_000);
    cluster.kill(leader);
    // The link needs 4 s for 10 MB.
    expect(await cluster.until(() => cluster.serves)).toBeLessThan(8_000);
  });
});

describe("with a round trip of 300 ms, syncs of 1 s and 20 Mbit/s", () => {
  const SYNC_MS = 1_000;
  const COMMIT_MS = 300 + 2 * SYNC_MS;
  const start = (): Promise<SlowCluster> => SlowCluster.start(`rtt=300,sync=${SYNC_MS},mbit=20`);

  it("a write and a read outlast the election after the leader is killed, and end within ten syncs", async () => {
    const cluster = await start();
    const [writer, reader] = cluster.followers;
    cluster.kill(cluster.leader);
    const outcomes: string[] = [];
    cluster.call(writer, () => writer.writes.submit(PUT, (outcome) => outcomes.push(outcomeOf(outcome))));
    cluster.call(reader, () => reader.read((error) => outcomes.push(outcomeOf(error))));
    expect(await cluster.until(() => outcomes.length === 2)).toBeLessThan(10 * SYNC_MS);
    expect(outcomes.toSorted()).toEqual(["ok", "written"]);
  });

  it("a watch outlasts that election", async () => {
    const cluster = await start();
    const [member] = cluster.followers;
    const endings: string[] = [];
    const reader = { take: () => true, ended: ({ code }: SynodError) => void endings.push(code) };
    cluster.call(member, () => member.watch({ ...ALL_KEYS, from: null }, reader));
    cluster.kill(cluster.leader);
    await cluster.write(member, PUT);
    expect(endings).toEqual([]);
  });

  it("a lease ends after its TTL, and at most three commits later", async () => {
    const cluster = await start();
    const { leader } = cluster;
    const ttlMs = 30_000;
    const grant = encodeCommand({ type: "grantLease", id: 7n, ttlMs, nonce: 1, retry: NO_RETRY });
    const granted = await cluster.write(leader, grant);
    const livedMs = granted.ms + (await cluster.until(() => !leader.state.hasDeadlines));
    expect(livedMs).toBeGreaterThanOrEqual(ttlMs);
    expect(livedMs).toBeLessThanOrEqual(ttlMs + 3 * COMMIT_MS);
  });

  it("a leader waits for its successor for as long as the core does", async () => {
    const { leader, followers } = await start();
    expect(leader.waitMs("handOver")).toBeGreaterThan(leader.core.timeouts.transferMs(followers[0].self));
  });

  it("a follower removes a member", async () => {
    const cluster = await start();
    const [member, other] = cluster.followers;
    const change = { type: "remove", memberId: other.self } as const;
    const { outcome } = await cluster.request(member, (done) =>
      member.requestMembers({ type: "change", change, plannedFrom: null, force: false }, done),
    );
    expect(outcome).toBe("ok");
  });
});
