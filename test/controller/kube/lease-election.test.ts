import { once } from "node:events";
import { describe, expect, it } from "vitest";
import type { WatchRequest } from "../../../src/controller/kube/client.ts";
import { KubeError } from "../../../src/controller/kube/kube-error.ts";
import { type Lease, LeaseElection } from "../../../src/controller/kube/lease-election.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const STEP_MS = 50;

/** One Lease on an API server whose delay is simulated. The controller's tests run the election over HTTP. */
class World {
  lease: Lease | null = null;
  requests = 0;
  readonly contenders: Contender[] = [];
  readonly watches = new Set<WatchRequest>();

  start(identity: string, requestMs = 0): Contender {
    const contender = new Contender(this, identity, requestMs);
    this.contenders.push(contender);
    contender.election.start();
    return contender;
  }

  write({ metadata, spec }: Lease): Lease {
    const version = this.lease?.metadata?.resourceVersion;
    if (metadata?.resourceVersion !== version) throw new KubeError(this.lease === null ? "notFound" : "conflict", "");
    const resourceVersion = String(Number(version ?? 0) + 1);
    this.lease = { metadata: { resourceVersion }, spec: { ...this.lease?.spec, ...spec } };
    for (const { onEvent } of this.watches) onEvent({ type: "MODIFIED", object: this.lease });
    return this.lease;
  }

  /** Lets time pass, and fails if two contenders ever hold the Lease together. */
  async run(ms: number): Promise<void> {
    await new Promise(setImmediate);
    for (let at = 0; at < ms; at += STEP_MS) {
      for (const { clock, frozen } of this.contenders) clock[frozen ? "freeze" : "advance"](STEP_MS);
      await new Promise(setImmediate);
      expect(this.contenders.filter(({ election }) => election.held).length).toBeLessThan(2);
    }
  }
}

class Contender {
  readonly clock = new ManualClock();
  readonly calls: string[] = [];
  readonly election: LeaseElection;
  requestMs: number;
  frozen = false;
  loses: "requests" | "answers" | null = null;

  constructor(world: World, identity: string, requestMs: number) {
    this.requestMs = requestMs;
    const ask = async <T>(serve: () => T): Promise<T> => {
      world.requests += 1;
      const answer = Promise.resolve().then(() => (this.loses === "requests" ? null : serve()));
      await answer.catch(() => {});
      if (this.requestMs > 0) await new Promise<void>((resolve) => this.clock.schedule(this.requestMs, resolve));
      if (this.loses !== null) throw new KubeError("unavailable", "");
      return answer as Promise<T>;
    };
    const client = {
      get: () => ask(() => world.lease),
      list: async (_place: unknown, _query: unknown, trim: (lease: Lease) => Lease) => {
        const items = await ask(() => (world.lease === null ? [] : [world.lease]));
        return { items: items.map(trim), resourceVersion: "1" };
      },
      create: (lease: Lease) => ask(() => world.write(lease)),
      patch: (_: unknown, lease: Lease) => ask(() => world.write(lease)),
      watch: (_: unknown, watch: WatchRequest) => world.watches.add(watch) && once(watch.signal, "abort"),
    };
    this.election = new LeaseElection({
      client: client as never,
      clock: this.clock,
      namespace: "n",
      name: "synod",
      identity,
      onHeld: () => this.calls.push("held"),
      onLost: () => this.calls.push("lost"),
      onError: () => {},
    });
  }
}

/** Both try at the same time, and `a` wins. */
async function elected(requestMs = 0): Promise<{ world: World; a: Contender; b: Contender }> {
  const world = new World();
  const [a, b] = [world.start("a", requestMs), world.start("b", requestMs)];
  await world.run(20_000);
  expect([a.calls, b.calls]).toEqual([["held"], []]);
  return { world, a, b };
}

describe.each([0, 550, 1_000, 1_600, 3_000, 5_000])("a Lease, if each request takes %i ms,", (requestMs) => {
  it("stays with its holder, with few requests", async () => {
    const { world, a, b } = await elected(requestMs);
    world.requests = 0;
    await world.run(60_000);
    expect([a.calls, b.calls]).toEqual([["held"], []]);
    expect(world.requests).toBeLessThan(20);
  });

  it("passes on within four requests after a stop", async () => {
    const { world, a, b } = await elected(requestMs);
    void a.election.stop();
    await world.run(4 * requestMs);
    expect([a.calls, b.calls]).toEqual([["held", "lost"], ["held"]]);
  });

  it("passes on within 15 s and three requests if the holder freezes, which notices when it wakes up", async () => {
    const { world, a, b } = await elected(requestMs);
    a.frozen = true;
    await world.run(15_000 + 3 * requestMs);
    expect(b.calls).toEqual(["held"]);
    a.frozen = false;
    await world.run(20_000);
    expect([a.calls, b.calls]).toEqual([["held", "lost"], ["held"]]);
    expect(world.lease?.spec).toMatchObject({ holderIdentity: "b", leaseTransitions: 1 });
  });
});

describe("the holder of a Lease", () => {
  it("writes valid times", async () => {
    expect((await elected()).world.lease?.spec).toMatchObject({
      leaseDurationSeconds: 15,
      leaseTransitions: 0,
      renewTime: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$/),
    });
  });

  it("stops before another candidate may take over, if it cannot renew", async () => {
    const { world, a, b } = await elected();
    a.loses = "requests";
    await world.run(13_000);
    expect([a.calls, b.calls]).toEqual([["held", "lost"], []]);
  });

  it("counts its term from before the request, however late the answer arrives", async () => {
    const { world, a } = await elected();
    a.requestMs = 14_000;
    await world.run(40_000);
    expect(a.calls).toEqual(["held", "lost"]);
  });

  it.each<[string, (world: World, holder: Contender) => unknown]>([
    ["the API server suddenly slows down", (_, holder) => (holder.requestMs = 5_000)],
    ["the answer to a renewal is lost", (_, holder) => (holder.loses = "answers")],
    ["somebody deletes it", (world) => (world.lease = null)],
    ["its time is wrong", (world) => world.write({ ...world.lease, spec: { renewTime: "2001-01-01T00:00:00Z" } })],
  ])("keeps it if %s", async (_, disturb) => {
    const { world, a, b } = await elected();
    disturb(world, a);
    await world.run(6_000);
    a.loses = null;
    await world.run(30_000);
    expect([a.calls, b.calls]).toEqual([["held"], []]);
  });
});
