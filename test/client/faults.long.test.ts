import { randomInt } from "node:crypto";
import { expect, it } from "vitest";
import { Load } from "../../src/chaos/load.ts";
import { type Client, type Entry, type HeldLock } from "../../src/index.ts";
import { isAcknowledgedWrite, type Request, type Result } from "../../src/simulation/linearizability/operation.ts";
import { type Cluster, startCluster } from "../../src/local/testing/index.ts";
import { judge } from "../harness/judge.ts";

/** Values are unique. One from `update` names the value that it replaced, and a fenced one its token. */
interface Value {
  readonly id: string;
  readonly replaces?: string | null;
  readonly token?: number;
}

const PATIENT = { timeoutMs: 120_000 };

const found = (entry: Entry<Value> | null | void): Result =>
  entry ? { is: "value", value: entry.value.id, revision: entry.modRevision } : { is: "absent" };
const written = ({ revision, deleted }: { revision: number; deleted?: number }): Result =>
  deleted === 0 ? { is: "absent" } : { is: "written", revision };

/** The load, with replicas that use the calls which its own clients leave out. */
class Replicas extends Load {
  /** The numbers of the ticks that ran. */
  readonly ticks: number[] = [];

  addReplica(client: Client<Value>): void {
    const { signal } = this;
    let tick = 0;
    const writeFenced = (key: string, { client: fenced, token }: HeldLock<Value>): Promise<void> => {
      const id = this.newValue();
      return this.#record({ op: "write", key, value: id }, () => fenced.put(key, { id, token }).then(written));
    };
    const lead = async (lock: HeldLock<Value>): Promise<void> => {
      // It ignores its signal, as a paused process would.
      while (!signal.aborted) await writeFenced("keys/led", lock);
    };
    this.add(async () => {
      await client.whileLeading("leader", lead, { signal });
      expect(signal.aborted, "only the end of the load ends a campaign").toBe(true);
    });
    this.#repeat(() => client.withLock("lock", (lock) => writeFenced("keys/locked", lock)));
    this.#repeat(() => this.#call(client));
    this.#repeat(() => {
      const job = ({ at }: { at: Date }): unknown => this.ticks.push(at.getTime() / 1_000);
      return client.oncePerTick("job", job, { everyMs: 1_000, at: new Date(1_000 * tick++), catchUp: true });
    });
  }

  #repeat(step: () => Promise<unknown>): void {
    this.add(() => step().catch((error: unknown) => expect(error).toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" })));
  }

  #call(client: Client<Value>): Promise<void> {
    const [key, id] = [`keys/${randomInt(2)}`, this.newValue()];
    const write = { op: "write", key, value: id } as const;
    const update = () => client.update(key, (old) => ({ id, replaces: old?.id ?? null })).then(written);
    const calls: [Request, () => Promise<Result>][] = [
      [write, update],
      [write, update],
      [write, () => client.put(key, { id }, { ttlMs: 3_600_000 }).then(written)],
      [{ op: "delete", key }, () => client.delete({ prefix: key }).then(written)],
      [{ op: "read", key }, () => client.get(key).then(found)],
      [{ op: "read", key }, async () => found((await client.list(key).next()).value)],
    ];
    return this.#record(...(calls[randomInt(calls.length)] as (typeof calls)[0]));
  }

  /** No outage outlasts the timeout, so only a lost lock may fail a call. */
  async #record(request: Request, call: () => Promise<Result>): Promise<void> {
    await this.record(0, async () => ({ outcome: "ok", result: await call() }), request);
  }

  async goesOn(): Promise<void> {
    const [operations, ticks] = [this.operations.length + 200, this.ticks.length + 2];
    await expect.poll(() => this.operations.length > operations && this.ticks.length > ticks).toBe(true);
  }
}

async function injectFaults(cluster: Cluster, load: Replicas, endLeases: () => Promise<unknown>): Promise<void> {
  for (const [fault, heal] of [
    ["kill", "restart"],
    ["pause", "resume"],
    ["partition", "heal"],
    ["kill", "restart"],
  ] as const) {
    await load.goesOn();
    const leader = await cluster.leader();
    await cluster[fault](leader);
    await load.goesOn();
    await (heal === "heal" ? cluster.heal() : cluster[heal](leader));
    await endLeases();
  }
  await Promise.all(cluster.members.map((member) => cluster.restart(member)));
  await load.goesOn();
}

/** Checks the store's own history. Returns the state after each revision that changed it. */
async function replay(client: Client<Value>): Promise<Map<number, object>> {
  const states = new Map<number, object>();
  const state = new Map<string, Value>();
  await client.put("keys/end", { id: "end" });
  for await (const { key, value, revision } of client.watch("keys/", { from: 1 })) {
    if (key === "keys/end") break;
    if (value?.replaces !== undefined) expect(value.replaces, "an update").toBe(state.get(key)?.id ?? null);
    expect(value?.token ?? 0, "a fenced write").toBeGreaterThanOrEqual(state.get(key)?.token ?? 0);
    if (value === null) state.delete(key);
    else state.set(key, value);
    states.set(revision, Object.fromEntries(state));
  }
  return states;
}

it("the calls of the client are linearizable, fenced and executed once under faults", async () => {
  await using cluster = await startCluster({ members: 3 });
  const replicas = cluster.endpoints.map((first) =>
    cluster.connect({ ...PATIENT, endpoints: [...new Set([first, ...cluster.endpoints])] }),
  );
  for (const replica of replicas) replica.on("warning", () => {});
  const reader = cluster.connect(PATIENT).namespace("app/").json<Value>();
  const mirror = await reader.mirror("keys/");
  const mirrored = new Map<number, object>();
  const stopMirroring = mirror.onChange(() => mirrored.set(mirror.revision, mirror.toJSON()));
  const load = new Replicas();
  const endLeases = () => Promise.all(replicas.map((replica) => cluster.endLeases(replica)));
  for (const replica of replicas) load.addReplica(replica.namespace("app/").json());
  await injectFaults(cluster, load, endLeases).finally(() => load.stop());
  stopMirroring();

  judge("calls of the client", load.operations);
  const states = await replay(reader);
  const acknowledged = load.operations.filter(isAcknowledgedWrite).map(({ result }) => result.revision);
  expect([...states.keys()], "each write was executed once").toEqual(acknowledged.sort((a, b) => a - b));
  expect(mirrored.size).toBeGreaterThan(500);
  for (const [revision, state] of mirrored) expect(state, `the mirror at ${revision}`).toEqual(states.get(revision));
  const ticks = [...new Set(load.ticks)].sort((a, b) => a - b);
  expect(ticks, "no tick is missing").toEqual(ticks.map((_, index) => index));
});
