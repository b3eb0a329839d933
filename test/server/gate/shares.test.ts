import { once } from "node:events";
import { forVersion } from "../../../src/store/owners/author.ts";
import { connect } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Service } from "../../../src/api/service.ts";
import { onLimitReached } from "../../../src/base/limit-reached.ts";
import { LIMITS, MIN_MEMORY_MIB } from "../../../src/base/limits.ts";
import { addressFlow } from "../../../src/base/fair-shares.ts";
import { planMemory } from "../../../src/engine/member/memory-plan.ts";
import { TaskQueue } from "../../../src/net/scheduler/task-queue.ts";
import { Seats } from "../../../src/net/scheduler/seats.ts";
import type { AccessFile } from "../../../src/security/access/access-file.ts";
import { Authenticator } from "../../../src/security/access/authenticator.ts";
import { Permissions } from "../../../src/server/gate/permissions.ts";
import type { AccessControl, AdmittedClient } from "../../../src/server/gate/access-control.ts";
import { type Authority, AuthorizedService } from "../../../src/server/gate/authorized-service.ts";
import { encodeCommand, type RetryToken } from "../../../src/store/commands.ts";
import { MAX_TOKENS, TokenTable } from "../../../src/store/etcd-users/token-table.ts";
import { encodeOwner, NOBODY } from "../../../src/store/owners/owner.ts";
import type { Result } from "../../../src/store/results.ts";
import { start } from "../../client/start.ts";
import { WriteWorld } from "../../engine/member/writes/write-world.ts";
import { bytesOfSnapshot, inSession, Machine, put, restore, withKey } from "../../store/helpers.ts";
import { FakeService, openGate } from "../http/fake-service.ts";
import { startApi } from "../http/fixture.ts";

const [GREEDY, NEIGHBOUR] = ["10.0.0.1", "10.0.0.2"];

/** Takes one more unit of a pool for the client at this address. Returns false if that is refused. */
type Take = (address: string, number: number) => boolean | Promise<boolean>;
type Write = (command: Uint8Array) => Result;

function writerAt(
  machine: Machine,
  address: string,
  permissions = Permissions.ALL_KEYS,
  scope: string | null = null,
): Write {
  let result: Result;
  const member: Pick<Service, "write"> = { write: (command) => void (result = machine.apply(forVersion(command, 1))) };
  const client = {
    scope,
    author: scope ?? "anonymous",
    flow: addressFlow(address),
    permissions,
    counters: {},
  } as Authority;
  return (command) => {
    new AuthorizedService(member as Service, client).write(command, () => {});
    return result;
  };
}

function openSession(write: Write): number {
  return (write(encodeCommand({ type: "openSession" })) as { session: number }).session;
}

/** Before each command, the member restarts, and the first command must still get its result. */
function inState(code: string, commandOf: (number: number, write: Write) => Uint8Array): Take {
  const limits = { maxIdempotencyKeys: 20, maxSessionResults: 20, sessionWindow: 4 };
  const machine = new Machine(limits);
  let first: { command: Uint8Array; result: Result } | undefined;
  return (address, number) => {
    machine.state = restore(bytesOfSnapshot(machine.state.snapshot()), 1_000, limits);
    const write = writerAt(machine, address);
    if (first?.result.type === "written") expect(write(first.command)).toEqual(first.result);
    const command = commandOf(number, write);
    const result = write(command);
    first ??= { command, result };
    if (result.type === "refused") expect(result.code).toBe(code);
    return result.type !== "refused";
  };
}

/** A header names the client, because not every system has several loopback addresses. */
async function overHttp(path: string, maxConnections = 10_000): Promise<Take> {
  const service = new FakeService();
  const open = openGate(service);
  const admit: AccessControl["admit"] = (request) => {
    const client = request.headers.from as string;
    return { ...(open.admit(request) as AdmittedClient), principalName: client, flow: client };
  };
  const { port } = await startApi({ gate: { ...open, admit }, maxConnections }, service);
  return async (client) => {
    const socket = connect(port, "127.0.0.1");
    onTestFinished(() => void socket.destroy());
    socket.write(`GET ${path} HTTP/1.1\r\nHost: x\r\nFrom: ${client}\r\n\r\n`);
    const answer = String(await once(socket, "data"));
    expect(answer).toMatch(/^HTTP\/1.1 (200|503)/);
    return answer.startsWith("HTTP/1.1 200");
  };
}

function taskQueueAt(address: string): TaskQueue {
  const taskQueue = new TaskQueue(addressFlow(address));
  taskQueue.markAsUnauthenticated();
  return taskQueue;
}

function waitingForSeats(): Take {
  const [seats, greedy, neighbour] = [new Seats(1, 20), taskQueueAt(GREEDY), taskQueueAt(NEIGHBOUR)];
  seats.take(greedy);
  return (address) => seats.request(address === GREEDY ? greedy : neighbour, () => {}) !== null;
}

