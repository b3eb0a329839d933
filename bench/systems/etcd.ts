import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import { CA_FILE, TLS_FILE } from "../../src/security/access/access-file.ts";
import { freePorts } from "../../test/harness/free-ports.ts";
import type { LockLoad, WatchLoad, WatchResult } from "../load/job.ts";
import { withSlowSyncs } from "../slow/slow-disk.ts";
import {
  FLOOD,
  KEY_SPACE,
  LARGE_STORE_KEY_BYTES,
  LARGE_STORE_VALUE_BYTES,
  VALUE_BYTES,
  type Workload,
} from "../workloads.ts";
import { requireLogin, runEtcdBenchmark } from "./etcd-benchmark.ts";
import type { EtcdLoad } from "./etcd-load.ts";
import { call, EtcdWriter } from "./etcd-http.ts";
import { verifyEtcd } from "./etcd-verify.ts";
import { ETCD_GATEWAY, lockOverHttp } from "./http-locks.ts";
import { cpuSeconds, readMetric, residentMib, sumMetric } from "./process-facts.ts";
import {
  type FloodResult,
  FULL_SPEED,
  type LoadMeasurement,
  type Measurement,
  type Slowness,
  type System,
  type Writer,
} from "./system.ts";
import { waitFor } from "./wait.ts";

const HOST = "127.0.0.1";
const SETTLE_MS = 60_000;
const JOIN_MS = 120_000;
/** The connections of loads that do not say how many they want. */
const CONNECTIONS = 10;

interface EtcdStatus {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
  readonly raftAppliedIndex?: string;
}

interface Ports {
  readonly client: number;
  readonly peer: number;
  /** The port that the other members connect to: `peer`, or a proxy in front of it. */
  readonly advertised: number;
}

/** Three etcd members with default timings. */
export class EtcdSystem implements System {
  readonly name = "etcd";
  readonly members: string[] = ["e1", "e2", "e3"];
  readonly #directory: string;
  readonly #load: EtcdLoad;
  readonly #tls: { readonly pem: string; readonly ca: string } | null;
  readonly #slow: Slowness;
  readonly #ports = new Map<string, Ports>();
  readonly #processes = new Map<string, ChildProcess>();
  #paused: string | null = null;
  #puts = 0;

  /**
   * With a key directory, peers and the `benchmark` tool use TLS, and the tool logs in for a token. Such a cluster
   * serves only that tool and the metrics, which stay plain on the same port.
   */
  constructor(directory: string, load: EtcdLoad, keyDir: string | null = null, slow = FULL_SPEED) {
    this.#slow = slow;
    this.#tls = keyDir === null ? null : { pem: join(keyDir, TLS_FILE), ca: join(keyDir, CA_FILE) };
    this.#directory = directory;
    this.#load = load;
  }

  async start(): Promise<void> {
    process.on("exit", this.#killAll);
    await this.#assignPorts(this.members);
    for (const member of this.members) this.#spawn(member);
    const leader = await this.leader();
    if (this.#tls !== null) await requireLogin(this.#urlOf(leader));
  }

  async #assignPorts(members: readonly string[]): Promise<void> {
    const ports = await freePorts(members.length * 2);
    for (const member of members) {
      const [client, peer] = ports.splice(0, 2) as [number, number];
      this.#ports.set(member, { client, peer, advertised: (await this.#slow.network?.proxy(() => peer)) ?? peer });
    }
  }

  #advertisedUrlOf(member: string): string {
    return `${this.#tls === null ? "http" : "https"}://${HOST}:${this.#ports.get(member)?.advertised}`;
  }

