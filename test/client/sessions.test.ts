import { describe, expect, it } from "vitest";
import { type SynodClient, SynodError } from "../../src/index.ts";
import { decodeCommand } from "../../src/store/commands.ts";
import { growsState } from "../../src/store/commands-that-grow.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { start } from "./start.ts";

/** A client whose session is open, and the writes that reach the member from now on. */
async function recording() {
  const { connect, service } = await start();
  const clock = new ManualClock();
  const client = connect({ clock });
  await client.delete("a");
  const writes: Uint8Array[] = [];
  const execute = service.write.bind(service);
  const network = { deliver: execute };
  service.write = (command, done) => {
    writes.push(Uint8Array.from(command));
    network.deliver(command, done);
  };
  const rest = async (): Promise<void> => {
    clock.advance(100);
    await client.get("a");
  };
  return { client, service, writes, network, execute, rest };
}

const TTL = { ttlMs: 60_000 };
const steps = Array.from({ length: 100 }, (_, index) => ({ delete: `${index}` }));
const burst = (client: SynodClient) => Promise.all(steps.map((step) => client.delete(step.delete)));

it.each<[string, number, (client: SynodClient) => Promise<unknown>]>([
  ["withLock", 2, (client) => client.withLock("a", () => {})],
  ["withLock without a wait", 2, (client) => client.withLock("a", () => {}, { waitMs: 0 })],
  ["withSemaphore", 2, (client) => client.withSemaphore("a", () => {}, { limit: 2 })],
  ["whileLeading", 2, (client) => client.whileLeading("a", () => {})],
  ["withLocks for two names", 4, (client) => client.withLocks(["a", "b"], () => {})],
  ["a put with a TTL, and a delete", 2, (client) => client.put("a", "", TTL).then(() => client.delete("a"))],
  [
    "an update with a TTL, and a delete",
    2,
    (client) => client.update("a", () => "", TTL).then(() => client.delete("a")),
  ],
  [
    "a step with a TTL, and a delete",
    2,
    (client) => client.transaction({ then: [{ put: "a", value: "", ...TTL }] }).then(() => client.delete("a")),
  ],
  ["a grant and a revocation", 2, (client) => client.grantLease(TTL).then(({ id }) => client.revokeLease(id))],
  ["keepLease and its end", 2, (client) => client.keepLease().then((lease) => lease.close())],
  ["a compaction", 1, (client) => client.compact(1)],
  ["a burst of 100 deletes", 101, burst],
  ["two such bursts in a row", 201, (client) => burst(client).then(() => burst(client))],
])("%s takes %i writes and leaves nothing, even if its first write arrives again", async (_, count, call) => {
  const { client, service, writes, execute, rest } = await recording();
  await call(client);
  await rest();
  expect(writes.length).toBe(count);
  execute(writes[0] as Uint8Array, () => {});
  expect(service.state.counts).toEqual({ keys: 0, leases: 0, leasedKeys: 0, idempotencyKeys: 0, sessions: 1 });
  expect(service.state.sessions.bytes).toBeLessThan(1_000);
});

it("a client that rests after each write sends no acknowledgements of their own, however large the writes are", async () => {
  const { client, writes, rest } = await recording();
  for (let count = 0; count < 20; count++) await client.transaction({ then: steps }).then(rest);
  expect(writes.length).toBe(20);
});

describe.each(["its own lease", "a shared lease"])("a wait for a lock on %s that is aborted", (kind) => {
  it.each(["before", "after"])("leaves no key if its write is executed %s the abort", async (when) => {
    const { client, service, writes, network, execute } = await recording();
    const lease = kind === "a shared lease" ? { lease: (await client.keepLease()).id } : {};
    const { leases } = service.state.counts;
    const stop = new AbortController();
    // Until this earlier write has ended, no later one can acknowledge the write of the lock.
    let answerEarlier = (): void => {};
    network.deliver = (command, done) => execute(command, (outcome) => (answerEarlier = () => done(outcome)));
    const earlier = client.delete("earlier");
    await client.get("a");
    const index = writes.length;
    network.deliver = (command, done) => {
      network.deliver = execute;
      if (when === "before") execute(command, () => {});
      stop.abort("enough");
      done(new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN"));
      void client
        .get("a")
        .then(() => client.get("a"))
        .then(answerEarlier);
    };
    await expect(client.withLock("a", () => {}, { ...lease, signal: stop.signal })).rejects.toBe("enough");
    await earlier;
    execute(writes[index] as Uint8Array, () => {});
    expect(service.state.counts).toMatchObject({ keys: 0, leases });
  });
});

describe("while the cluster has no space", () => {
  it("puts that keep retrying do not hold up the read and the revocation that make space", async () => {
    const { client, service } = await start();
    const { id } = await client.grantLease(TTL);
    const execute = service.write.bind(service);
    service.write = (command, done) =>
      growsState(command) && service.state.hasDeadlines
        ? done(new SynodError("SYNOD_ERR_NO_SPACE"))
        : execute(command, done);
    await Promise.all([
      ...Array.from({ length: 1_100 }, () => client.put("a", "")),
      client
        .get("a")
        .then(() => client.get("a"))
        .then(() => client.revokeLease(id)),
    ]);
    expect(service.state.revision).toBe(1_101);
  });

  it("a lock waits for a session", async () => {
    const { client, service } = await start();
    service.refuse = (request) => (request === 1 ? new SynodError("SYNOD_ERR_NO_SPACE") : null);
    await client.withLock("a", () => {});
    expect(service.sessionCount).toBe(1);
  });
});

describe("after the cluster has evicted a session", () => {
  it("the next write goes into a new session", async () => {
    const { client, service, writes } = await recording();
    service.execute({ type: "closeSession", session: 1 });
    expect(await client.put("a", "1")).toEqual({ revision: 2 });
    expect(writes.map((command) => decodeCommand(command).type)).toEqual(["put", "openSession", "put"]);
  });

  it("a write that may have been executed is not executed again", async () => {
    const { client, service } = await start();
    await client.delete("a");
    service.mislay = () => {
      service.mislay = () => null;
      setImmediate(() => service.execute({ type: "closeSession", session: 1 }));
      return new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN");
    };
    await expect(client.put("a", "1")).rejects.toMatchObject({
      code: "SYNOD_ERR_SESSION_EXPIRED",
      outcomeUnknown: true,
    });
    expect(service.state.revision).toBe(2);
  });
});
