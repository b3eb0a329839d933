// One caller for each way of taking a lock. Each reports what it believes, on the clock of this process.
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { onTestFinished } from "vitest";
import type { SynodClient } from "../../src/index.ts";
import type { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";
import { call } from "../harness/process/http.ts";

export const LOCK = "job";
const SHORT_TTL_MS = 1_500;
/** No such lease ends during a test, so a waiter that misses its turn stops everybody. */
const LONG_TTL_MS = 3_600_000;
const REQUEST_MS = 2_000;
const RETRY_MS = 50;

export interface Grant {
  readonly key: string;
  /** etcd's APIs return no token. */
  readonly token?: number;
  /** The value of this attempt's keys, if the caller has done all that is needed to keep its first place. */
  readonly keptPlace?: string | undefined;
  /** The time until which the caller may count on the lock, from what it knows now. */
  validUntilMs(): number;
}

/** Takes the lock once. It holds it until `work` resolves, or for the rest of its TTL if `work` is told of a crash. */
export type Caller = (work: (grant: Grant, crashes?: boolean) => Promise<void>) => Promise<void>;

/** The members that a caller may ask. Its requests end when `signal` is aborted. */
export interface Site {
  readonly urls: readonly string[];
  readonly random: SeededRandom;
  readonly signal: AbortSignal;
}

type Reply = Readonly<Record<"key" | "code" | "ID", string> & { status: number; token: number; sentMs: number }>;

/** Asks one member, once. The status is 0 if no answer came. */
async function post(
  { urls, random, signal }: Site,
  path: string,
  body: object,
  timeoutMs = REQUEST_MS,
): Promise<Reply> {
  signal.throwIfAborted();
  const sentMs = performance.now();
  const answer = await call(random.pick(urls) + path, { method: "POST", body: JSON.stringify(body), timeoutMs }).catch(
    () => ({ status: 0, body: "{}" }),
  );
  if (answer.status === 0 || answer.status >= 500) await pause(RETRY_MS);
  return { ...JSON.parse(answer.body), status: answer.status, sentMs } as Reply;
}

/** Asks one member after another until the status is one of `statuses`. */
async function insist(site: Site, path: string, body: object, statuses = [200]): Promise<Reply> {
  for (;;) {
    const reply = await post(site, path, body);
    if (statuses.includes(reply.status)) return reply;
  }
}

/** Counts the TTL from the sending of a request. With `crashChance`, it neither renews nor releases. */
export function httpCaller(site: Site, crashChance = 0): Caller {
  return async (work) => {
    const id = randomUUID();
    let [untilMs, hasKeptPlace] = [Infinity, true];
    let reply: Reply;
    do {
      reply = await post(site, "/v1/locks/acquire", { name: LOCK, id, value: id, ttlMs: SHORT_TTL_MS });
      // The first request may have joined the queue even if its answer was lost.
      if (untilMs === Infinity) untilMs = reply.sentMs + SHORT_TTL_MS;
      hasKeptPlace &&= performance.now() < untilMs;
      if (reply.status === 200 || reply.code === "SYNOD_ERR_WAITING") untilMs = reply.sentMs + SHORT_TTL_MS;
    } while (reply.status !== 200);
    const held = { key: reply.key, token: reply.token };
    const grant = { ...held, keptPlace: hasKeptPlace ? id : undefined, validUntilMs: () => untilMs };
    if (site.random.chance(crashChance)) return await work(grant, true);
    const done = work(grant).then(() => true);
    while (!(await Promise.race([done, pause(SHORT_TTL_MS / 5, false)]))) {
      const renewal = await post(site, "/v1/locks/renew", held);
      if (renewal.status === 200) untilMs = renewal.sentMs + SHORT_TTL_MS;
    }
    await insist(site, "/v1/locks/release", held);
  };
}

/** Believes in its lock until the lock's signal is aborted. */
export function clientCaller(client: SynodClient, random: SeededRandom): Caller {
  return async (work) => {
    const [value, ttlMs] = [randomUUID(), random.pick([SHORT_TTL_MS, LONG_TTL_MS])];
    const keptPlace = ttlMs === LONG_TTL_MS ? value : undefined;
    await client
      .withLock(
        LOCK,
        ({ guard, signal }) => {
          let untilMs = signal.aborted ? 0 : Infinity;
          signal.addEventListener("abort", () => (untilMs = performance.now()));
          return work({ ...guard, keptPlace, validUntilMs: () => untilMs });
        },
        { value, ttlMs },
      )
      .catch((error: { code?: string }) => {
        if (error.code !== "SYNOD_ERR_LOCK_LOST" || ttlMs === LONG_TTL_MS) throw error;
      });
  };
}

/** Uses etcd's Lock service through the gateway. It gives each call its own lease, because a failed call may leave late. */
export function lockServiceCaller(site: Site): Caller {
  return async (work) => {
    for (let hasHeld = false; !hasHeld;) {
      const { ID } = await insist(site, "/v3/lease/grant", { TTL: LONG_TTL_MS / 1_000 });
      const { status, key } = await post(site, "/v3/lock/lock", { name: btoa(LOCK), lease: ID }, LONG_TTL_MS);
      hasHeld = status === 200;
      if (hasHeld) {
        await work({ key: atob(key), validUntilMs: () => Infinity });
        await insist(site, "/v3/lock/unlock", { key });
      }
      await insist(site, "/v3/lease/revoke", { ID }, [200, 404]);
    }
  };
}

/**
 * Drives the Go program `test/etcd/go-client/one-mutex`. The belief begins after its grant, and ends before its
 * release.
 */
export function mutexCaller(program: string, urls: readonly string[]): Caller {
  const child = spawn(program, [LOCK, ...urls], { stdio: ["pipe", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return async (work) => {
    child.stdin.write("lock\n");
    const { done, value: key } = await lines.next();
    if (done === true) throw new Error("The Go program has ended.");
    await work({ key, validUntilMs: () => Infinity });
    child.stdin.write("unlock\n");
  };
}
