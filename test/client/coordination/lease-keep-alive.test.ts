import { beforeEach, describe, expect, it } from "vitest";
import type { LeaseOptions } from "../../../src/index.ts";
import type { KeptLease } from "../../../src/client/coordination/lease-keep-alive.ts";
import { Coordination } from "../../../src/client/coordination/coordination.ts";
import type { StepOptions } from "../../../src/client/send-and-retry.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { type FakeClient, FakeCluster, pass } from "./fake-cluster.ts";
import { ProcessClock } from "./process-clock.ts";

const TTL_MS = 10_000;

let world: ManualClock;
let clock: ProcessClock;
let cluster: FakeCluster;
let client: FakeClient;

beforeEach(() => {
  world = new ManualClock();
  clock = new ProcessClock(world);
  cluster = new FakeCluster(world);
  client = cluster.client();
});

function grant(options: LeaseOptions = {}): Promise<KeptLease> {
  return new Coordination(client, clock).keepLease({ ttlMs: TTL_MS, ...options });
}

/** The time at which the lease is lost. */
function timeOfLoss(lease: KeptLease): { ms: number | null } {
  const loss: { ms: number | null } = { ms: null };
  lease.lost.addEventListener("abort", () => (loss.ms = world.nowMs()));
  return loss;
}

const renewals = (): number => client.calls.filter((call) => call === "renewLease").length;

describe("a kept lease", () => {
  it("is renewed three times in each TTL, until it is ended", async () => {
    const lease = await grant();
    await pass(world, 20 * TTL_MS + 1);
    expect([lease.held, renewals()]).toEqual([true, 60]);
    await lease.end();
    await pass(world, TTL_MS + 1);
    expect([lease.held, lease.lost.aborted, renewals()]).toEqual([false, false, 60]);
    expect(world.pending).toBe(0);
  });

  it.each([
    ["SYNOD_ERR_UNREACHABLE", [{ timeoutMs: 3_000 }, { timeoutMs: TTL_MS - 3_000, inBackground: true }]],
    ["SYNOD_ERR_NO_SUCH_LEASE", [{ timeoutMs: 3_000 }]],
    ["SYNOD_ERR_CLOSED", [{ timeoutMs: 3_000 }]],
  ] as const)(
    "is revoked in the background for the rest of one TTL, if that can help after %s",
    async (code, calls) => {
      const lease = await grant();
      const revocations: StepOptions[] = [];
      const revokeLease = async (_id: bigint, options: StepOptions): Promise<never> => {
        if (revocations.push(options) === 1) world.advance(3_000);
        throw new SynodError(code);
      };
      Object.assign(client, { revokeLease });
      await lease.end();
      expect(revocations).toMatchObject(calls);
      if (calls.length > 1) expect(revocations[1]?.signal).toBe(client.clusterLeft);
    },
  );

  it.each(["refuse", "swallow"] as const)(
    "is lost a tenth of its TTL before the cluster can end it (%s)",
    async (fate) => {
      const lease = await grant();
      const loss = timeOfLoss(lease);
      await pass(world, 4_000);
      const renewedMs = TTL_MS / 3;
      client.network.renewLease = fate;
      await pass(world, TTL_MS);
      expect(loss.ms).toBeGreaterThan(renewedMs + 0.8 * TTL_MS);
      expect(loss.ms).toBeLessThanOrEqual(renewedMs + 0.9 * TTL_MS);
      expect(lease.lost.reason).toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
    },
  );

  it("counts from when a renewal was sent, not from its response", async () => {
    const lease = await grant();
    const loss = timeOfLoss(lease);
    const answers: (() => void)[] = [];
    client.renewLease = () => new Promise<void>((resolve) => answers.push(resolve));
    await pass(world, 8_000);
    answers[0]?.();
    client.renewLease = () => Promise.reject(new SynodError("SYNOD_ERR_NO_LEADER"));
    await pass(world, TTL_MS);
    expect(loss.ms).toBeCloseTo(TTL_MS / 3 + 0.85 * TTL_MS);
  });

  it("survives an outage that ends in time", async () => {
    const lease = await grant();
    client.network.renewLease = "refuse";
    await pass(world, 8_000);
    delete client.network.renewLease;
    await pass(world, 2 * TTL_MS);
    expect(lease.held).toBe(true);
  });

  it("is lost at once if the cluster has ended it", async () => {
    const lease = await grant();
    cluster.revoke(lease.id);
    await pass(world, TTL_MS / 3 + 1);
    expect([lease.lost.aborted, lease.graceMs]).toEqual([true, 0]);
  });

  it("leaves time to clean up after a loss", async () => {
    const lease = await grant();
    let graceMs = 0;
    lease.lost.addEventListener("abort", () => (graceMs = lease.graceMs));
    client.network.renewLease = "refuse";
    await pass(world, TTL_MS);
    expect(graceMs).toBeCloseTo(0.15 * TTL_MS);
  });

  it("is not renewed while the owner is unhealthy", async () => {
    let healthy = true;
    const lease = await grant({ renewWhile: () => Promise.resolve(healthy) });
    await pass(world, 2 * TTL_MS);
    expect(lease.held).toBe(true);
    healthy = false;
    await pass(world, 5_000);
    expect(lease.held).toBe(true);
    await pass(world, 5_000);
    expect(lease.lost.aborted).toBe(true);
  });
});

