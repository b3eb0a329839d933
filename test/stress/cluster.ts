import { exec } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { defaultFetch, readBody } from "../../src/security/credentials/authenticated-fetch.ts";
import { fetchStatus } from "../../src/engine/calls/member-client.ts";
import { LocalCluster } from "../../src/local/local-cluster.ts";
import type { Member } from "./protocol.ts";

export const MEMORY_MIB = 512;
/** A member that does not answer for this long hangs. It is generous because the machine can be busy. */
export const PATIENCE_MS = 60_000;

/** The cluster under attack. */
export interface StressedCluster {
  members(): readonly Member[];
  /** Kills a member and starts it again. Null if this cluster does not allow that. */
  readonly restart: ((name: string) => Promise<unknown>) | null;
  /** The most memory that the member's process has had, if the system knows. Throws if the process has died. */
  peakBytes(name: string): number;
  /** The CPU time of the members' event loops so far, or else the wall clock, which a busy machine distorts. */
  workMs(): number;
  close(): Promise<void>;
}

/** Starts three members as `synod dev` does. */
export async function startCluster(directory: string): Promise<StressedCluster> {
  const nodeOptions = ["--memory-mib", String(MEMORY_MIB)];
  const cluster = new LocalCluster({
    nodes: 3,
    directory,
    fresh: true,
    etcd: true,
    nodeOptions,
    readyTimeoutMs: PATIENCE_MS,
  });
  await cluster.startAll();
  return {
    members: () => cluster.list(),
    restart: (name) => cluster.kill(name).then(() => cluster.start(name)),
    peakBytes(name) {
      const { state, pid } = cluster.node(name);
      if (state !== "running") throw new Error(`${name} has crashed`);
      return 1024 * Number(/^VmHWM:\s+(\d+)/m.exec(readProc(pid, "status"))?.[1] ?? 0);
    },
    workMs() {
      const nanoseconds = cluster.list().map(({ pid }) => Number(readProc(pid, "schedstat").split(" ")[0]));
      return nanoseconds.reduce((sum, each) => sum + each) / 1e6 || performance.now();
    },
    close: () => cluster.shutdown(),
  };
}

/** Empty if the process has just ended, or the system has no such file. */
function readProc(pid: number | null, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return "";
  }
}

/** A cluster that runs already. `restart` is a shell command, which finds the member's name in $MEMBER. */
export async function findCluster(
  urls: string[],
  etcdUrls: string[],
  restart: string | undefined,
): Promise<StressedCluster> {
  const members = await Promise.all(
    urls.map(async (url, index): Promise<Member> => {
      const status = await fetchStatus(url, PATIENCE_MS);
      if (status === null) throw new Error(`${url} does not answer`);
      const etcd = etcdUrls[index];
      return { name: status.name, url, ...(etcd === undefined ? {} : { etcd }) };
    }),
  );
  return {
    members: () => members,
    restart:
      restart === undefined ? null : (name) => promisify(exec)(restart, { env: { ...process.env, MEMBER: name } }),
    peakBytes: () => 0,
    workMs: () => performance.now(),
    close: async () => {},
  };
}

/** Returns a function that looks up a metric of the member. */
export async function scrape({ url }: Member): Promise<(metric: string) => number> {
  const response = await defaultFetch()(`${url}/metrics`, { signal: AbortSignal.timeout(PATIENCE_MS) });
  const text = String(await readBody(response));
  if (response.status !== 200) throw new Error(`GET /metrics returned ${response.status}`);
  return (metric) => Number(new RegExp(`^${metric} (\\S+)$`, "m").exec(text)?.[1]);
}

/** Repeats `attempt` until it succeeds. Throws its last error if that takes too long. */
export async function patiently<T>(attempt: () => Promise<T>): Promise<T> {
  const untilMs = performance.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > untilMs) throw error;
      await pause(100);
    }
  }
}
