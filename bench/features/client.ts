// The client library, and a user's own state machine.
import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
// The name of the package leads to the built client, and not to its sources.
import { SynodClient } from "synod";
import { freePorts } from "../../test/harness/free-ports.ts";
import { inTurn, withClients } from "../load/clients.ts";
import { entryAt, type Feature, PREFIX, type Program, repeat, type Run } from "./feature.ts";

const CALLERS = 20;
/** How often each of several contenders takes its turn. */
const TURNS = 10;
const UPDATE_MS = 8_000;
/** The pace of a rolling restart, relative to the TTL, is that of a pod every two seconds with the default TTL. */
const DEPLOY = { ttlMs: 2_000, stepMs: 400, partitionsOfEach: 6.4 };

type Result = ReturnType<Program>;

function withClient(use: (client: SynodClient, run: Run) => Promise<unknown>): Program {
  return withMany(async ([client], run) => void (await use(client as SynodClient, run)), 1);
}

/** Connects `count` clients, by default as many as the size, before the measurement begins. */
function withMany(use: (clients: readonly SynodClient[], run: Run) => Result, count?: number): Program {
  return (run) => withClients({ urls: [run.url] }, count ?? run.size, (all) => run.begin().then(() => use(all, run)));
}

const each = (call: (client: SynodClient, index: number) => unknown): Program =>
  withClient((client, { size }) => repeat(size, (index) => call(client, index), CALLERS));

const inTurns = (take: (client: SynodClient, index: number) => Promise<unknown>): Program =>
  withMany(async (clients) => {
    await Promise.all(clients.map((client, index) => repeat(TURNS, () => take(client, index))));
    return { items: TURNS * clients.length };
  });

async function until(isDone: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isDone())) await pause(20);
}

const expire = withClient(async (client, { size }) => {
  await repeat(size, (index) => client.put(...entryAt(index), { ttlMs: 1_000 }), CALLERS);
  await pause(1_000);
  await until(async () => (await client.range(PREFIX, { limit: 1 })).items.length === 0);
});

const followMirror = withClient(async (client, { size, begin }) => {
  using mirror = await client.mirror(PREFIX);
  await begin();
  await repeat(size, (index) => client.put(entryAt(index)[0], "new"), CALLERS);
  const { revision } = await client.put(PREFIX, "end");
  await until(() => mirror.revision >= revision);
});

const fanOut = withMany(async (clients) => {
  const [writer, changes] = [inTurn(clients, 0), 200];
  const from = (await writer.put("start", "")).revision;
  const followed = clients.map(async (client) => {
    for await (const { revision } of client.watch(PREFIX, { from })) if (revision === from + changes) return;
  });
  await Promise.all([repeat(changes, (index) => writer.put(...entryAt(index))), ...followed]);
  return { items: changes * clients.length };
});

const updateOneKey = withMany(async (clients) => {
  const [counts, endMs] = [{ attempts: 0, items: 0, timeouts: 0 }, performance.now() + UPDATE_MS];
  let slowestMs = 0;
  const write = async (client: SynodClient): Promise<void> => {
    for (
      let startMs;
      (startMs = performance.now()) < endMs;
      slowestMs = Math.max(slowestMs, performance.now() - startMs)
    )
      await client
        .update("counter", (count) => ((counts.attempts += 1), String(Number(count ?? 0) + 1)))
        .then(
          () => (counts.items += 1),
          () => (counts.timeouts += 1),
        );
  };
  await Promise.all(clients.map(write));
  const { attempts, items, timeouts } = counts;
  const rate = Math.round((1_000 * items) / (performance.now() - endMs + UPDATE_MS));
  const slowest = (slowestMs / 1_000).toFixed(1);
  return {
    items,
    remark: `${(attempts / items).toFixed(1)} attempts, ${rate}/s, slowest ${slowest} s, ${timeouts} timeouts`,
  };
});

