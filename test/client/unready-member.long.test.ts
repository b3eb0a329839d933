import { Agent, get, type IncomingMessage } from "node:http";
import { describe, expect, it } from "vitest";
import { MemberClient } from "../../src/engine/calls/member-client.ts";
import { type HeldLock, SynodClient } from "../../src/index.ts";
import type { StartProxy } from "../../src/local/peer-proxies.ts";
import { Network } from "../../src/local/testing/network.ts";
import { STEP_TIMEOUT_MS, type TestCluster, until, withCluster } from "../harness/process/cluster.ts";
import { SlowNetwork } from "../harness/process/slow-network.ts";
import { blockSyncs, whyNoAttach } from "../process/strace.ts";

/** The member that the clients reach first, and that then cannot serve. */
const VICTIM = "n1";
/** Twice the default, because a member needs 5 s to find that it lags, and the machine may be busy. */
const TTL = { ttlMs: 20_000 };

interface Fault {
  readonly leader: string;
  readonly proxy?: StartProxy;
  /** Begins the fault. `healthy` is a client of the other members. Resolves with a function that ends the fault. */
  inject(cluster: TestCluster, healthy: SynodClient): Promise<() => unknown>;
}

function cutOff(leader: string): Fault {
  const network = new Network();
  const inject = async () => (network.cut([VICTIM]), () => network.cut([]));
  return { leader, proxy: (target, from, to) => network.link(target, from, to), inject };
}

function farBehind(): Fault {
  const [slow, fast] = [new SlowNetwork(), new SlowNetwork()];
  return {
    leader: "n2",
    proxy: (target, from, to) => ([from, to].includes(VICTIM) ? slow : fast).proxy(target),
    async inject(_cluster, healthy) {
      slow.conditions = { roundTripMs: 0, mbitPerSecond: 1.6 };
      for (let count = 0; count < 200; count++) await healthy.put(`large/${count}`, "x".repeat(100_000));
      return () => [slow, fast].forEach((network) => network.close());
    },
  };
}

/** The delay grows so gradually that no heartbeat seems to be missing. */
function delayed(): Fault {
  const [slow, fast] = [new SlowNetwork(), new SlowNetwork()];
  return {
    leader: "n2",
    proxy: (target, from, to) => ([from, to].includes(VICTIM) ? slow : fast).proxy(target),
    async inject() {
      const stop = slow.growDelay(40_000);
      return () => (stop(), [slow, fast].forEach((network) => network.close()));
    },
  };
}

const FAULTS: Readonly<Record<string, () => Fault>> = {
  "is cut off as a follower": () => cutOff("n2"),
  "is cut off as the leader": () => cutOff(VICTIM),
  "has a hung disk": () => ({ leader: "n2", inject: (cluster) => blockSyncs(cluster.node(VICTIM).pid as number) }),
  "is far behind": farBehind,
  "hears its leader ever later": delayed,
};

/** One address whose new connections reach the members in turn, `VICTIM` first. `onDial` is called for each. */
async function balancer(network: SlowNetwork, urls: readonly string[], onDial = () => {}): Promise<string> {
  let dials = 0;
  const target = (): number => (onDial(), Number(new URL(urls[dials++ % urls.length] as string).port));
  return `http://127.0.0.1:${await network.proxy(target)}`;
}

const WAYS_IN: Readonly<Record<string, (...args: Parameters<typeof balancer>) => Promise<string[]>>> = {
  "all endpoints": (network, urls, onDial) => Promise.all(urls.map((url) => balancer(network, [url], onDial))),
  "one address": async (...args) => [await balancer(...args)],
};

interface Scene {
  /** A client of its own, connected to `VICTIM`. */
  readonly client: SynodClient;
  readonly endpoints: readonly string[];
  /** A client of the members that serve. */
  readonly healthy: SynodClient;
  /** A key that no other user has. */
  readonly key: string;
  /** Tells the test that the fault may begin, and resolves once `VICTIM` says that it is not ready. */
  readonly untilFault: () => Promise<void>;
  /** Resolves once a lease that nobody has renewed since the fault has expired. */
  readonly ttlPassed: Promise<void>;
}

async function putAfterFault({ healthy, key, untilFault }: Scene): Promise<void> {
  await untilFault();
  await healthy.put(key, "new");
}