  #spawn(member: string, clusterState: "new" | "existing" = "new"): void {
    const { client, peer } = this.#ports.get(member) as Ports;
    const tls = this.#tls;
    const scheme = tls === null ? "http" : "https";
    const clientUrl = `${scheme}://${HOST}:${client}`;
    const peerUrl = `${scheme}://${HOST}:${peer}`;
    const cluster = this.members.map((name) => `${name}=${this.#advertisedUrlOf(name)}`).join(",");
    const [program, ...args] = [...withSlowSyncs(this.#slow.syncMs), "etcd"];
    const child = spawn(
      program as string,
      [
        ...args,
        "--name",
        member,
        "--data-dir",
        join(this.#directory, member),
        "--log-level",
        "fatal",
        "--listen-client-urls",
        tls === null ? clientUrl : `${clientUrl},${this.#urlOf(member)}`,
        "--advertise-client-urls",
        clientUrl,
        "--listen-peer-urls",
        peerUrl,
        "--initial-advertise-peer-urls",
        this.#advertisedUrlOf(member),
        "--initial-cluster",
        cluster,
        "--initial-cluster-state",
        clusterState,
        ...(tls === null ? [] : ["--peer-auto-tls", "--cert-file", tls.pem, "--key-file", tls.pem]),
      ],
      { stdio: "ignore" },
    );
    child.on("error", () => {});
    this.#processes.set(member, child);
  }

  #urlOf(member: string): string {
    return `http://${HOST}:${this.#ports.get(member)?.client}`;
  }

  etcdUrls(): string[] {
    return this.members.map((member) => this.#urlOf(member));
  }

  async stop(): Promise<void> {
    const exits = [...this.#processes.values()].map((child) =>
      (child.exitCode ?? child.signalCode) === null ? once(child, "exit") : null,
    );
    this.#killAll();
    process.off("exit", this.#killAll);
    await Promise.all(exits);
  }

  readonly #killAll = (): void => {
    for (const child of this.#processes.values()) child.kill("SIGKILL");
  };

  async measure(workload: Workload, ops: number): Promise<Measurement> {
    if (workload.op === "put") this.#puts += ops;
    const syncs = await this.#syncs();
    const cpu = this.cpuSeconds();
    const result =
      workload.op === "transaction"
        ? await this.#transact(workload, ops)
        : await runEtcdBenchmark(workload, ops, await this.#targets(workload), this.#tls?.ca);
    return {
      ...result,
      syncsPerSecond: ((await this.#syncs()) - syncs) / (ops / result.opsPerSecond) / this.members.length,
      cpuMicros: ((this.cpuSeconds() - cpu) / ops) * 1e6,
    };
  }

  async #targets({ target }: Workload): Promise<string[]> {
    if (target === "all") return this.etcdUrls();
    const leader = await this.leader();
    return [this.#urlOf(target === "leader" ? leader : (this.members.find((member) => member !== leader) as string))];
  }

  async #transact({ clients, connections }: Workload, ops: number): Promise<LoadMeasurement> {
    const flags = { clients, connections, total: ops, "value-bytes": VALUE_BYTES };
    const leader = [this.#urlOf(await this.leader())];
    return this.#load.run("transaction", leader, flags);
  }

  async flood(durationMs: number): Promise<FloodResult> {
    const { clients, connections, ops: total, valueBytes } = FLOOD;
    const flags = {
      clients,
      connections,
      total,
      keys: KEY_SPACE,
      "value-bytes": valueBytes,
      "duration-ms": durationMs,
    };
    return this.#load.run("flood", [this.#urlOf(await this.leader())], flags);
  }

  watch({ prefixes, watchersOfEach, putsPerSecond, puts }: WatchLoad): Promise<WatchResult> {
    const flags = {
      connections: CONNECTIONS,
      keys: prefixes,
      watchers: watchersOfEach,
      rate: putsPerSecond,
      total: puts,
    };
    return this.#load.run("watch", this.etcdUrls(), flags);
  }

  async lock({ locks, contenders, durationMs }: LockLoad): Promise<number> {
    const flags = { connections: contenders, clients: contenders, keys: locks, "duration-ms": durationMs };
    return (await this.#load.run<{ opsPerSecond: number }>("lock", this.etcdUrls(), flags)).opsPerSecond;
  }

  lockOverHttp(load: LockLoad): Promise<number> {
    return lockOverHttp(this.etcdUrls(), ETCD_GATEWAY, load);
  }

  async fill(keys: number): Promise<void> {
    const flags = {
      connections: CONNECTIONS,
      keys,
      "key-bytes": LARGE_STORE_KEY_BYTES,
      "value-bytes": LARGE_STORE_VALUE_BYTES,
    };
    await this.#load.run("fill", this.etcdUrls(), flags);
  }

  pidOf(member: string): number {
    return this.#processes.get(member)?.pid ?? 0;
  }

  cpuSeconds(): number {
    return [...this.#processes.values()].reduce((sum, child) => sum + cpuSeconds(child.pid ?? 0), 0);
  }

  #syncs(): Promise<number> {
    return sumMetric(this.etcdUrls(), "etcd_disk_wal_fsync_duration_seconds_count");
  }

  elections(): Promise<number> {
    return sumMetric(this.etcdUrls(), "etcd_server_leader_changes_seen_total");
  }

  #statuses(): Promise<EtcdStatus[]> {
    return Promise.all(this.etcdUrls().map((url) => call<EtcdStatus>(url, "/v3/maintenance/status", {})));
  }

  leader(): Promise<string> {
    return waitFor("electing an etcd leader", SETTLE_MS, async () => {
      if (this.#tls !== null) return this.#leaderByMetrics();
      const statuses = await this.#statuses();
      const leader = statuses[0]?.leader ?? "0";
      if (leader === "0" || statuses.some((status) => status.leader !== leader)) return null;
      return this.members[statuses.findIndex((status) => status.header.member_id === leader)] ?? null;
    });
  }

  /** The status of a secure member needs a login. */
  async #leaderByMetrics(): Promise<string | null> {
    const leads = await Promise.all(
      this.etcdUrls().map((url) => readMetric(`${url}/metrics`, "etcd_server_is_leader")),
    );
    return this.members[leads.indexOf(1)] ?? null;
  }

  writer(member: string): Promise<Writer> {
    return Promise.resolve(new EtcdWriter(this.#urlOf(member), member));
  }

  async signal(member: string, signal: "SIGKILL" | "SIGTERM" | "SIGSTOP"): Promise<void> {
    const child = this.#processes.get(member) as ChildProcess;
    const exited = signal === "SIGSTOP" ? null : once(child, "exit");
    this.#paused = signal === "SIGSTOP" ? member : null;
    child.kill(signal);
    await exited;
  }

  async revive(member: string): Promise<void> {
    if (this.#paused === member) this.#processes.get(member)?.kill("SIGCONT");
    else this.#spawn(member);
    this.#paused = null;
    await this.leader();
    await waitFor(`${member} catching up`, SETTLE_MS, async () => {
      const applied = (await this.#statuses()).map((status) => status.raftAppliedIndex);
      return new Set(applied).size === 1 ? true : null;
    });
  }

  async restart(member: string): Promise<void> {
    this.#spawn(member);
    await waitFor(`${member} listening`, SETTLE_MS, () => {
      const socket = connect((this.#ports.get(member) as Ports).peer, HOST);
      return once(socket, "connect").finally(() => socket.destroy());
    });
  }

  async add(): Promise<string> {
    const url = this.#urlOf(await this.leader());
    const name = `e${this.members.length + 1}`;
    await this.#assignPorts([name]);
    const learner = { peerURLs: [this.#advertisedUrlOf(name)], isLearner: true };
    const { member } = await call<{ member: { ID: string } }>(url, "/v3/cluster/member/add", learner);
    this.members.push(name);
    this.#spawn(name, "existing");
    await waitFor(`promoting ${name}`, JOIN_MS, () => call(url, "/v3/cluster/member/promote", { ID: member.ID }));
    return name;
  }

  memoryMib(): number[] {
    return [...this.#processes.values()].map((child) => residentMib(child.pid ?? 0));
  }

  verify(): Promise<string> {
    return verifyEtcd(this.etcdUrls(), this.#puts);
  }
}
