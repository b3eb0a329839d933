import { readFileSync } from "node:fs";
import { beforeAll, expect, it } from "vitest";
import { type TestCluster, until, withCluster } from "../harness/process/cluster.ts";
import { type Answer, call, get, metric, put } from "../harness/process/http.ts";

const MIB = 1024 * 1024;
const MEMORY_MIB = 208;
const VALUE = "v".repeat(64 * 1024);
const WRITERS = 8;
const LOAD_WRITERS = 1;
/** The load lasts for at least this many writes, however fast the members are. */
const LOAD_WRITES = 100;

const del = (url: string, key: string): Promise<Answer> => call(`${url}/v1/kv/${key}`, { method: "DELETE" });

/**
 * Samples the memory of all processes until `stop`. Counts only memory that the kernel cannot reclaim, so it excludes
 * file-backed pages.
 */
function watchMemory(cluster: TestCluster): { stop(): ReadonlyMap<string, number> } {
  const peaks = new Map<string, number>();
  const timer = setInterval(() => {
    for (const { name, pid } of cluster.list())
      if (pid !== null) peaks.set(name, Math.max(peaks.get(name) ?? 0, anonymousMib(pid)));
  }, 50);
  return {
    stop: () => {
      clearInterval(timer);
      return peaks;
    },
  };
}

function anonymousMib(pid: number): number {
  try {
    const kib = /^RssAnon:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
    return Number(kib ?? 0) / 1024;
  } catch {
    return 0;
  }
}

/** Runs `write` with the numbers from 0 on, several at a time, until it returns false. Returns the next number. */
async function inParallel(writers: number, write: (number: number) => Promise<boolean>): Promise<number> {
  let next = 0;
  let goesOn = true;
  const worker = async (): Promise<void> => {
    while (goesOn) {
      const more = await write(next++);
      goesOn &&= more;
    }
  };
  await Promise.all(Array.from({ length: writers }, worker));
  return next;
}

/** At the quota, each key must be deleted before it is written again. */
async function overwrite(url: string, key: number): Promise<void> {
  await del(url, `k${key}`).catch(() => {});
  await put(url, `k${key}`, VALUE).catch(() => {});
}

/** Overwrites keys until it is stopped, and has made enough writes. */
function load(cluster: TestCluster, keys: number): { stop(): Promise<unknown> } {
  let stopped = false;
  const done = inParallel(LOAD_WRITERS, async (number) => {
    const { url } = cluster.reachable()[0] ?? { url: "" };
    await overwrite(url, number % keys);
    return !stopped || number < LOAD_WRITES;
  });
  return {
    stop: () => {
      stopped = true;
      return done;
    },
  };
}

const SIZES = { segmentBytes: 4 * MIB, snapshotBytes: 4 * MIB, retainedBytes: 64 * 1024 };

/**
 * Type stripping takes memory that an installed member does not need. So run one process first, to fill the compile
 * cache for the others.
 */
beforeAll(() => withCluster({ nodes: 1, disk: "real" }, async (cluster) => void (await cluster.stop("n1"))));

it("members at their quota refuse growth, and take and install snapshots under load within their memory", () =>
  withCluster({ nodes: 3, disk: "real", memoryMib: MEMORY_MIB, ...SIZES }, async (cluster) => {
    const memory = watchMemory(cluster);
    const { url, name: leader } = await cluster.leader();
    const refusals: Answer[] = [];
    const keys = await inParallel(WRITERS, async (number) => {
      const answer = await put(url, `k${number}`, VALUE);
      if (answer.status !== 200) refusals.push(answer);
      return answer.status === 200;
    });
    expect(refusals[0]).toMatchObject({ status: 507, code: "SYNOD_ERR_NO_SPACE" });
    expect(refusals[0]?.body).toContain("memory");
    expect(await metric(url, "synod_state_bytes")).toBeGreaterThan(30 * MIB);
    expect((await get(url, "k1")).status).toBe(200);

    const follower = cluster.names.find((name) => name !== leader) as string;
    const { applied } = await cluster.status(follower);
    await cluster.stop(follower);
    // Snapshots follow the bytes that were written, so this counts writes and not seconds.
    for (let number = 0; (await metric(url, "synod_snapshot_slot")) <= applied + 100; number++) {
      expect(number, "writes until the stopped member's log is gone").toBeLessThan(3 * keys);
      await overwrite(url, number % keys);
    }
    const writes = load(cluster, keys);
    try {
      await cluster.start(follower);
      await until("the member has installed a snapshot", async () =>
        (await metric(cluster.node(follower).url, "synod_snapshot_slot")) > applied ? null : "not yet",
      );
      await cluster.untilServing(follower);
    } finally {
      await writes.stop();
    }

    for (let number = 0; number < keys / 4; number++) await del(url, `k${number}`);
    await until("there is room for a new key", async () =>
      (await put(url, "new", VALUE)).status === 200 ? null : "no",
    );
    const peaks = memory.stop();
    expect(peaks.size).toBe(3);
    expect([...peaks].filter(([, mib]) => mib >= MEMORY_MIB)).toEqual([]);
  }));