/** Expects that the request after the first refusal reaches a member that serves, on one kept HTTP connection. */
async function overHttp({ endpoints, untilFault }: Scene, path: string): Promise<void> {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const statusOf = async (endpoint: string | undefined, wanted: string): Promise<number | undefined> => {
    const response = await new Promise<IncomingMessage>((resolve) => get(`${endpoint}${wanted}`, { agent }, resolve));
    return response.resume().statusCode;
  };
  expect(await statusOf(endpoints[0], "/v1/status")).toBe(200);
  await untilFault();
  const first = await statusOf(endpoints[0], path);
  expect(first === 200 ? first : await statusOf(endpoints.at(-1), path)).toBe(200);
  agent.destroy();
}

/** The users of the client library. */
const USERS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async "a first write"({ client, key, untilFault }) {
    await untilFault();
    await client.put(key, "");
  },
  async "later writes"({ client, healthy, key, untilFault }) {
    const { revision } = await client.put(key, "");
    let [writes, hasFailed] = [1, false];
    void untilFault().then(() => (hasFailed = true));
    for (let isLast = false; !isLast; writes++) {
      isLast = hasFailed;
      await client.put(key, "");
    }
    expect(await healthy.get(key)).toMatchObject({ createRevision: revision, version: writes });
  },
  async "a read"(scene) {
    await putAfterFault(scene);
    expect(await scene.client.get(scene.key)).toMatchObject({ value: "new" });
  },
  async "a watch"(scene) {
    await scene.client.put(scene.key, "old");
    const changes = scene.client.watch(scene.key, { current: true })[Symbol.asyncIterator]();
    expect((await changes.next()).value).toMatchObject({ value: "old" });
    await putAfterFault(scene);
    expect((await changes.next()).value).toMatchObject({ value: "new" });
  },
  async "a mirror"(scene) {
    const mirror = await scene.client.mirror(scene.key);
    await putAfterFault(scene);
    await until("the mirror has the change", async () => (mirror.get(scene.key) === "new" ? null : "it has not"));
    await until("the mirror is current", async () => (mirror.isCurrent ? null : "it is not"));
    expect((await scene.client.status()).name).not.toBe(VICTIM);
  },
  async "an observer of a leader"({ client, healthy, key, untilFault }) {
    const leaders = client.watchLeader(key);
    expect((await leaders.next()).value).toBeNull();
    const next = leaders.next();
    await untilFault();
    expect((await healthy.withLock(key, () => next, { ...TTL, value: "new" })).value).toMatchObject({ value: "new" });
    expect((await client.status()).name).not.toBe(VICTIM);
  },
  async "a held lock"({ client, key, untilFault, ttlPassed }) {
    const hold = async ({ client: fenced }: HeldLock<string>): Promise<void> => {
      await untilFault().then(() => ttlPassed);
      await fenced.put(key, "");
    };
    await client.withLock(key, hold, TTL);
  },
  async "a lock's waiter"({ client, healthy, key, untilFault, ttlPassed }) {
    const order: string[] = [];
    const waiters = await healthy.withLock(
      key,
      async () => {
        const first = client.withLock(key, () => order.push("first"), TTL);
        await until("the first waiter has its place", async () =>
          (await healthy.range(`${key}/`, { ownKeys: true })).count === 2 ? null : "it has not",
        );
        const second = healthy.withLock(key, () => order.push("second"), TTL);
        await untilFault().then(() => ttlPassed);
        return [first, second];
      },
      TTL,
    );
    await Promise.all(waiters);
    expect(order).toEqual(["first", "second"]);
  },
  async "a kept lease"({ client, healthy, untilFault, ttlPassed }) {
    const lease = await client.keepLease(TTL);
    await untilFault().then(() => ttlPassed);
    expect([lease.signal.aborted, await healthy.lease(lease.id)]).toMatchObject([false, { lease: { id: lease.id } }]);
  },
};

/** The users of HTTP. They must be the first to dial their address. */
const HTTP_USERS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  "an HTTP read": (scene) => overHttp(scene, "/v1/kv?prefix=none"),
  "an HTTP watch": (scene) => overHttp(scene, "/v1/watch?prefix=none"),
};

function untilReady(cluster: TestCluster, name: string, isReady: boolean): Promise<void> {
  return until(`the readiness of ${name} is ${isReady}`, async () => {
    const { health } = await cluster.status(name);
    return health.ready === isReady ? null : health.reason;
  });
}