describe("after a pause", () => {
  it("is in doubt until a renewal that was sent afterwards is acknowledged", async () => {
    const lease = await grant();
    clock.sleep();
    await pass(world, 5_000);
    clock.resume();
    expect(lease.held).toBe(false);
    const confirmed = lease.confirm();
    await pass(world, 0);
    await confirmed;
    expect([lease.held, lease.lost.aborted]).toEqual([true, false]);
  });

  it("does not mistake the response to an earlier renewal for a confirmation", async () => {
    const lease = await grant();
    const answers: (() => void)[] = [];
    client.renewLease = () => new Promise<void>((resolve) => answers.push(resolve));
    await pass(world, 4_000);
    clock.sleep();
    await pass(world, 1_000);
    clock.resume();
    await pass(world, 0);
    answers.shift()?.();
    await pass(world, 0);
    expect(lease.held).toBe(false);
    answers.at(-1)?.();
    await pass(world, 0);
    expect(lease.held).toBe(true);
  });

  it("is lost if the cluster ended it while the machine slept", async () => {
    const lease = await grant();
    clock.sleep();
    await pass(world, TTL_MS + 1);
    clock.resume();
    expect([lease.held, lease.graceMs]).toEqual([false, 0]);
    await pass(world, 0);
    expect(lease.lost.aborted).toBe(true);
  });

  it("is lost soon if nothing confirms it", async () => {
    const lease = await grant();
    clock.sleep();
    await pass(world, 1_000);
    clock.resume();
    client.network.renewLease = "refuse";
    await pass(world, 250 + 0.2 * TTL_MS);
    expect(lease.lost.aborted).toBe(true);
  });

  it("is lost after a stop of more than its TTL, even before a timer has fired", async () => {
    const lease = await grant();
    clock.stop();
    await pass(world, TTL_MS);
    clock.resume();
    expect(lease.held).toBe(false);
    await pass(world, 0);
    expect(lease.lost.aborted).toBe(true);
  });

  it("counts a sleep during the grant", async () => {
    const { promise: answered, resolve: answer } = Promise.withResolvers<void>();
    const grantNow = client.grantLease.bind(client);
    client.grantLease = async (options) => {
      const granted = await grantNow(options);
      await answered;
      return granted;
    };
    const granting = grant();
    clock.sleep();
    await pass(world, TTL_MS + 1);
    clock.resume();
    answer();
    const lease = await granting;
    expect(lease.held).toBe(false);
    await pass(world, 0);
    expect(lease.lost.aborted).toBe(true);
  });
});