async function restartWorkers({ url, size, begin }: Run): Result {
  const { ttlMs, stepMs, partitionsOfEach } = DEPLOY;
  const partitions = Array.from({ length: Math.round(size * partitionsOfEach) }, (_, index) => `shard-${index}`);
  let [running, starts] = [0, 0];
  const work = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
    [running, starts] = [running + 1, starts + 1];
    await pause(3_600_000, null, { signal }).catch(() => (running -= 1));
  };
  const start = (): SynodClient => {
    const client = new SynodClient({ endpoints: [url], credentials: false });
    void client.sharePartitions("mail", partitions, work, { ttlMs });
    return client;
  };
  const settle = async (): Promise<void> => {
    for (let before = -1; before !== starts || running < partitions.length; await pause(1.5 * ttlMs)) before = starts;
  };
  const workers = Array.from({ length: size }, start);
  await settle();
  await begin();
  starts = 0;
  for (const [index, worker] of workers.entries()) {
    await worker.close();
    workers[index] = start();
    await Promise.all([pause(stepMs), until(() => running === partitions.length)]);
  }
  await settle();
  // The workers end with the process, because each that left would move partitions again.
  return { items: starts, remark: `${starts} moves` };
}

/** One replica, whose state grows with each command. */
async function executeCommands({ size, begin }: Run): Result {
  const { defineMachine, startReplica } = await import("synod/replica");
  const machine = defineMachine({
    initial: new Map<string, string>(),
    apply: (state, [key, value]: readonly [string, string]) => void state.set(key, value),
  });
  const [peers, key] = [`a=127.0.0.1:${(await freePorts(1))[0]}`, randomBytes(32).toString("hex")];
  const replica = await startReplica(machine, { name: "a", peers, key, data: "replica", logLevel: "error" });
  await replica.ready();
  await begin();
  await repeat(size, (index) => replica.execute(entryAt(index)), CALLERS);
}

const KEYS = [5_000, "keys"] as const;
const CONTENDERS = { size: [10, "contenders"], item: "turn" } as const;
const nothing = (): void => {};

export const CLIENT: readonly Feature[] = [
  { id: "put", size: KEYS, synod: each((client, index) => client.put(...entryAt(index))) },
  { id: "get", size: KEYS, given: "keys", synod: each((client, index) => client.get(entryAt(index)[0])) },
  {
    id: "list",
    size: KEYS,
    given: "keys",
    synod: withClient((client) => Readable.from(client.list(PREFIX)).forEach(nothing)),
  },
  {
    id: "delete a prefix",
    size: KEYS,
    given: "keys",
    synod: withClient((client) => client.delete({ prefix: PREFIX })),
  },
  {
    id: "transaction",
    size: KEYS,
    synod: each((client, index) => {
      const [key, value] = entryAt(index);
      return client.transaction({ if: [{ key, exists: false }], then: [{ put: key, value }], else: [{ get: key }] });
    }),
  },
  { id: "update", size: [10, "writers"], item: "update", synod: updateOneKey },
  { id: "update, crowded", size: [30, "writers"], item: "update", synod: updateOneKey },
  { id: "TTL", size: KEYS, synod: expire },
  { id: "keepLease", size: [200, "leases"], synod: each((client) => client.keepLease()) },
  { id: "register", size: [200, "keys"], synod: each((client, index) => client.register(...entryAt(index))) },
  { id: "mirror, load", size: KEYS, given: "keys", synod: withClient((client) => client.mirror(PREFIX)) },
  { id: "mirror, follow", size: KEYS, given: "keys", synod: followMirror },
  { id: "watch", size: [20, "watchers"], item: "event", synod: fanOut },
  { id: "withLock", ...CONTENDERS, synod: inTurns((client) => client.withLock("job", nothing)) },
  {
    id: "withLocks",
    ...CONTENDERS,
    synod: inTurns((client, index) => client.withLocks([`a${index % 3}`, `b${index % 4}`], nothing)),
  },
  {
    id: "withSemaphore",
    ...CONTENDERS,
    synod: inTurns((client) => client.withSemaphore("job", nothing, { limit: 3 })),
  },
  { id: "whileLeading", ...CONTENDERS, synod: inTurns((client) => client.whileLeading("job", nothing)) },
  {
    id: "oncePerTick",
    size: [200, "jobs"],
    synod: each((client, index) => client.oncePerTick(`job-${index}`, nothing, { everyMs: 3_600_000 })),
  },
  { id: "sharePartitions", size: [5, "workers"], item: "move", synod: restartWorkers },
  { id: "own state machine", size: [3_000, "commands"], synod: executeCommands },
];