/** Resolves once `name` leads, and all members are ready. */
async function makeLeader(cluster: TestCluster, name: string): Promise<void> {
  for (const member of cluster.names) await untilReady(cluster, member, true);
  const { url } = await cluster.leader();
  await new MemberClient(url, { timeoutMs: STEP_TIMEOUT_MS }).transferLeadership(name);
  for (const member of cluster.names) await untilReady(cluster, member, true);
}

async function untilLeaseExpires(client: SynodClient): Promise<void> {
  const { revision } = await client.put("expires", "", TTL);
  for await (const { type } of client.watch("expires", { from: revision })) if (type === "delete") return;
}

/** Runs each user through each way in, all at once, and expects that all succeed. */
async function runUsers(cluster: TestCluster, fault: Fault): Promise<void> {
  const network = new SlowNetwork();
  const clients: SynodClient[] = [];
  const connect = (endpoints: readonly string[]): SynodClient => {
    const client = new SynodClient({ endpoints, timeoutMs: STEP_TIMEOUT_MS });
    client.on("warning", () => {});
    clients.push(client);
    return client;
  };
  const healthy = connect(cluster.urls.slice(1));
  const [failed, ttlPassed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const failures = new Map<string, string>();
  for (const [way, endpointsOf] of Object.entries(WAYS_IN))
    for (const [name, use] of Object.entries({ ...USERS, ...HTTP_USERS })) {
      const [key, endpoints] = [`${name} through ${way}`, await endpointsOf(network, cluster.urls)];
      const client = name in USERS ? connect(endpoints) : healthy;
      await client.get(key);
      failures.set(key, "it still waits");
      const waits = Promise.withResolvers<void>();
      const untilFault = (): Promise<void> => (waits.resolve(), failed.promise);
      const done = use({ client, endpoints, healthy, key, untilFault, ttlPassed: ttlPassed.promise });
      void done.then(
        () => failures.delete(key),
        (error: unknown) => failures.set(key, String(error)),
      );
      await Promise.race([waits.promise, done]);
    }
  // The members' links pass through this process. While it starts the users, it can stall long enough for an election.
  await makeLeader(cluster, fault.leader);
  const endFault = await fault.inject(cluster, healthy);
  try {
    await untilReady(cluster, VICTIM, false).then(failed.resolve);
    await untilLeaseExpires(healthy).then(ttlPassed.resolve);
    await until("all users have succeeded", async () => (failures.size === 0 ? null : [...failures].join("\n")));
    expect((await cluster.status(VICTIM)).health.ready, "the fault has lasted").toBe(false);
  } finally {
    await Promise.all(clients.map((client) => client.close({ timeoutMs: 0 })));
    await endFault();
    network.close();
  }
}

describe.concurrent("clients", () => {
  it.for(Object.entries(FAULTS))("go on, and keep what they hold, if their member %s", async ([name, make], test) => {
    if (name.includes("disk")) test.skip(whyNoAttach() !== null, "strace cannot attach to a process");
    const fault = make();
    const options = { nodes: 3, disk: "real", segmentBytes: 2 ** 26, snapshotBytes: 2 ** 26 } as const;
    await withCluster({ ...options, ...(fault.proxy && { network: { proxy: fault.proxy } }) }, async (cluster) => {
      await makeLeader(cluster, fault.leader);
      await runUsers(cluster, fault);
    });
  });

  it.for(Object.entries(WAYS_IN))("with %s dial about once a second while there is no quorum", ([, endpointsOf]) => {
    const links = new Network();
    return withCluster({ nodes: 2, disk: "real", network: { proxy: links.link.bind(links) } }, async (cluster) => {
      const [network, dialsMs] = [new SlowNetwork(), [] as number[]];
      const endpoints = await endpointsOf(network, cluster.urls, () => void dialsMs.push(performance.now()));
      const client = new SynodClient({ endpoints, timeoutMs: Infinity });
      await client.put("a", "1");
      links.cut([VICTIM]);
      const put = client.put("a", "2");
      await until("the client has dialled 13 times", async () => (dialsMs.length > 12 ? null : `${dialsMs.length}`));
      links.cut([]);
      expect(await put).toEqual({ revision: 3 });
      await client.close().then(() => network.close());
      expect((dialsMs[12] as number) - (dialsMs[2] as number), "ten pauses").toBeGreaterThan(7_000);
    });
  });
});