/** The gate names the owner of only some writes, such as a principal's transactions. Here each write has one. */
function waitingWritesWithOwners(): Take {
  const world = new WriteWorld({ maxWrites: 40, maxBytes: 40_000 });
  for (let count = 0; count <= 20; count++) world.submit(put("a", ""));
  return (name) => world.submit(Buffer.concat([encodeOwner({ ...NOBODY, name }), put("a", "")])).length === 0;
}

function tokenChecks(): Take {
  const authenticator = new Authenticator({ tokenKeys: { keys: [] } } as unknown as AccessFile, Date.now);
  return (address, number) => {
    try {
      Promise.resolve(authenticator.authenticate(`a.${number}`, address)).catch(() => {});
      return true;
    } catch (error) {
      expect(error).toMatchObject({ code: "SYNOD_ERR_BUSY" });
      return false;
    }
  };
}

function reportedLimits(): string[] {
  const limits: string[] = [];
  onTestFinished(onLimitReached((limit) => limits.push(limit)));
  return limits;
}

it.each<[string, number, () => Take | Promise<Take>, string?]>([
  [
    "results of sessions",
    20,
    () => inState("SYNOD_ERR_BUSY", (_, write) => put("a", "", inSession(openSession(write), 1))),
    "sessionResults",
  ],
  ["idempotency keys", 20, () => inState("SYNOD_ERR_BUSY", (number) => put("a", "", withKey(`${number}`)))],
  ["streams of events", LIMITS.eventStreams.value, () => overHttp("/v1/events"), "eventStreams"],
  ["watches over HTTP", LIMITS.httpWatches.value, () => overHttp("/v1/watch"), "httpWatches"],
  ["connections", 20, () => overHttp("/v1/watch", 40)],
  ["waiting logins and reads", 20, waitingForSeats],
  ["waiting writes that name their owner", 19, waitingWritesWithOwners],
  ["checks of tokens", LIMITS.tokenChecks.value, tokenChecks],
])("a client gets four fifths of the %s, and its neighbour four fifths of the rest", async (_, size, create, limit) => {
  const reported = reportedLimits();
  const take = await create();
  let [free, number] = [size, 0];
  for (const address of [GREEDY, NEIGHBOUR]) {
    let held = 0;
    for (; held <= size; held++) {
      const taken = take(address, ++number);
      // A needless wait would let checks of tokens end.
      if (!(taken instanceof Promise ? await taken : taken)) break;
    }
    expect(held).toBe(Math.ceil((4 * free) / 5));
    free -= held;
  }
  if (limit !== undefined) expect(reported).toEqual([limit, limit]);
});

it.each<[string, Permissions, boolean, boolean]>([
  ["addresses share one flow", Permissions.ALL_KEYS, false, true],
  ["principals that may write all keys have a flow each", Permissions.ALL_KEYS, true, false],
  ["principals with a prefix have a flow each", new Permissions([{ prefix: "a", may: "write" }]), true, false],
])("in the write queue, the plain puts of %s", (_, permissions, isPrincipal, neighbourIsRefused) => {
  const world = new WriteWorld({ maxWrites: 40, maxBytes: 40_000 });
  const isRefused = (address: string): boolean => {
    let refused = false;
    const member: Pick<Service, "write"> = { write: (command) => void (refused = world.submit(command).length > 0) };
    const scope = isPrincipal ? address : null;
    const client = { scope, author: scope ?? "anonymous", flow: addressFlow(address), permissions, counters: {} };
    new AuthorizedService(member as Service, client as Authority).write(put("a", ""), () => {});
    return refused;
  };
  while (!isRefused(GREEDY));
  expect(isRefused(NEIGHBOUR)).toBe(neighbourIsRefused);
});

it.each([
  ["streams", 10_000],
  ["connections", 40],
])("the controller gets through when clients hold all %s", async (_, maxConnections) => {
  const take = await overHttp("/v1/events", maxConnections);
  for (let client = 0; await take(`${client}`, 0); client++);
  expect(await take("clusterKey", 0)).toBe(true);
});

it("the results of a client with maxBytes take less than half of the smallest member's quota", () => {
  const reported = reportedLimits();
  const machine = new Machine();
  const write = writerAt(
    machine,
    GREEDY,
    new Permissions([{ prefix: "a", may: "write", maxBytes: 2e6 }]),
    "token:greedy",
  );
  const empty = { type: "transaction", compares: [], success: [], failure: [] } as const;
  const nested = { ...empty, success: Array.from({ length: 100 }, () => empty) };
  const transaction = { ...empty, success: Array.from({ length: 10 }, () => nested) };
  for (let number = 0; number < 120; number++)
    for (const { retry } of [inSession(openSession(write), 1), withKey(`${number}`)])
      write(encodeCommand({ type: "transaction", transaction, retry: retry as RetryToken }));
  expect(reported).toContain("keptBytes");
  expect(machine.state.bytes.heap).toBeGreaterThan(LIMITS.keptBytes.value);
  expect(2 * machine.state.bytes.heap).toBeLessThan(planMemory(MIN_MEMORY_MIB * 2 ** 20, Infinity).quotaBytes / 2);
});

