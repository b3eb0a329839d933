import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { Coordination } from "../../../src/client/coordination/coordination.ts";
import type { Leader } from "../../../src/client/coordination/observe-leader.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { type FakeClient, FakeCluster, pass } from "./fake-cluster.ts";

const TTL_MS = 10_000;

let clock: ManualClock;
let cluster: FakeCluster;
let client: FakeClient;
let coordination: Coordination;

beforeEach(() => {
  clock = new ManualClock();
  cluster = new FakeCluster(clock);
  client = cluster.client();
  coordination = new Coordination(client, clock);
});

describe("an election", () => {
  it("reports the leader, and each change of leader", async () => {
    expect(await coordination.leader("billing")).toBeNull();
    const first = await coordination.lock("billing", { value: "pod-1" });
    const second = coordination.lock("billing", { value: "pod-2" });
    await pass(clock, 0);
    expect(await coordination.leader("billing")).toEqual({ value: "pod-1", key: first.key, token: first.token });
    await first.proclaim("pod-1:8080");
    expect((await coordination.leader("billing"))?.value).toBe("pod-1:8080");
    await first.release();
    await pass(clock, 0);
    expect((await second).token).toBeGreaterThan(first.token);
    expect((await coordination.leader("billing"))?.value).toBe("pod-2");
  });

  it("can be followed, even through an outage", async () => {
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    const seen: (string | null)[] = [];
    const follow = async (leaders: AsyncIterable<Leader | null>): Promise<void> => {
      for await (const leader of leaders) seen.push(leader?.value ?? null);
    };
    const following = follow(coordination.watchLeader("billing", stop.signal));
    await pass(clock, 0);
    const first = await coordination.lock("billing", { value: "pod-1" });
    await pass(clock, 0);
    await first.proclaim("pod-1:8080");
    await pass(clock, 0);
    client.network.read = "refuse";
    await first.release();
    await pass(clock, 5_000);
    delete client.network.read;
    await coordination.lock("billing", { value: "pod-2" });
    await pass(clock, 1_000);
    expect(seen).toEqual([null, "pod-1", "pod-1:8080", "pod-2"]);
    stop.abort();
    await following;
    expect(cluster.watchers, "only the leader watches its key").toBe(1);
  });
});

describe("a registration", () => {
  it("vanishes when it is closed, and when its process dies", async () => {
    const closed = await coordination.register("pods/1", "10.0.0.1:80", { ttlMs: TTL_MS });
    const dead = await coordination.register("pods/2", "10.0.0.2:80", { ttlMs: TTL_MS });
    expect([closed.registered, dead.registered, cluster.keys]).toEqual([true, true, ["pods/1", "pods/2"]]);
    await closed.close();
    expect(cluster.keys).toEqual(["pods/2"]);
    client.network.renewLease = client.network.grantLease = "refuse";
    await pass(clock, TTL_MS + 1);
    expect([dead.registered, cluster.keys]).toEqual([false, []]);
  });

  it("comes back after an outage, with its latest value", async () => {
    const registration = await coordination.register("pods/1", "10.0.0.1:80", { ttlMs: TTL_MS });
    client.network.renewLease = client.network.grantLease = client.network.put = "refuse";
    await pass(clock, 3 * TTL_MS);
    await registration.update("10.0.0.1:81");
    expect(cluster.keys).toEqual([]);
    delete client.network.renewLease;
    delete client.network.grantLease;
    await pass(clock, 2_000);
    expect(cluster.keys).toEqual([]);
    delete client.network.put;
    await pass(clock, 2_000);
    expect(new TextDecoder().decode(cluster.get("pods/1")?.value)).toBe("10.0.0.1:81");
    expect(registration.registered).toBe(true);
    await registration.close();
    expect(cluster.keys).toEqual([]);
    await pass(clock, TTL_MS);
    expect(clock.pending).toBe(0);
  });

  it("takes back a key that lost its lease, with the last value that was accepted", async () => {
    const registration = await coordination.register("pods/1", "first");
    client.network.put = "refuse";
    await expect(registration.update("refused")).rejects.toMatchObject({ retryable: true });
    delete client.network.put;
    await client.put("pods/1", "by hand", { lease: 0n, guards: [] });
    await pass(clock, 0);
    expect(new TextDecoder().decode(cluster.get("pods/1")?.value)).toBe("first");
    await registration.close();
    expect(cluster.keys).toEqual([]);
  });

  it("comes back if another process has registered the same key, and ends first", async () => {
    const first = await coordination.register("pods/1", "10.0.0.1:80", { ttlMs: TTL_MS });
    const second = await coordination.register("pods/1", "10.0.0.2:80", { ttlMs: TTL_MS });
    const value = (): string => new TextDecoder().decode(cluster.get("pods/1")?.value);
    await pass(clock, TTL_MS);
    expect(value()).toBe("10.0.0.2:80");
    await second.close();
    await pass(clock, 0);
    expect(value()).toBe("10.0.0.1:80");
    await first.close();
    await pass(clock, TTL_MS);
    expect(cluster.keys).toEqual([]);
  });
});
