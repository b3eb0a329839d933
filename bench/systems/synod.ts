import { OWN_PROGRAM } from "../../src/local/own-program.ts";
import { LocalCluster } from "../../src/local/local-cluster.ts";
import { fetchWith } from "../../src/security/credentials/authenticated-fetch.ts";
import { heapFlags, NODE_FLAGS } from "../../src/server/process/size-heap.ts";
import type { Status } from "../../src/api/types.ts";
import type { LockLoad, WatchLoad, WatchResult } from "../load/job.ts";
import type { LoadProcess } from "../load/process.ts";
import { withSlowSyncs } from "../slow/slow-disk.ts";
import { FLOOD, type Workload } from "../workloads.ts";
import { lockOverHttp, SYNOD_HTTP } from "./http-locks.ts";
import { cpuSeconds, residentMib, sumMetric } from "./process-facts.ts";
import { SynodWriter } from "./synod-writer.ts";
import { type FloodResult, FULL_SPEED, type Measurement, type Slowness, type System, type Writer } from "./system.ts";
import { verifySynod } from "./synod-verify.ts";
import { waitFor } from "./wait.ts";
import { MemberClient } from "../../src/engine/calls/member-client.ts";

const SETTLE_MS = 60_000;

export interface SynodOptions {
  readonly directory: string;
  readonly load: LoadProcess;
  readonly profileDirectory: string | null;
  /** Whether the members encrypt the links between them. */
  readonly encrypted?: boolean;
  /** Whether clients need TLS and a token. */
  readonly secure?: boolean;
  /** Whether the members serve etcd's API. */
  readonly etcdPort?: boolean;
  /** The memory limit of each member. The default is 512 MiB. */
  readonly memoryMib?: number;
  readonly slow?: Slowness;
}

/** Three synod members, started like those of `synod dev`. */
export class SynodSystem implements System {
  readonly name = "synod";
  readonly #cluster: LocalCluster;
  readonly #load: LoadProcess;
  readonly #profiled: boolean;
  #paused: string | null = null;

