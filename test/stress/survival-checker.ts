import { SynodClient } from "../../src/client/client.ts";
import { type StressedCluster, MEMORY_MIB, PATIENCE_MS, patiently, scrape } from "./cluster.ts";
import type { Member } from "./protocol.ts";

const MIB = 1024 * 1024;

/** Checks that the members have survived. */
export class SurvivalChecker {
  readonly #cluster: StressedCluster;
  /** When each member's process started. A change shows that Kubernetes has restarted it. */
  readonly #starts = new Map<string, number>();
  peakMib = 0;

  constructor(cluster: StressedCluster) {
    this.#cluster = cluster;
  }

  /** Throws if a local member has crashed or has taken too much memory. Sends no request. */
  glance(): void {
    for (const { name } of this.#cluster.members()) this.#checkMemory(name, this.#cluster.peakBytes(name));
  }

  /** Also throws if a member has restarted, or does not catch up. Resolves with the members, the leader first. */
  async check(): Promise<Member[]> {
    this.glance();
    const members = this.#cluster.members();
    const leads = await Promise.all(members.map((member) => this.#checkOne(member))).finally(() => this.glance());
    return members.toSorted((a, b) => Number(leads[members.indexOf(b)]) - Number(leads[members.indexOf(a)]));
  }

  /** Resolves once the member has applied its log again. */
  async restart(name: string): Promise<void> {
    await this.#cluster.restart?.(name);
    this.#starts.delete(name);
    await this.check();
  }

  async #checkOne(member: Member): Promise<boolean> {
    const client = new SynodClient({ endpoints: [member.url], timeoutMs: PATIENCE_MS });
    const metric = await patiently(() => client.get("stress/probe").then(() => scrape(member)))
      .catch((error: Error) => {
        throw new Error(`${member.name} does not serve: ${error.message}`);
      })
      .finally(() => client.close());
    const start = metric("process_start_time_seconds");
    if ((this.#starts.get(member.name) ?? start) !== start) throw new Error(`${member.name} has crashed`);
    this.#starts.set(member.name, start);
    this.#checkMemory(member.name, metric("process_resident_memory_bytes"));
    return metric("synod_is_leader") === 1;
  }

  #checkMemory(name: string, bytes: number): void {
    const mib = Math.ceil(bytes / MIB);
    this.peakMib = Math.max(this.peakMib, mib);
    if (mib > MEMORY_MIB) throw new Error(`${name} took ${mib} MiB, so a container would have been killed`);
  }
}
