import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { KubeClient } from "../../../src/controller/kube/client.ts";
import { LeaseElection } from "../../../src/controller/kube/lease-election.ts";
import { FakeApiServer } from "../../support/fake-api-server.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const LEASES = "/apis/coordination.k8s.io/v1/namespaces/n/leases";

class Contender {
  readonly clock = new ManualClock();
  readonly calls: string[] = [];
  readonly errors: unknown[] = [];
  readonly election: LeaseElection;

  constructor(server: FakeApiServer, identity: string) {
    this.election = new LeaseElection({
      client: new KubeClient(server.config),
      clock: this.clock,
      namespace: "n",
      name: "synod",
      identity,
      onHeld: () => this.calls.push("held"),
      onLost: () => this.calls.push("lost"),
      onError: (error) => this.errors.push(error),
    });
  }
}

describe("electing a controller with a Lease", () => {
  let server: FakeApiServer;
  let a: Contender;
  let b: Contender;

  beforeEach(async () => {
    server = await FakeApiServer.start();
    [a, b] = [new Contender(server, "a"), new Contender(server, "b")];
  });
  afterEach(async () => {
    server.fault = () => null;
    await Promise.all([a.election.stop(), b.election.stop()]);
    await server.close();
  });

  const spec = (): Record<string, unknown> => server.get(LEASES, "synod")?.["spec"] as Record<string, unknown>;
  const holder = (): unknown => spec()["holderIdentity"];

  /** One check by a contender, until it waits for the next one. */
  async function turn({ clock }: Contender, afterMs: number): Promise<void> {
    const before = server.requests.length;
    clock.advance(afterMs);
    await server.until(() => server.requests.length > before);
    await waits(clock);
  }

  /**
   * Waits until the pause before the next check has begun. A holder's watchdog is scheduled too, but later than that.
   */
  async function waits(clock: ManualClock): Promise<void> {
    while (clock.nextMs === null || clock.nextMs > 1_000) await new Promise(setImmediate);
  }

  async function aHolds(): Promise<void> {
    a.election.start();
    await server.until(() => server.get(LEASES, "synod") !== undefined);
    await waits(a.clock);
    expect(a.calls).toEqual(["held"]);
  }

  it("gives the Lease to one candidate, with valid times", async () => {
    await aHolds();
    b.election.start();
    await waits(b.clock);
    expect(holder()).toBe("a");
    expect([a.election.held, b.election.held]).toEqual([true, false]);
    expect(spec()).toMatchObject({ leaseDurationSeconds: 4, leaseTransitions: 0 });
    expect(spec()["renewTime"]).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$/);
  });

  it("keeps the holder while it renews", async () => {
    await aHolds();
    b.election.start();
    await waits(b.clock);
    for (let second = 0; second < 20; second++) {
      await turn(a, 1_000);
      await turn(b, 500);
      await turn(b, 500);
    }
    expect(holder()).toBe("a");
    expect(b.calls).toEqual([]);
  });

  it("gives the Lease to another candidate within 5 s if the holder freezes, and the old holder notices when it wakes up", async () => {
    await aHolds();
    b.election.start();
    await waits(b.clock);
    const frozenAt = b.clock.nowMs();
    while (holder() === "a") await turn(b, b.clock.nextMs ?? 0);
    expect(b.clock.nowMs() - frozenAt).toBeLessThanOrEqual(4_500);
    a.clock.freeze(b.clock.nowMs() - frozenAt);
    expect(a.election.held).toBe(false);
    await turn(a, 0);
    expect(a.calls).toEqual(["held", "lost"]);
    expect(b.calls).toEqual(["held"]);
    expect(holder()).toBe("b");
    expect(spec()["leaseTransitions"]).toBe(1);
  });

  it("makes a holder that cannot renew stop before another candidate may take over", async () => {
    await aHolds();
    server.fault = () => ({ status: 503 });
    let heldMs = 0;
    while (a.election.held) {
      a.clock.advance(100);
      heldMs += 100;
      await new Promise(setImmediate);
    }
    expect(a.calls).toEqual(["held", "lost"]);
    expect(heldMs).toBe(3_000);
  });

  it("counts the hold from before the renewal request, however late the response arrives", async () => {
    await aHolds();
    server.fault = ({ method }) => {
      if (method === "PATCH") a.clock.freeze(3_500);
      return null;
    };
    a.clock.advance(1_000);
    // One timer is the watchdog of the first hold, the other is the pause after the renewal.
    while (a.clock.pending < 2) await new Promise((resolve) => setImmediate(resolve));
    expect(server.writes).toHaveLength(2);
    expect(a.election.held).toBe(false);
  });

  it("ignores the times in the Lease, because clocks differ between machines", async () => {
    await aHolds();
    server.put(LEASES, {
      ...server.get(LEASES, "synod"),
      spec: { ...spec(), renewTime: "2001-01-01T00:00:00.000000Z" },
    } as never);
    b.election.start();
    await waits(b.clock);
    expect(holder()).toBe("a");
    expect(b.election.held).toBe(false);
  });

  it("releases the Lease on stop, so that another candidate takes it at its next check", async () => {
    await aHolds();
    await a.election.stop();
    expect(a.calls).toEqual(["held", "lost"]);
    b.election.start();
    await server.until(() => holder() === "b");
    await waits(b.clock);
    expect(b.calls).toEqual(["held"]);
  });

  it("gives the Lease to only one of two candidates that try at the same time", async () => {
    await aHolds();
    await a.election.stop();
    const c = new Contender(server, "c");
    b.election.start();
    c.election.start();
    await Promise.all([waits(b.clock), waits(c.clock)]);
    expect([b.election.held, c.election.held].filter((held) => held)).toHaveLength(1);
    await c.election.stop();
  });
});
