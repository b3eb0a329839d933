import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import { type HeldLock, type LeaseOptions, SynodClient, SynodError } from "../../../src/index.ts";
import { FakeService } from "../../server/http/fake-service.ts";
import { type Running, startApi } from "../../server/http/fixture.ts";

// Crosses every call that holds something with every event at every stage. The guide's table has the expected results.

const STAGES = ["waiting", "holding", "draining after signal", "draining after close()", "lost"] as const;
const EVENTS = ["returns", "throws", "signal", "close()", "limit", "lost lease", "outage", "other cluster"] as const;
type Stage = (typeof STAGES)[number];
type Event = (typeof EVENTS)[number];
type Held = Pick<HeldLock, "client" | "signal" | "state" | "guard">;
type Call = (client: SynodClient, work: (lock: Held) => unknown, options: LeaseOptions) => Promise<unknown>;

const HOUR_MS = 3_600_000;
const STOPS: readonly Event[] = ["signal", "close()", "limit"];
const LOSSES: readonly Event[] = ["limit", "lost lease", "other cluster"];

/** Each call, and its column in the guide. */
const CALLS: Readonly<Record<string, readonly [string, Call]>> = {
  withLock: ["withLock", (client, work, options) => client.withLock("a", work, options)],
  withLocks: [
    "withLock",
    (client, work, options) =>
      client.withLocks(["a", "z"], (locks) => work(Object.assign(locks, { guard: locks.guards.z })), options),
  ],
  withSemaphore: ["withLock", (client, work, options) => client.withSemaphore("a", work, { ...options, limit: 2 })],
  sharePartitions: ["sharePartitions", (client, work, options) => client.sharePartitions("a", ["p"], work, options)],
  whileLeading: ["whileLeading", (client, work, options) => client.whileLeading("a", work, options)],
  oncePerTick: [
    "oncePerTick",
    (client, work, options) => client.oncePerTick("a", work, { ...options, everyMs: HOUR_MS }),
  ],
};

const GUIDE = readFileSync(new URL("../../../docs/how-to/client.md", import.meta.url), "utf8");
const [HEAD = [], , ...ROWS] = (/^\| State +\| Event .*?(?=\n\n)/ms.exec(GUIDE)?.[0] ?? "")
  .split("\n")
  .map((line) => line.replaceAll("`", "").split(/ *\| */));

function promised(column: string, stage: Stage, event: Event): string | undefined {
  const fits = ([, state = "", events = ""]: string[]): boolean =>
    stage.startsWith(state) && (events === "any other" || events.split(", ").includes(event));
  return ROWS.find(fits)?.[HEAD.indexOf(column)];
}

const member = (cluster: string): Promise<Running> =>
  startApi({}, Object.assign(new FakeService(), { cluster: cluster.repeat(32) }));

/** A client behind a relay, which can cut it off or lead it to another cluster. Its rival connects directly. */
class World {
  readonly stop = new AbortController();
  readonly options = { ttlMs: HOUR_MS, signal: this.stop.signal };
  readonly warnings: string[] = [];
  readonly #sockets: Socket[] = [];
  readonly #clients: SynodClient[] = [];
  client!: SynodClient;
  rival!: SynodClient;
  member!: Running;
  #isCut = false;

  async start(): Promise<this> {
    this.member = await member("a");
    const relay = createServer({ noDelay: true }, (socket) => this.#relay(socket)).listen(0, "127.0.0.1");
    await once(relay, "listening");
    onTestFinished(() => void relay.close());
    this.client = this.connect(`127.0.0.1:${(relay.address() as AddressInfo).port}`);
    this.client.on("warning", ({ code }) => this.warnings.push(code));
    this.rival = this.connect();
    await this.client.status();
    return this;
  }

  connect(endpoint = this.member.endpoint): SynodClient {
    const client = new SynodClient({ endpoints: [endpoint], timeoutMs: HOUR_MS });
    client.on("warning", () => {});
    this.#clients.push(client);
    return client;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close({ timeoutMs: 0 })));
    for (const socket of this.#sockets) socket.destroy();
  }

  async cause(event: Event): Promise<void> {
    if (event === "signal") this.stop.abort();
    if (event === "close()") void this.client.close();
    if (event === "limit") await this.client.close({ timeoutMs: 0 });
    if (event === "lost lease")
      for (const id of this.client.keptLeases) await this.rival.revokeLease(id).catch(() => {});
    if (event === "other cluster") this.member = await member("b");
    if (event !== "outage" && event !== "other cluster") return;
    this.#isCut = event === "outage";
    for (const socket of this.#sockets.splice(0)) socket.destroy();
    // The call fails in the outage. Otherwise it ends when the client has moved, or is closed.
    await this.client.get("b", this.#isCut ? { signal: AbortSignal.timeout(150) } : {}).catch(() => {});
    this.#isCut = false;
  }

  #relay(socket: Socket): void {
    if (this.#isCut) return void socket.destroy();
    const target = connect({ port: this.member.port, host: "127.0.0.1", noDelay: true });
    for (const each of [socket, target]) this.#sockets.push(each.on("error", () => {}));
    socket.pipe(target).pipe(socket);
  }
}

/** A function that ignores its signal, and runs until `end`. */
function job() {
  const [started, ended] = [Promise.withResolvers<Held>(), Promise.withResolvers<void>()];
  const work = (lock: Held): Promise<void> => {
    started.resolve(lock);
    return ended.promise;
  };
  const end = (fails: boolean): void => (fails ? ended.reject(new Error("an error of any class")) : ended.resolve());
  return { work, started: started.promise, end };
}

function resultOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    (value) => (typeof value === "boolean" ? String(value) : "resolves"),
    (error) =>
      error instanceof SynodError && error.code !== "SYNOD_ERR_CLOSED"
        ? error.code.replace("SYNOD_ERR_", "")
        : "rejects",
  );
}

