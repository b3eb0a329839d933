import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { systemClock } from "../../src/base/system/system-clock.ts";
import { ClusterChoice } from "../../src/client/cluster-choice.ts";
import { SynodClient, SynodError } from "../../src/index.ts";
import { SlowNetwork } from "../harness/process/slow-network.ts";
import { FakeService } from "../server/http/fake-service.ts";
import { errorOf, eventually, type Running, startApi } from "../server/http/fixture.ts";

const [OLD, NEW] = ["a".repeat(32), "b".repeat(32)];
const OTHER_CLUSTER = { code: "SYNOD_ERR_OTHER_CLUSTER" };
/** Shortens the search for the client's own cluster. Timers keep their length. */
const HASTY = { ...systemClock, nowMs: () => systemClock.nowMs() * 100 };

function member(cluster: string | null, port = 0): Promise<Running> {
  return startApi({}, Object.assign(new FakeService(), { cluster }), port);
}

function connect(members: readonly Pick<Running, "url">[], clock = HASTY) {
  const client = new SynodClient({ endpoints: members.map(({ url }) => url), timeoutMs: 6_000_000, clock });
  const [moves, warnings]: [string[], string[]] = [[], []];
  client.on("clusterChanged", ({ to }) => moves.push(to));
  client.on("warning", ({ message }) => warnings.push(message));
  onTestFinished(() => client.close());
  return { client, moves, warnings };
}

function loseQuorum({ service }: Running): void {
  service.ready = { live: true, ready: false, reason: "no leader is known" };
  service.refuse = () => new SynodError("SYNOD_ERR_NO_LEADER");
}

it.each([OLD, null])("a client does not share a session in the next cluster, if it first met %s", async (first) => {
  const old = await member(first);
  const { client, moves } = connect([old]);
  await client.status();
  old.service.cluster = OLD;
  await client.put("first", "");
  await old.api.close();
  const unsent = client.put("job", "", { prevRevision: 0 }).catch((error: unknown) => error);
  const other = connect([await member(NEW, old.port)]).client;
  await other.put("first", "");
  await other.put("job", "", { prevRevision: 0 });
  expect(await unsent).toMatchObject({ ...OTHER_CLUSTER, outcomeUnknown: false });
  await expect(client.put("job", "", { prevRevision: 0 })).rejects.toMatchObject({ code: "SYNOD_ERR_PRECONDITION" });
  expect(moves).toEqual([NEW]);
});

it.each([1, 9])("a watch ends and a mirror starts again in a cluster that has had %i writes", async (writes) => {
  const old = await member(OLD);
  const { client } = connect([old]);
  for (const value of ["1", "2", "3"]) old.service.change(["c/old"], value);
  const [watch, mirror] = [client.watch("c/"), await client.mirror("c/")];
  await old.api.close();
  const { service } = await member(NEW, old.port);
  for (let count = 0; count < writes; count++) service.change(["c/new"], "1");
  await expect(watch[Symbol.asyncIterator]().next()).rejects.toMatchObject(OTHER_CLUSTER);
  await expect.poll(() => mirror.toJSON()).toEqual({ "c/new": "1" });
});

it.each(["open", "closed"])("a move fails a write that rests only on a watch, which is %s", async (state) => {
  const old = await member(OLD);
  const { client } = connect([old]);
  const watch = client.watch("k");
  await watch.begun;
  if (state === "closed") watch.close();
  await old.api.close();
  const write = client.put("k", "").catch((error: unknown) => error);
  await member(NEW, old.port);
  expect(await write).toMatchObject(OTHER_CLUSTER);
});

it("only reads and watches that name no revision go on in the next cluster", async () => {
  const old = await member(OLD);
  const { client } = connect([old]);
  const { revision } = await client.put("k", "old");
  await old.api.close();
  const outcomes = Promise.allSettled([client.get("k"), client.watch("k").begun, client.get("k", { revision })]);
  (await member(NEW, old.port)).service.change(["k"], "new");
  expect(await outcomes).toMatchObject([
    { value: { value: "new" } },
    { status: "fulfilled" },
    { reason: OTHER_CLUSTER },
  ]);
});

it("a watch reads the current keys again if the client moves while the loop is busy with them", async () => {
  const old = await member(OLD);
  old.service.change(["c/old"], "1");
  const { client, moves } = connect([old]);
  const changes = client.watch("c/", { current: true })[Symbol.asyncIterator]();
  await changes.next();
  await old.api.close();
  const { service } = await member(NEW, old.port);
  for (const key of ["c/first", "c/second"]) service.change([key], "1");
  await client.status();
  expect([moves, (await changes.next()).value]).toMatchObject([[NEW], { type: "put", key: "c/first" }]);
});

it("an idle client hears of a cluster that an empty member bootstraps later", async () => {
  const old = await member(OLD);
  const { client, moves } = connect([old]);
  await client.get("k");
  await old.api.close();
  const { api, service } = await member(null, old.port);
  await once(api.server, "upgrade");
  service.cluster = NEW;
  await expect.poll(() => moves).toEqual([NEW]);
});

it("a failover passes another cluster by, and says so", async () => {
  const [first, outsider, second] = [await member(OLD), await member(NEW), await member(OLD)];
  second.service.state = first.service.state;
  await outsider.api.close();
  const { client, moves, warnings } = connect([first, outsider, second], systemClock);
  await client.put("k", "1");
  await startApi({}, outsider.service, outsider.port);
  await first.api.close();
  await client.put("k", "2");
  expect([moves, outsider.service.requests]).toEqual([[], 0]);
  expect(warnings.join()).toContain(`leads to cluster ${NEW}`);
});

