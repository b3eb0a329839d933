import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { StartProxy } from "../../../src/local/peer-proxies.ts";
import { LocalCluster } from "../../../src/local/local-cluster.ts";
import type { LocalNode } from "../../../src/local/local-node.ts";
import { fetchStatus } from "../../../src/engine/calls/member-client.ts";
import type { Status } from "../../../src/api/types.ts";
import { get } from "./http.ts";
import { withSettings } from "./member-hook.ts";
import type { Sync } from "./syncs.ts";
import { HISTORY_DIRECTORY, MAIN, PLANTED_MAIN } from "../paths.ts";

/** Timeout for each step of a test, in milliseconds. It is generous because the machine can be busy. */
export const STEP_TIMEOUT_MS = 45_000;

export type Disk = "real" | "volatile";

export interface ClusterOptions {
  readonly nodes: number;
  /** `volatile`: when the process is killed, all data that was not synced is lost, as after a power loss. */
  readonly disk: Disk;
  readonly omitSync?: Sync;
  /** Small by default, so that a test sees several segments and snapshots within seconds. */
  readonly segmentBytes?: number;
  readonly snapshotBytes?: number;
  /** Bytes of log entries below the snapshot that a member retains for others that lag. */
  readonly retainedBytes?: number;
  /** Bytes of chosen entries that a member keeps in memory. It reads older ones from its disk. */
  readonly chosenBytes?: number;
  /** The memory that each process may use, in MiB. */
  readonly memoryMib?: number;
  /** A long timeout keeps a leader in office without a quorum for as long as the test needs. */
  readonly electionTimeoutMs?: number;
  /** A program with arguments that runs the command of a node. SYNOD_TEST_DIR has the directory of the cluster. */
  readonly wrapper?: readonly string[];
  /** The name of a planted bug that every node runs with. */
  readonly plant?: string;
  /** Carries the traffic between the nodes. */
  readonly network?: { readonly proxy: StartProxy };
  /** Gives the cluster a key. Most tests make their changes without one. */
  readonly keyed?: boolean;
  /** Lets every node serve etcd's API. */
  readonly etcd?: boolean;
  /** Additional environment variables for every node. */
  readonly env?: Readonly<Record<string, string>>;
}

let clusters = 0;

/** A bootstrapped cluster of real processes, in its own directory. */
export class TestCluster extends LocalCluster {
  constructor(options: ClusterOptions) {
    const { nodes, disk, omitSync, electionTimeoutMs, memoryMib, wrapper = [], keyed = false, ...sizes } = options;
    const { segmentBytes = 128 * 1024, snapshotBytes = 64 * 1024, retainedBytes = 16 * 1024 } = sizes;
    const settings = withSettings({
      storage: { segmentBytes },
      snapshotBytes,
      limits: { retainedLogBytes: retainedBytes, ...(sizes.chosenBytes && { maxChosenBytes: sizes.chosenBytes }) },
      volatile: disk === "volatile",
      omitSync,
    });
    const directory = join(HISTORY_DIRECTORY, `cluster-${process.pid}-${++clusters}`);
    super({
      nodes,
      directory,
      fresh: true,
      keyless: !keyed,
      etcd: options.etcd === true,
      proxy: options.network?.proxy,
      readyTimeoutMs: STEP_TIMEOUT_MS,
      entry: [...wrapper, process.execPath, options.plant === undefined ? MAIN : PLANTED_MAIN, "node"],
      env: {
        SYNOD_TEST_DIR: directory,
        ...(options.plant && { SYNOD_PLANT: options.plant }),
        ...settings,
        ...options.env,
      },
      nodeOptions: [
        ...(options.etcd ? ["--etcd-progress-ms", "200"] : []),
        ...(electionTimeoutMs === undefined ? [] : ["--election-timeout-ms", String(electionTimeoutMs)]),
        ...(memoryMib === undefined ? [] : ["--memory-mib", String(memoryMib)]),
      ],
    });
  }