async function whileWaiting(world: World, name: string, event: Event): Promise<string> {
  const [, call] = CALLS[name] as [string, Call];
  for (const first of name === "withSemaphore" ? [job(), job()] : [job()]) {
    void resultOf(call(world.rival, first.work, { ttlMs: HOUR_MS }));
    await first.started;
  }
  const second = job();
  const { keys } = world.member.service.state.counts;
  const result = resultOf(call(world.client, second.work, world.options));
  await expect.poll(() => world.member.service.state.counts.keys).toBeGreaterThan(keys);
  expect(world.client.isLeading("a")).toBe(false);
  await world.cause(event);
  if (STOPS.includes(event)) return result;
  // A waiter has no function that could return or throw. Its rival dies, so that even a tick is left to run.
  const [leases, other] = [world.rival.keptLeases, world.connect()];
  await world.rival.close({ timeoutMs: 0 });
  if (event !== "other cluster") for (const id of leases) await other.revokeLease(id);
  return Promise.race([result, second.started.then(() => "runs")]);
}

async function whileRunning(world: World, name: string, stage: Stage, event: Event): Promise<string> {
  const [first, second] = [job(), job()];
  const [, call] = CALLS[name] as [string, Call];
  let runs = 0;
  const result = resultOf(call(world.client, (lock) => (runs++ === 0 ? first : second).work(lock), world.options));
  const lock = await first.started;
  const expectState = async (state: string): Promise<void> => {
    await expect.poll(() => lock.state).toBe(state);
    expect(lock.signal.aborted).toBe(state === "lost" || (state === "draining" && name !== "oncePerTick"));
    expect(world.warnings.includes("SYNOD_ERR_LOCK_LOST")).toBe(state === "lost");
    const leads = (name === "withLocks" ? ["a", "z"] : ["a"]).every((each) => world.client.isLeading(each));
    if (name !== "sharePartitions") expect(leads).toBe(state === "holding");
    if (state !== "lost") await lock.client.put("fenced", "");
  };
  const [before = "", cause] = stage.split(" after ");
  if (stage !== "holding") await world.cause((cause ?? "lost lease") as Event);
  await expectState(before);
  await world.cause(event);
  await expectState(stage === "lost" || LOSSES.includes(event) ? "lost" : STOPS.includes(event) ? "draining" : before);
  const writeUnderLock = (): Promise<string> => resultOf(world.rival.fenced(lock.guard).put("fenced", ""));
  if (event === "limit" && stage !== "lost")
    expect(await writeUnderLock(), "the lease is not revoked").toBe("resolves");
  expect(runs).toBe(1);
  first.end(event === "throws" || event === "outage");
  const outcome = await Promise.race([result, second.started.then(() => "runs again")]);
  expect(lock.state).toBe("released");
  if (!LOSSES.includes(event)) await expect.poll(writeUnderLock).toBe("LOCK_LOST");
  return outcome;
}

async function registering(world: World, stage: Stage, event: Event): Promise<string> {
  let isHealthy = stage !== "waiting";
  const call = world.client.register("a", "mine", { ...world.options, renewWhile: () => isHealthy });
  const result = resultOf(call);
  if (stage !== "waiting") {
    const registration = await call;
    const [before, cause] = stage.split(" after ");
    if (stage === "lost") await world.rival.register("a", "theirs");
    await expect.poll(() => registration.registered).toBe(stage !== "lost");
    if (cause !== undefined) void world.cause(cause as Event);
    expect(registration.state).toBe(before);
    if (event === "returns" || event === "throws") await registration[Symbol.asyncDispose]();
  }
  await world.cause(event);
  isHealthy = true;
  await world.rival.close();
  if ((await result) !== "resolves") return result;
  const [registration, reader] = [await call, world.connect()];
  const look = async (): Promise<string> => `${(await reader.get("a"))?.value} ${registration.state}`;
  // A client that closes waits only so long for its cluster. The key then expires.
  await expect.poll(look).toMatch(event === "outage" ? /mine holding|released/ : /mine holding|undefined released/);
  return registration.state === "holding" ? "has its key" : "ends";
}

// All members share this event loop, so only the stages of one call run at once. With more of them on a slow machine, a
// member stays silent for a second, and its client rightly takes that for an outage.
describe.each(EVENTS)("every call does what the guide says, at every stage: %s", (event) => {
  it.each([...Object.keys(CALLS), "register"])("%s", async (name) => {
    const results = STAGES.map(async (stage) => {
      await using world = await new World().start();
      const run = (): Promise<string> => {
        if (name === "register") return registering(world, stage, event);
        return stage === "waiting" ? whileWaiting(world, name, event) : whileRunning(world, name, stage, event);
      };
      return `${stage}: ${await run().catch(String)}`;
    });
    expect(await Promise.all(results)).toEqual(
      STAGES.map((stage) => `${stage}: ${promised(CALLS[name]?.[0] ?? name, stage, event)}`),
    );
  });
});

it("a stall of the process is no outage that would excuse a function's own error", async () => {
  await using world = await new World().start();
  let runs = 0;
  const leading = world.client.whileLeading("a", () => {
    if (++runs > 1) return;
    setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_100));
    throw new Error("a bug");
  });
  await expect(leading).rejects.toThrow("a bug");
});
