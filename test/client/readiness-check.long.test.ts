import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { MAX_OUTSTANDING } from "../../src/api/client-protocol.ts";
import { type ClientOptions, SynodClient, SynodError } from "../../src/index.ts";
import { MemoryAccounting } from "../../src/net/memory-accounting/accounting.ts";
import { growsState } from "../../src/store/commands-that-grow.ts";
import { SlowNetwork } from "../harness/process/slow-network.ts";
import { FakeService, openGate } from "../server/http/fake-service.ts";
import { eventually, rawSocket, startApi } from "../server/http/fixture.ts";

const NOT_READY = { live: true, ready: false, reason: "it does not hear its leader" };

/** A member that counts how often it was asked for its status. */
class AskedService extends FakeService {
  override cluster = "c".repeat(32);
  questions = 0;

  override status(): ReturnType<FakeService["status"]> {
    this.questions += 1;
    return super.status();
  }

  /** Takes requests, and answers none of them. */
  cutOff(): void {
    [this.holding, this.ready] = [true, NOT_READY];
  }
}

/** Two members behind one address, and a client that is connected to `own`. New connections reach the two in turn. */
async function start(options: ClientOptions = {}) {
  const [own, other] = [new AskedService(), new AskedService()];
  other.state = own.state;
  const members = [await startApi({}, own), await startApi({}, other)];
  const network = new SlowNetwork();
  const balancer = { dials: 0 };
  const port = await network.proxy(() => members[balancer.dials++ % 2]?.port ?? null);
  const client = new SynodClient({ endpoints: [`127.0.0.1:${port}`], timeoutMs: 60_000, ...options });
  onTestFinished(() => client.close().then(() => network.close()));
  await client.get("a");
  return { own, other, members, balancer, client };
}

it("a client leaves a member that refuses its requests, and asks nothing of one that answers them", async () => {
  const { own, other, client } = await start();
  [own.refuse, own.ready] = [() => new SynodError("SYNOD_ERR_NO_LEADER"), NOT_READY];
  await client.put("a", "1");
  const endMs = performance.now() + 1_500;
  while (performance.now() < endMs) await client.get("a");
  expect(other.questions).toBe(0);
});

it("a client stays with an overloaded member, and its questions hold up no call", async () => {
  const { own, balancer, client } = await start({ maxOutstanding: 1 });
  own.holding = true;
  const reads = Promise.all([client.get("a"), client.get("b")]);
  await eventually(() => own.questions === 1, "the client asks");
  // The answer to the first read now arrives while the second question takes the only place.
  const status = own.status.bind(own);
  own.status = () => (own.release(), status());
  expect(await reads).toEqual([null, null]);
  expect([own.questions, balancer.dials]).toEqual([2, 1]);
});

it("a client stays while no member is ready, and repeats its write once on the first member that is", async () => {
  const { own, other, balancer, client } = await start();
  await client.put("a", "1");
  for (const member of [own, other]) member.cutOff();
  const [put, startMs] = [client.put("a", "2"), performance.now()];
  await eventually(() => balancer.dials === 4, "the client has dialled three more times");
  expect(performance.now() - startMs, "it dials once a second").toBeGreaterThan(2_500);
  expect(other.requests).toBe(0);
  [other.holding, other.ready] = [false, new FakeService().ready];
  expect(await put).toEqual({ revision: 3 });
  own.release();
  expect(await client.get("a")).toMatchObject({ value: "2", modRevision: 3, version: 2 });
});

it("a client moves although its only call has timed out", async () => {
  const { own, other, client } = await start();
  own.cutOff();
  const moved = new Promise((resolve) => client.on("connected", resolve));
  await expect(client.get("a", { timeoutMs: 100 })).rejects.toMatchObject({ code: "SYNOD_ERR_TIMEOUT" });
  await moved;
  expect([await client.get("a"), other.requests]).toEqual([null, 1]);
});