  get names(): string[] {
    return this.list().map(({ name }) => name);
  }
  get urls(): string[] {
    return this.list().map(({ url }) => url);
  }

  /** Waits for a leader. */
  leader(): Promise<{ readonly name: string; readonly url: string }> {
    return this.waitForLeader(STEP_TIMEOUT_MS);
  }

  untilServing(name: string): Promise<void> {
    return untilServing(this.node(name));
  }

  /** Resolves once every other running member has a link to the node. */
  untilLinked(name: string): Promise<void> {
    return until(`all other members have a link to ${name}`, async () => {
      const others = this.reachable().filter((node) => node.name !== name);
      const statuses = await Promise.all(others.map((node) => this.status(node.name)));
      const without = statuses.filter(({ peers }) => peers.find((peer) => peer.name === name)?.link !== "up");
      return without.length === 0 ? null : `no link from ${without.map((status) => status.name).join(", ")}`;
    });
  }

  status(name: string): Promise<Status> {
    return statusOf(this.node(name));
  }

  /** Waits until the output of the node since its last start matches, and resolves with that output. */
  untilLogged(name: string, pattern: RegExp): Promise<string> {
    return fileWith(this.logPath(name), `${pattern}`, (text) => pattern.test(text));
  }
}

export async function statusOf({ name, url }: Pick<LocalNode, "name" | "url">): Promise<Status> {
  const status = await fetchStatus(url, STEP_TIMEOUT_MS);
  if (status === null) throw new Error(`${name} does not answer GET /v1/status`);
  return status;
}

/**
 * Resolves once the node answers a linearizable read. Then it knows the leader and has applied all writes that were
 * acknowledged before.
 */
export function untilServing({ name, url }: Pick<LocalNode, "name" | "url">): Promise<void> {
  return until(`${name} serves`, async () => {
    const { status, code } = await get(url, "anything").catch((error: Error) => ({ status: 0, code: error.message }));
    return status === 200 || code === "SYNOD_ERR_NOT_FOUND" ? null : `${status} ${code}`;
  });
}

/** Waits until the text of an existing file is as expected, and resolves with the text. */
export async function fileWith(path: string, what: string, isExpected: (text: string) => boolean): Promise<string> {
  let text = "";
  await until(`${path} contains ${what}`, async () =>
    isExpected((text = await readFile(path, "utf8"))) ? null : "no",
  );
  return text;
}

/** Repeats `findMissing` until it returns null. After a timeout the error contains the last result. */
export async function until(what: string, findMissing: () => Promise<string | null>): Promise<void> {
  const deadline = performance.now() + STEP_TIMEOUT_MS;
  for (;;) {
    const missing = await findMissing();
    if (missing === null) return;
    if (performance.now() > deadline)
      throw new Error(`timed out after ${STEP_TIMEOUT_MS} ms, waiting until ${what}: ${missing}`);
    await pause(20);
  }
}

/**
 * Runs `body` on a new cluster with a leader. If the body fails, the directory stays and the error names the log files.
 */
export async function withCluster(
  options: ClusterOptions,
  body: (cluster: TestCluster) => Promise<void>,
): Promise<void> {
  const cluster = new TestCluster(options);
  try {
    await cluster.startAll();
    await cluster.leader();
    await body(cluster);
  } catch (error) {
    throw withLogs(error, cluster);
  } finally {
    await cluster.shutdown();
  }
  await rm(cluster.directory, { recursive: true, force: true });
}

function withLogs(error: unknown, cluster: TestCluster): unknown {
  if (!(error instanceof Error)) return error;
  const states = cluster
    .list()
    .map(
      ({ name, url, state }) =>
        `  ${name} (${state}, ${url}): ${cluster.logPath(name)}, previous boot: ${cluster.logPath(name)}.1`,
    );
  error.message += `\nThe nodes' logs:\n${states.join("\n")}`;
  return error;
}
