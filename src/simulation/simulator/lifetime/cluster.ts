import { allMembers, isVoter } from "../../../paxos/configuration.ts";
import { DEFAULT_LIMITS } from "../../../paxos/interface.ts";
import { NO_RETRY } from "../../../store/commands.ts";
import { keyFromText } from "../../../store/key.ts";
import type { StoreState } from "../../../store/store-state.ts";
import type { BootstrapRecord } from "../../../engine/storage/interface.ts";
import { checkHistory } from "../../linearizability/checker.ts";
import { describeEvent } from "../../scenario/describe.ts";
import { Clients } from "../clients.ts";
import { type ComputerChecker, SafetyChecker } from "../safety-checker.ts";
import { FalseAlarm, NotLinearizable, WriteVanished } from "../violations.ts";
import type { Host, Surroundings } from "./host.ts";

export const TIMEOUT_MS = 10_000;
const LOAD = { clients: 2, keys: 2, pauseMs: 1_000, sessionPauseMs: 500, timeoutMs: TIMEOUT_MS };
const MEAN_PAUSE_MS = 500;

/** An acknowledged write. Nobody else writes its key, so the key shows whether a state has it. */
export interface Write {
  readonly key: string;
  readonly sentMs: number;
  readonly acknowledgedMs: number;
  /** An upper bound of the write's slot. */
  readonly slot: number;
}

/** A period whose acknowledged writes may be lost, because a member's disk was rolled back to an old copy. */
export interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
  /** Up to this slot, members have the evidence to detect a lost write, so such a loss must raise an alarm. */
  readonly provenThrough: number;
}

export function holds(state: StoreState, { key }: { readonly key: string }): boolean {
  return state.get(keyFromText(key)) !== null;
}

/**
 * One cluster of a lifetime, with its clients and the acknowledged writes that it must keep. The clients run for as
 * long as the cluster has a member.
 */
export class LifetimeCluster {
  readonly id: string;
  readonly name: string;
  readonly clients: Clients;
  writes: Write[] = [];
  /** The period whose writes a disk rollback may have lost. Reset to null once all hosts are ready voters again. */
  forgotten: Gap | null = null;
  readonly #fleet: Surroundings;
  /** Null after `distrustDisks`, because the checker of Paxos needs disks that keep what they have synced. */
  #paxos: SafetyChecker | null;
  #linearizable = true;
  #sent = 0;

  constructor(fleet: Surroundings, { cluster, configuration, origin }: BootstrapRecord) {
    this.#fleet = fleet;
    this.id = cluster;
    this.name = `cluster ${Number(cluster)}`;
    // A restored or recovered cluster inherits at least one slot, because even an empty state is a snapshot at slot 1.
    const inheritedSlots = origin.how === "bootstrapped" ? 0 : Math.max(1, origin.ancestors[0]?.slot ?? 0);
    this.#paxos = new SafetyChecker(configuration, DEFAULT_LIMITS, fleet.log, { inheritedSlots });
    const computers = () =>
      this.hosts.length > 0 ? this.hosts.map(({ computer }) => computer) : fleet.spares.slice(-1);
    this.clients = new Clients({ world: fleet.world, computers, plan: LOAD, prefix: `${this.name}/` });
    this.clients.start();
    this.#visitLater();
  }

  get hosts(): Host[] {
    return this.#fleet.hosts.filter(({ onDisk }) => onDisk?.cluster === this.id);
  }

  get leader(): Host | undefined {
    return this.hosts.find(({ computer: { member } }) => member?.leads === true && member.problem === null);
  }

  /** Whether all hosts are the ready voters of this cluster, and nobody else is a member. */
  get whole(): boolean {
    const { hosts } = this.#fleet;
    const view = this.leader?.member.membersView();
    if (view?.done !== true || allMembers(view.configuration).length !== hosts.length) return false;
    return hosts.every(
      ({ computer, self, note }) =>
        computer.member?.problem === null && note === null && isVoter(view.configuration, self.id),
    );
  }

  /** Forwards members' reports to the safety checker, until `distrustDisks` turns it off. */
  readonly checker: ComputerChecker = {
    recovered: (...report) => this.#paxos?.recovered(...report),
    recorded: (...report) => this.#paxos?.recorded(...report),
    durable: (...report) => this.#paxos?.durable(...report),
    snapshot: (...report) => this.#paxos?.snapshot(...report),
    leaves: (...report) => this.#paxos?.leaves(...report),
    state: (...report) => this.#paxos?.state(...report),
    sent: () => {},
    leaderRests: () => {},
    logMayRunAhead: () => {},
    countEffect: (what) => this.#fleet.count(`effect ${what}`),
    warning: (computer, message, error) => this.#fleet.log(`${computer} warns: ${message} (${String(error)})`),
    event: (computer, boot, event) => {
      if (this.#paxos !== null) return this.#paxos.event(computer, boot, event);
      const line = describeEvent(computer, event);
      if (line !== null) this.#fleet.log(`${computer} ${line}`);
    },
  };

  /** A disk has lost what it had synced. From now on, only the effects on clients are checked. */
  distrustDisks(): void {
    this.#paxos = null;
  }

  /** Notes that a quorum can form that knows nothing of the writes in `gap`. No protocol can prevent a fork then. */
  forget(gap: Gap): void {
    this.#linearizable = false;
    for (const host of this.hosts) host.excuses.add("forked");
    // Stop the clients if two quorums may serve at once, because retries need all members to know the same idempotency
    // keys.
    if (gap.toMs === Infinity) this.clients.stop();
    this.forgotten = gap;
  }

  #visitLater(): void {
    const { world } = this.#fleet;
    world.after(world.random.exponential(MEAN_PAUSE_MS), () => {
      const { hosts } = this;
      if (hosts.length === 0) return this.clients.stop();
      if (!this.clients.paused) void this.write(world.random.pick(hosts));
      for (const host of hosts) this.#inspect(host);
      this.#visitLater();
    });
  }

  async write(host: Host): Promise<void> {
    const { world } = this.#fleet;
    const [key, sentMs] = [`${this.name}/write ${++this.#sent}`, world.nowMs];
    const bytes = keyFromText(key);
    const result = await host.write({ type: "put", key: bytes, value: bytes, prevRevision: null, retry: NO_RETRY });
    const slot = Math.max(...this.hosts.map(({ computer }) => computer.member?.appliedSlot ?? 0));
    if (result.type === "written") this.writes.push({ key, slot, sentMs, acknowledgedMs: world.nowMs });
  }

  #inspect(host: Host): void {
    const { world } = this.#fleet;
    if (this.forgotten === null && host.alarmed)
      world.fail(new FalseAlarm(`${host.label} reports a fork, but every quorum has kept its log`));
    // Check only the newest writes, which would vanish first. The others are checked once the cluster has settled.
    const due = this.writes.slice(-20).filter((write) => !this.mayLack(write));
    host.read((state) => {
      const lost = due.find((write) => !holds(state, write) && !this.mayLack(write));
      if (lost !== undefined)
        world.fail(new WriteVanished(`a linearizable read at ${host.label} misses "${lost.key}"`));
    });
  }

  mayLack({ sentMs, acknowledgedMs }: Write): boolean {
    return this.forgotten !== null && acknowledgedMs >= this.forgotten.fromMs && sentMs <= this.forgotten.toMs;
  }

  /** Call this once the clients have stopped, and all their operations have ended. */
  checkHistory(): void {
    if (this.#linearizable && checkHistory(this.clients.operations).verdict !== "ok")
      throw new NotLinearizable(`see the clients of ${this.name}`, []);
  }
}
