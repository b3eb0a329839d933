import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fillForCatalogue, FLOODS, WATCHED_KEY } from "../../test/stress/catalogue.ts";
import { progress } from "../measure.ts";
import { ATTACK_IDS, type BenchOptions } from "../options.ts";
import { goalCell, section } from "../report/report.ts";
import { base64 } from "../systems/etcd-http.ts";
import { SynodSystem } from "../systems/synod.ts";
import type { System } from "../systems/system.ts";

const WRITE_EVERY_MS = 50;
const TTL_SECONDS = 5;
const RENEW_EVERY_MS = (TTL_SECONDS * 1_000) / 3;
/** A request that takes longer has failed. */
const TIMEOUT_MS = 10_000;
const GOAL_P99_MS = 100;
const HEADINGS = ["Attack", "System", "p99 ms", "max ms", "failed writes", "lock", "elections", "members lost", "goal"];

interface Reply {
  readonly header: { readonly raft_term: string };
  readonly ID?: string;
  readonly key?: string;
  readonly count?: string;
}

interface Outcome {
  /** The durations of all writes, ascending. */
  readonly latenciesMs: readonly number[];
  readonly failures: number;
  readonly keptLock: boolean;
  /** The rise of the term. */
  readonly elections: number;
  readonly lostMembers: number;
}

/**
 * Measures what one client's attack does to another client. `startSystems` replaces all clusters with new ones. Returns
 * a table as Markdown.
 */
export async function measureNeighbours(
  startSystems: () => Promise<readonly System[]>,
  options: BenchOptions,
  seconds: number,
): Promise<string> {
  const table = [HEADINGS];
  for (const name of ATTACK_IDS.filter((id) => options.only.has(id))) {
    const port = FLOODS[name]?.port ?? "etcd";
    for (const system of await startSystems()) {
      const urls = port === "etcd" ? system.etcdUrls() : system instanceof SynodSystem ? system.urls() : null;
      if (urls === null) continue;
      const row = [name, system.name, ...cells(await measure(system, [name, ...urls], seconds))];
      progress(row.join(", "));
      table.push(row);
      // It may still be working for the attacker, which would slow down the next system.
      await system.stop();
    }
  }
  return section(
    `A client that writes every ${WRITE_EVERY_MS} ms and holds a lock, during ${seconds} s of attack`,
    table,
  );
}

/** Both clients have the same address and no credentials. The well-behaved one uses the leader's JSON gateway. */
async function measure(system: System, attack: readonly string[], seconds: number): Promise<Outcome> {
  const url = system.etcdUrls()[system.members.indexOf(await system.leader())] as string;
  await fillForCatalogue(url);
  const attacker = fork(join(import.meta.dirname, "attacker.ts"), attack);
  const ended = once(attacker, "exit");
  const { ID, header } = await post(url, "lease/grant", { TTL: TTL_SECONDS });
  const renewals = setInterval(() => void post(url, "lease/keepalive", { ID }).catch(() => {}), RENEW_EVERY_MS);
  try {
    const { key } = await post(url, "lock/lock", { name: base64("lock"), lease: ID });
    const writes = await writeSteadily(url, seconds);
    attacker.kill("SIGKILL");
    const replies = await Promise.all(
      system.etcdUrls().map((each) => post(each, "kv/range", { key }).catch(() => null)),
    );
    const terms = replies.map((reply) => Number(reply?.header.raft_term ?? header.raft_term));
    return {
      ...writes,
      keptLock: replies.some((reply) => reply?.count === "1"),
      elections: Math.max(...terms) - Number(header.raft_term),
      lostMembers: replies.filter((reply) => reply === null).length,
    };
  } finally {
    clearInterval(renewals);
    attacker.kill("SIGKILL");
    await ended;
  }
}

/** A write starts on time even if the one before it has not ended, so a stall shows in every write that it delays. */
async function writeSteadily(url: string, seconds: number): Promise<Pick<Outcome, "latenciesMs" | "failures">> {
  const writes: Promise<number>[] = [];
  let failures = 0;
  for (const endMs = performance.now() + seconds * 1_000; performance.now() < endMs; await pause(WRITE_EVERY_MS)) {
    const startMs = performance.now();
    const write = post(url, "kv/put", { key: base64(WATCHED_KEY) }).catch(() => (failures += 1));
    writes.push(write.then(() => performance.now() - startMs));
  }
  const latenciesMs = (await Promise.all(writes)).sort((a, b) => a - b);
  return { latenciesMs, failures };
}

async function post(url: string, path: string, body: object): Promise<Reply> {
  const options = { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(TIMEOUT_MS) };
  const response = await fetch(`${url}/v3/${path}`, options);
  const text = await response.text();
  if (!response.ok) throw new Error(`${path} failed: ${text}`);
  return JSON.parse(text) as Reply;
}

function cells({ latenciesMs, failures, keptLock, elections, lostMembers }: Outcome): string[] {
  const p99Ms = latenciesMs[Math.ceil(latenciesMs.length * 0.99) - 1] as number;
  const isUnharmed = p99Ms < GOAL_P99_MS && keptLock && failures + elections + lostMembers === 0;
  return [
    p99Ms.toFixed(0),
    (latenciesMs.at(-1) as number).toFixed(0),
    String(failures),
    keptLock ? "kept" : "lost",
    String(elections),
    String(lostMembers),
    goalCell("unharmed", isUnharmed),
  ];
}