it("a client moves although renewals of leases fill its connection", async () => {
  const { own, client } = await start();
  const { id } = await client.grantLease({ ttlMs: 60_000 });
  own.cutOff();
  await Promise.all(Array.from({ length: MAX_OUTSTANDING }, () => client.renewLease(id)));
});

it("a request on an abandoned connection is repeated once the next member has become ready", async () => {
  const { own, other, members } = await start();
  const client = new SynodClient({ endpoints: members.map(({ url }) => url), timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  await client.put("a", "1");
  own.cutOff();
  const put = client.put("a", "2");
  await eventually(() => own.heldCount === 1, "the write arrives");
  [own.holding, own.refuse, other.ready] = [false, () => new SynodError("SYNOD_ERR_NO_LEADER"), NOT_READY];
  await client.get("a");
  other.ready = new FakeService().ready;
  expect(await put).toEqual({ revision: 3 });
});

/** A client of one address, whose member is cut off. The address now leads to a member that denies it access. */
async function startDenied(code: "SYNOD_ERR_FORBIDDEN" | "SYNOD_ERR_UNAUTHENTICATED") {
  const { own, members, client } = await start();
  const admit = (): never => {
    throw new SynodError(code);
  };
  members.fill(await startApi({ gate: { ...openGate(own), admit } }));
  [own.refuse, own.ready] = [() => new SynodError("SYNOD_ERR_NO_LEADER"), NOT_READY];
  return client;
}

it("a call fails with the denial of the members that its client wants to move to", async () => {
  const client = await startDenied("SYNOD_ERR_FORBIDDEN");
  await expect(client.get("a", { timeoutMs: 20_000 })).rejects.toMatchObject({ code: "SYNOD_ERR_FORBIDDEN" });
});

it("a client warns that it cannot move because its token is refused", async () => {
  const client = await startDenied("SYNOD_ERR_UNAUTHENTICATED");
  const warned = new AbortController();
  client.on("warning", (warning) => warned.abort(warning));
  const call = client.get("a", { timeoutMs: 20_000, signal: warned.signal });
  await expect(call).rejects.toMatchObject({ code: "SYNOD_ERR_UNAUTHENTICATED" });
});

it("a delete without a session, in a full cluster, is not repeated on the next member", async () => {
  const { own, other, client } = await start();
  own.change(["a"]);
  const execute = own.write.bind(own);
  own.write = (command, done) => {
    if (growsState(command)) return done(new SynodError("SYNOD_ERR_NO_SPACE"));
    own.cutOff();
    execute(command, done);
  };
  await expect(client.delete("a")).rejects.toMatchObject({ code: "SYNOD_ERR_OUTCOME_UNKNOWN" });
  expect(other.requests).toBe(0);
  await client.delete("a");
  expect(await client.get("a")).toBeNull();
});

it("over HTTP, a member that is not ready keeps the connection of an upload that it refuses early", async () => {
  const { service, port } = await startApi({ accounting: new MemoryAccounting(1_000_000) });
  service.ready = NOT_READY;
  const socket = await rawSocket(port);
  socket.write("PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000\r\n\r\n");
  expect(String(await once(socket, "data"))).toMatch(/^HTTP\/1.1 503.*connection: keep-alive/is);
});

it.for([
  ["SYNOD_ERR_NO_LEADER", false, "close"],
  ["SYNOD_ERR_TIMEOUT", false, "close"],
  ["SYNOD_ERR_BUSY", true, "keep-alive"],
  ["SYNOD_ERR_FORBIDDEN", false, "keep-alive"],
] as const)("over HTTP, %s from a member with ready: %s comes with Connection: %s", async ([code, ready, header]) => {
  const { service, url } = await startApi();
  [service.refuse, service.ready] = [() => new SynodError(code), { ...service.ready, ready }];
  expect((await fetch(`${url}/v1/kv/a`)).headers.get("connection")).toBe(header);
});
