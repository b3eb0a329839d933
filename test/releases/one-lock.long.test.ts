// Every kind of caller contends for one lock, while members are killed, cut off and restarted.
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import type { Change, SynodClient } from "../../src/index.ts";
import { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";
import { STEP_TIMEOUT_MS, type TestCluster, until, withCluster } from "../harness/process/cluster.ts";
import { Partitions } from "../harness/process/partitions.ts";
import { SEED } from "../harness/seed.ts";
import { buildGoProgram, hasGo } from "../support/go-program.ts";
import { INSTALL_MS } from "../support/private-clone.ts";
import { type Build, buildRelease, THIS_BUILD } from "./builds.ts";
import {
  type Caller,
  clientCaller,
  type Grant,
  httpCaller,
  LOCK,
  lockServiceCaller,
  mutexCaller,
} from "./lock-callers.ts";

const FAULTS = ["kill leader", "kill follower", "kill all", "isolate leader", "isolate follower", "roll"] as const;
const ROUNDS = 2;

/** The time in which a caller believed that it held the lock. It is empty if the grant came too late. */
interface Hold extends Grant {
  readonly kind: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** The revision of a write that the holder began and finished in that time. */
  readonly wroteAt: number | undefined;
}

/** A key in the lock's queue, according to the store's history. */
interface Place {
  readonly key: string;
  readonly value: string;
  readonly token: number;
  /** The revision from which it was the first in the queue, and the one that deleted it. */
  firstAt: number;
  goneAt: number;
}

let previous: Build;
beforeAll(async () => {
  previous = await buildRelease();
}, INSTALL_MS);

function connect({ SynodClient }: Build, endpoints: string[]): SynodClient {
  const client = new SynodClient({ endpoints, timeoutMs: STEP_TIMEOUT_MS });
  client.on("warning", () => {});
  onTestFinished(() => client.close({ timeoutMs: 1 }));
  return client;
}

/** Most holders are quick. Some outlast a waiting HTTP request, and some a short TTL. */
async function hold(store: SynodClient, random: SeededRandom, grant: Grant, crashes: boolean) {
  const fromMs = performance.now();
  if (crashes) return { fromMs, toMs: grant.validUntilMs(), wroteAt: undefined };
  await pause(random.chance(0.1) ? random.pick([600, 600, 1_700]) : random.below(20));
  const written = await store.put("work", grant.key, { timeoutMs: 1_000 }).catch(() => undefined);
  const [nowMs, untilMs] = [performance.now(), grant.validUntilMs()];
  return { fromMs, toMs: Math.min(nowMs, untilMs), wroteAt: nowMs < untilMs ? written?.revision : undefined };
}

async function inject(fault: (typeof FAULTS)[number], cluster: TestCluster, network: Partitions, random: SeededRandom) {
  const { names } = cluster;
  const leader = (await cluster.leader()).name;
  const target = fault.endsWith("leader") ? leader : random.pick(names.filter((name) => name !== leader));
  const lastsMs = random.integer(1_000, 3_500);
  if (fault === "roll") {
    for (const name of names) {
      await cluster.stop(name);
      await cluster.start(name);
      await cluster.untilServing(name);
    }
  } else if (fault.startsWith("isolate")) {
    network.isolate(target);
    await pause(lastsMs);
    network.heal();
  } else {
    const victims = fault === "kill all" ? names : [target];
    await Promise.all(victims.map((name) => cluster.kill(name)));
    await pause(lastsMs / 2);
    await Promise.all(victims.map((name) => cluster.start(name)));
  }
  for (const name of names) await cluster.untilServing(name);
}

async function readHistory(store: SynodClient): Promise<Change[]> {
  await store.put("end", "");
  const changes: Change[] = [];
  for await (const change of store.watch("", { from: 1, ownKeys: true })) {
    if (change.key === "end") break;
    if (change.key.startsWith(`${LOCK}/`)) changes.push(change);
  }
  return changes;
}

function placesIn(history: readonly Change[]): Place[] {
  const places: Place[] = [];
  for (const change of history) {
    const { key, revision } = change;
    const place = places.find((each) => each.key === key && each.goneAt === Infinity);
    if (change.type === "delete") (place as Place).goneAt = revision;
    else if (place === undefined)
      places.push({ key, value: change.value, token: revision, firstAt: 0, goneAt: Infinity });
  }
  let freeAt = 0;
  for (const place of places) {
    place.firstAt = Math.max(freeAt, place.token);
    freeAt = Math.max(freeAt, place.goneAt);
  }
  return places;
}

/** Describes each broken promise. */
function* violationsOf(holds: readonly Hold[], places: readonly Place[]): Generator<string> {
  let last: (Hold & { readonly token: number }) | undefined;
  for (const held of holds.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const { kind, key, fromMs, toMs, wroteAt, keptPlace } = held;
    const place = places.find((each) => each.key === key && each.token === (held.token ?? each.token));
    if (place === undefined) {
      yield `${kind} got the lock with ${key} and token ${held.token}, which never existed`;
      continue;
    }
    const { token, firstAt, goneAt } = place;
    const who = `${kind} with token ${token}`;
    if (firstAt >= goneAt) yield `${who} got the lock, but was never the first in the queue`;
    if (wroteAt !== undefined && (wroteAt < firstAt || wroteAt > goneAt))
      yield `${who} wrote revision ${wroteAt}, but was the first only from ${firstAt} to ${goneAt}`;
    if (keptPlace !== undefined && places.find(({ value }) => value === keptPlace) !== place)
      yield `${who} lost its first place in the queue`;
    if (toMs <= fromMs) continue;
    if (last !== undefined && fromMs < last.toMs)
      yield `${who} held the lock ${Math.ceil(last.toMs - fromMs)} ms before ${last.kind} was done`;
    if (last !== undefined && token <= last.token) yield `${who} came after token ${last.token}`;
    last = { ...held, token };
  }
}

it.skipIf(!hasGo())(
  `all kinds of callers exclude each other and keep their order, SYNOD_SEED=${SEED} (needs \`go\` on PATH)`,
  async () => {
    const mutex = await buildGoProgram(join(import.meta.dirname, "../etcd/go-client"), "./one-mutex");
    const random = new SeededRandom(SEED);
    using network = new Partitions();
    await withCluster({ nodes: 3, disk: "volatile", etcd: true, network }, async (cluster) => {
      const { urls } = cluster;
      const etcd = cluster.list().flatMap((node) => node.etcd ?? []);
      const ended = new AbortController();
      onTestFinished(() => ended.abort());
      const site = (members: string[]) => ({ urls: members, random: random.fork(), signal: ended.signal });
      const callers: [kind: string, caller: Caller][] = [
        ["HTTP", httpCaller(site(urls))],
        ["HTTP that crashes", httpCaller(site(urls), 0.5)],
        ["this client", clientCaller(connect(THIS_BUILD, urls), random.fork())],
        ["this client, other members", clientCaller(connect(THIS_BUILD, urls.toReversed()), random.fork())],
        ["the previous release's client", clientCaller(connect(previous, urls), random.fork())],
        ["etcd's mutex", mutexCaller(mutex, etcd)],
        ["etcd's Lock service", lockServiceCaller(site(etcd))],
      ];
      const store = connect(THIS_BUILD, urls);
      const holds: Hold[] = [];
      let isOver = false;
      const running = callers.map(async ([kind, caller]) => {
        const own = random.fork();
        const work = async (grant: Grant, crashes = false): Promise<void> =>
          void holds.push({ ...grant, kind, ...(await hold(store, own, grant, crashes)) });
        for (;;) {
          if (isOver) return;
          await caller(work);
        }
      });
      const untilAllHave = (when: string, sinceMs = performance.now()): Promise<void> =>
        until(`each caller has held the lock ${when}`, async () => {
          const recent = holds.filter(({ fromMs, toMs }) => fromMs > sinceMs && toMs > fromMs);
          const missing = callers.filter(([kind]) => !recent.some((held) => held.kind === kind));
          return missing.map(([kind]) => kind).join(", ") || null;
        });
      const injectAll = async (): Promise<void> => {
        await untilAllHave("before the faults");
        const faults = Array.from({ length: ROUNDS }, () => FAULTS).flat();
        while (faults.length > 0) {
          const [fault = "roll"] = faults.splice(random.below(faults.length), 1);
          await inject(fault, cluster, network, random);
          await untilAllHave(`after "${fault}"`);
        }
      };
      await Promise.all([injectAll().finally(() => (isOver = true)), ...running]);

      expect([...violationsOf(holds, placesIn(await readHistory(store)))]).toEqual([]);
      // The checks against the history apply only to some holds.
      for (const [kind] of callers)
        expect(holds.filter((held) => held.kind === kind && held.wroteAt).length, kind).toBeGreaterThan(2);
      expect(holds.filter(({ kind, keptPlace }) => kind === "HTTP" && keptPlace).length).toBeGreaterThan(2);
    });
  },
);