it.each([
  ["fails the open write of a client that has read there", true, OTHER_CLUSTER],
  ["does not fail the first call of a client", false, { revision: 2 }],
])("leaving the last member of a lost cluster %s", async (_, hasRead, outcome) => {
  const [old, next] = [await member(OLD), await member(NEW)];
  await next.api.close();
  const { client, moves } = connect([old, next]);
  await new Promise((resolve) => client.on("connected", resolve));
  if (hasRead) await client.get("k");
  await startApi({}, next.service, next.port);
  loseQuorum(old);
  expect(await client.put("k", "").catch((error: unknown) => error)).toMatchObject(outcome);
  expect(moves).toEqual([NEW]);
});

/** A client whose only address led to `old`, and leads to `next` from now on. */
async function behindOneAddress(old: Running, next: Running) {
  const network = new SlowNetwork();
  let target = old;
  const connected = connect([{ url: `http://127.0.0.1:${await network.proxy(() => target.port)}` }]);
  onTestFinished(() => connected.client.close().then(() => network.close()));
  await connected.client.get("k");
  target = next;
  return connected;
}

it.for(["refuses", "holds"])("a client with one address leaves a survivor that %s its calls", async (way) => {
  const [old, next] = [await member(OLD), await member(NEW)];
  next.service.change(["k"], "restored");
  const { client, moves, warnings } = await behindOneAddress(old, next);
  loseQuorum(old);
  old.service.holding = way === "holds";
  expect(await client.get("k", { timeoutMs: 20_000 })).toMatchObject({ value: "restored" });
  expect([moves, warnings[0]]).toEqual([[NEW], expect.stringContaining(`leads to cluster ${NEW}`)]);
});

it("a client that has met another cluster in one election does not move at once in the next", async () => {
  const [old, next] = [await member(OLD), await member(NEW)];
  const { client, moves } = await behindOneAddress(old, next);
  const { ready, refuse } = old.service;
  for (let election = 0; election < 2; election++) {
    const dialed = once(next.api.server, "upgrade");
    old.service.refuse = () => ((old.service.refuse = refuse), new SynodError("SYNOD_ERR_NO_LEADER"));
    await Promise.all([client.get("k"), dialed]);
    const asked = Promise.withResolvers<void>();
    Object.defineProperty(old.service, "ready", { configurable: true, get: () => (asked.resolve(), ready) });
    await asked.promise;
    await client.get("k");
  }
  expect(moves).toEqual([]);
});

it("even the first write of a client does not go to two clusters", async () => {
  const old = await member(OLD);
  old.service.holding = true;
  const write = connect([old])
    .client.put("k", "", { idempotencyKey: "once" })
    .catch((error: unknown) => error);
  await eventually(() => old.service.heldCount === 1, "the write");
  await old.api.close();
  const { service } = await member(NEW, old.port);
  expect(await write).toMatchObject({ code: "SYNOD_ERR_OUTCOME_UNKNOWN", cause: OTHER_CLUSTER });
  expect(service.requests).toBe(0);
});

it.each([
  ["moves", 4, 1_000, true, NEW],
  ["stays during an election", 30, 100, true, OLD],
  ["stays until it has tried all endpoints", 3, 60_000, true, OLD],
  ["stays if that cluster does not serve", 30, 60_000, false, OLD],
])("a client that meets only another cluster %s", (_, attempts, pauseMs, isReady, id) => {
  const choice = new ClusterChoice(3);
  choice.takes({ cluster: OLD, isReady: true });
  for (let attempt = 0; attempt < attempts; attempt++) {
    choice.attempted();
    choice.movesTo({ cluster: NEW, isReady }, attempt * pauseMs);
  }
  expect(choice.id).toBe(id);
});

it("after an outage, a client does not move because another cluster answers first", () => {
  const choice = new ClusterChoice(1);
  choice.takes({ cluster: OLD, isReady: true });
  for (let nowMs = 0; nowMs <= 12_000; nowMs += 500) {
    choice.attempted();
    if (nowMs >= 10_000) choice.movesTo({ cluster: NEW, isReady: true }, nowMs);
  }
  expect(choice.id).toBe(OLD);
});

it.each<[string, (cluster: string) => [string, Record<string, string>]]>([
  ["a header", (cluster) => ["kv", { "synod-cluster": cluster }]],
  ["a cursor", (cluster) => [`kv?cursor=1~YQ~Yg~.${cluster}`, {}]],
  ["an event id", (cluster) => ["watch", { "last-event-id": `1.${cluster}` }]],
])("a member checks the cluster in %s", async (_, request) => {
  const { url } = await member(NEW);
  const ask = ([path, headers]: ReturnType<typeof request>) => fetch(`${url}/v1/${path}`, { headers });
  const own = await ask(request(NEW));
  await own.body?.cancel();
  expect([own.status, own.headers.get("synod-cluster")]).toEqual([200, NEW]);
  expect(await errorOf(ask(request(OLD)))).toMatchObject({ status: 409, body: OTHER_CLUSTER });
  expect((await errorOf(ask(request("")))).status).toBe(400);
});