  constructor(options: SynodOptions) {
    const {
      directory,
      load,
      profileDirectory,
      secure = false,
      encrypted = false,
      memoryMib = 512,
      slow = FULL_SPEED,
    } = options;
    this.#load = load;
    this.#profiled = profileDirectory !== null;
    // A profiled member cannot restart with the flags that it needs.
    const flags = [...heapFlags(memoryMib * 1024 * 1024, ""), ...NODE_FLAGS];
    const profile = profileDirectory === null ? [] : ["--cpu-prof", "--cpu-prof-dir", profileDirectory, ...flags];
    this.#cluster = new LocalCluster({
      nodes: 3,
      keyless: !encrypted && !secure,
      secure,
      directory,
      entry: [...withSlowSyncs(slow.syncMs), process.execPath, ...profile, OWN_PROGRAM, "node"],
      nodeOptions: ["--memory-mib", String(memoryMib)],
      proxy: slow.network?.proxy,
      etcd: options.etcdPort === true,
    });
  }

  get members(): string[] {
    return this.#cluster.list().map((node) => node.name);
  }

  async start(): Promise<void> {
    await this.#cluster.startAll();
    await this.leader();
  }

  async stop(): Promise<void> {
    // Node writes the CPU profile only after a graceful stop.
    if (this.#profiled) await Promise.all(this.members.map((member) => this.#cluster.stop(member)));
    await this.#cluster.shutdown();
  }

  watch(load: WatchLoad): Promise<WatchResult> {
    return this.#load.watch(this.urls(), load);
  }

  lock(load: LockLoad): Promise<number> {
    return this.#load.lock(this.urls(), load);
  }

  lockOverHttp(load: LockLoad): Promise<number> {
    return lockOverHttp(this.urls(), SYNOD_HTTP, load);
  }

  fill(keys: number): Promise<void> {
    return this.#load.fill(this.urls(), keys);
  }

  async measure(workload: Workload, ops: number): Promise<Measurement> {
    const urls = await this.#targets(workload);
    const syncs = await this.#syncs();
    const cpu = this.cpuSeconds();
    const { op, clients, connections } = workload;
    const { credentials } = this.#cluster;
    const result = await this.#load.load({ op, urls, credentials, clients, connections, ops, durationMs: null });
    if (result.failures > 0)
      process.stderr.write(`synod: ${result.failures} of ${result.ops} failed: ${result.failure}\n`);
    return {
      opsPerSecond: (result.ops - result.failures) / result.seconds,
      p50Ms: result.p50Ms,
      p99Ms: result.p99Ms,
      failures: result.failures,
      syncsPerSecond: ((await this.#syncs()) - syncs) / result.seconds / this.members.length,
      cpuMicros: ((this.cpuSeconds() - cpu) / result.ops) * 1e6,
    };
  }

  async flood(durationMs: number): Promise<FloodResult> {
    const result = await this.#load.load({
      ...FLOOD,
      op: "flood",
      urls: [this.#urlOf(await this.leader())],
      durationMs,
    });
    if (result.failures > 0) throw new Error(`${result.failures} puts of the flood failed: ${result.failure}`);
    return result;
  }

  async #targets(workload: Workload): Promise<string[]> {
    if (workload.target === "all") return this.urls();
    const leader = await this.leader();
    const follower = this.members.find((member) => member !== leader) as string;
    return [this.#urlOf(workload.target === "leader" ? leader : follower)];
  }

  urls(): string[] {
    return this.#cluster.list().map((node) => node.url);
  }

  etcdUrls(): string[] {
    return this.#cluster.list().flatMap((node) => node.etcd ?? []);
  }

  #urlOf(member: string): string {
    return this.#cluster.node(member).url;
  }

  pidOf(member: string): number {
    return this.#cluster.node(member).pid ?? 0;
  }

  cpuSeconds(): number {
    return this.#cluster.list().reduce((sum, { pid }) => sum + (pid === null ? 0 : cpuSeconds(pid)), 0);
  }

  #syncs(): Promise<number> {
    return sumMetric(this.urls(), "synod_sync_duration_seconds_count");
  }

  elections(): Promise<number> {
    return sumMetric(this.urls(), "synod_elections_started_total");
  }

  leader(): Promise<string> {
    return waitFor("electing a synod leader", SETTLE_MS, async () => {
      const statuses = await this.#statuses();
      const leader = statuses[0]?.leader ?? null;
      if (leader === null || !this.members.includes(leader)) return null;
      const follow = statuses.every(
        (status) => status.leader === leader && status.peers.every((peer) => peer.link === "up"),
      );
      return follow ? leader : null;
    });
  }

  #statuses(): Promise<Status[]> {
    const { credentials } = this.#cluster;
    const options = { fetch: fetchWith(credentials), timeoutMs: 60_000 };
    return Promise.all(this.urls().map((url) => new MemberClient(url, options).status()));
  }

  writer(member: string): Promise<Writer> {
    return SynodWriter.open(this.#urlOf(member), member);
  }

  async signal(member: string, signal: "SIGKILL" | "SIGTERM" | "SIGSTOP"): Promise<void> {
    if (signal === "SIGSTOP") {
      this.#paused = member;
      await this.#cluster.pause(member);
      return;
    }
    await (signal === "SIGKILL" ? this.#cluster.kill(member) : this.#cluster.stop(member));
  }

  async revive(member: string): Promise<void> {
    if (this.#paused === member) {
      this.#paused = null;
      await this.#cluster.resume(member);
    } else {
      await this.restart(member);
    }
    await this.leader();
    await waitFor(`${member} catching up`, SETTLE_MS, async () => {
      const applied = (await this.#statuses()).map((status) => status.applied);
      return Math.min(...applied) === Math.max(...applied) ? true : null;
    });
  }

  async restart(member: string): Promise<void> {
    await this.#cluster.start(member);
  }

  async add(): Promise<string> {
    return (await this.#cluster.add()).name;
  }

  memoryMib(): number[] {
    return this.#cluster.list().flatMap((node) => (node.pid === null ? [] : [residentMib(node.pid)]));
  }

  async verify(): Promise<string> {
    return verifySynod(this.urls(), await this.#load.recordedWrites());
  }
}