describe("the results that crashed processes leave", () => {
  const empty = { type: "transaction", compares: [], success: [], failure: [] } as const;
  const transaction = { ...empty, success: Array.from({ length: 100 }, () => empty) };
  const quota = new Permissions([{ prefix: "a", may: "write", maxBytes: 2e6 }]);
  const runOnce = (write: Write): Result =>
    write(
      encodeCommand({ type: "transaction", transaction, retry: inSession(openSession(write), 1).retry as RetryToken }),
    );

  it.each<[string, number, boolean, (machine: Machine, run: number) => Write]>([
    ["a client with maxBytes", 250_000, true, (machine) => writerAt(machine, GREEDY, quota, "token:app")],
    ["one address", 2_000, true, (machine) => writerAt(machine, GREEDY)],
    ["ever new addresses", 2_000, false, (machine, run) => writerAt(machine, `10.1.0.${run}`)],
  ])("stop %s for only two minutes", (_, maxSessionResults, sparesNeighbour, writerOf) => {
    const machine = new Machine({ maxSessionResults });
    const neighbour = writerAt(machine, NEIGHBOUR);
    const command = put("a", "", inSession(openSession(neighbour), 1));
    const first = neighbour(command);
    let run = 0;
    while (runOnce(writerOf(machine, run)).type !== "refused") run++;
    machine.advanceTo(120_000);
    expect(runOnce(writerOf(machine, run))).toMatchObject({ code: "SYNOD_ERR_BUSY" });
    machine.advanceTo(120_001);
    machine.state = restore(bytesOfSnapshot(machine.state.snapshot()), 1_000, { maxSessionResults });
    expect(runOnce(writerOf(machine, run)).type).toBe("transaction");
    expect(neighbour(command)).toMatchObject(sparesNeighbour ? first : { code: "SYNOD_ERR_SESSION_EXPIRED" });
  });
});

it("a burst that exceeds its client's share gets through, because retries acknowledge results", async () => {
  const { service, client } = await start();
  const machine = new Machine({ maxSessionResults: 1_024 });
  service.write = (command, done) => done(machine.apply(command));
  await Promise.all(Array.from({ length: 900 }, () => client.put("a", "")));
  expect(machine.state.revision).toBe(901);
});

describe("a flood replaces only its own", () => {
  it("sessions", () => {
    const machine = new Machine({ maxSessions: 4 });
    const [greedy, neighbour] = [writerAt(machine, GREEDY), writerAt(machine, NEIGHBOUR)];
    const command = put("a", "", inSession(openSession(neighbour), 1));
    const first = neighbour(command);
    for (let number = 1; number < 20; number++)
      expect(greedy(put("a", "", inSession(openSession(greedy), 1))).type).toBe("written");
    expect(neighbour(command)).toEqual(first);
    expect(machine.state.counts.sessions).toBe(4);
  });

  it("login tokens", () => {
    const tokens = new TokenTable();
    for (let number = 0; number <= MAX_TOKENS; number++)
      tokens.add({ hash: `${number}`, user: number === 0 ? "neighbour" : "greedy", revision: 1, expiresAtMs: 1 });
    expect([tokens.get("0")?.user, tokens.get("1")]).toEqual(["neighbour", undefined]);
  });
});

it("the sessions that scripts on many addresses have abandoned are evicted before those of a live application", () => {
  const machine = new Machine({ maxSessions: 10 });
  for (let script = 0; script < 10; script++) openSession(writerAt(machine, `10.1.0.${script}`));
  machine.advanceTo(120_001);
  const application = writerAt(machine, GREEDY);
  for (const session of Array.from({ length: 5 }, () => openSession(application)))
    expect(application(put("a", "", inSession(session, 1))).type).toBe("written");
});

it("a login does not wait behind all connections of another address", () => {
  const [seats, order] = [new Seats(1, 20), [] as string[]];
  const leaveFirst = seats.take(taskQueueAt(GREEDY));
  for (const address of [GREEDY, GREEDY, GREEDY, NEIGHBOUR])
    seats.request(taskQueueAt(address), (leave) => {
      order.push(address);
      leave();
    });
  leaveFirst?.();
  expect(order).toEqual([GREEDY, NEIGHBOUR, GREEDY, GREEDY]);
});

it.each([
  ["10.0.0.1", "::ffff:10.0.0.1", true],
  ["2001:db8::1", "2001:db8:0:0:1::", true],
  ["2001:db8::1", "2001:db8:0:1::1", false],
  ["2001::1:2:3:4:5", "2001:0:0:1::", true],
  ["fd00::1", "fd00::2", false],
])("%s and %s are one flow: %s", (one, other, same) => {
  expect(addressFlow(one) === addressFlow(other)).toBe(same);
});
