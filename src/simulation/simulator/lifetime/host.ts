import { SynodError } from "../../../base/errors/synod-error.ts";
import { checkNamed } from "../../../engine/member/admin/bootstrap-check.ts";
import type { MemberInfo } from "../../../paxos/configuration.ts";
import type { Report } from "../../../engine/bootstrap/preconditions.ts";
import { MemberStart } from "../../../engine/bootstrap/member-start.ts";
import type { JoinerParts, PeerCalls } from "../../../engine/bootstrap/joiner.ts";
import type { Peer } from "../../../engine/bootstrap/peer-list.ts";
import { type DirectoryContents, readDirectory } from "../../../engine/member/disk/read-directory.ts";
import { DEFAULT_LIMITS } from "../../../engine/transport/limits.ts";
import { type Command, encodeCommand } from "../../../store/commands.ts";
import type { StoreMember } from "../../../store/member/store-member.ts";
import type { Result } from "../../../store/results.ts";
import { STORE, type StoreState } from "../../../store/store-state.ts";
import { type Fence, type FenceKind, saveFence } from "../../../engine/storage/directory/fence-file.ts";
import type { RestoreNote } from "../../../engine/storage/directory/restore-note.ts";
import type { BootstrapRecord } from "../../../engine/storage/interface.ts";
import { memberIdOf } from "../../scenario/names.ts";
import { Violation } from "../../scenario/violation.ts";
import { DIRECTORY, type ComputerOwner } from "../computer.ts";
import type { SimulatedDisk } from "../simulated-disk.ts";
import { ClusterReplaced, FalseAlarm, NoProgress } from "../violations.ts";
import type { Network } from "../network.ts";
import type { World } from "../world.ts";
import type { Membership } from "../../../engine/cluster/membership-interface.ts";
import type { StoreComputer } from "../store-program.ts";

export type Flags = Peer & Pick<JoinerParts, "peers" | "existing" | "hasKey" | "onlyBootstraps">;

/** The fleet, as its hosts and clusters see it. */
export interface Surroundings {
  readonly world: World;
  readonly network: Network;
  readonly hosts: readonly Host[];
  readonly spares: readonly StoreComputer[];
  readonly current: { readonly id: string } | null;
  readonly wallMs: number;
  readonly log: (line: string) => void;
  tell(line: string): void;
  count(what: string): void;
  hostAt(address: string): Host | undefined;
  drawClusterId(): string;
  delayMs(): number;
  fails(): boolean;
  calls(from: Host, to: string): PeerCalls;
  membership(via: Host): Membership;
  written(host: Host, record: BootstrapRecord): void;
}

const STOP_MS = 10_000;

/** A simulated machine with one member id, data directory and process. It runs the real startup code, `MemberStart`. */
export class Host implements ComputerOwner {
  readonly computer: StoreComputer;
  flags: Flags;
  /** The bootstrap record that the next start will find on disk. The running process may not know of it. */
  onDisk: BootstrapRecord | null = null;
  /** The members that a restored cluster has yet to add. */
  note: RestoreNote | null = null;
  fence: Fence | null = null;
  /** An earlier state of the directory, for a rollback. */
  copy: { readonly files: SimulatedDisk; readonly atMs: number; readonly configurationSlot: number } | null = null;
  /** Whether the data directory records that its member was fenced for a cluster id mismatch. */
  #wasStopped = false;
  /** The kinds of fence that this disk's faults justify. Any other fence is a `FalseAlarm`. */
  readonly excuses = new Set<FenceKind>();
  #record: BootstrapRecord | null = null;
  #start: MemberStart | null = null;
  #firstCallers: readonly StoreMember[] = [];
  readonly #fleet: Surroundings;

  constructor(computer: StoreComputer, flags: Flags, fleet: Surroundings) {
    this.computer = computer;
    this.flags = flags;
    this.#fleet = fleet;
    computer.owner = this;
  }

  get name(): string {
    return this.flags.name;
  }

  get label(): string {
    return `${this.computer.number} (${this.name})`;
  }

  get self(): MemberInfo {
    return { id: memberIdOf(this.computer.number), name: this.name, address: this.flags.address };
  }

  get running(): boolean {
    return this.#start !== null;
  }

  get member(): StoreMember {
    if (this.computer.member === null) throw new SynodError("SYNOD_ERR_STARTING");
    return this.computer.member;
  }

  get record(): BootstrapRecord {
    if (this.#record === null) throw new SynodError("SYNOD_ERR_NOT_BOOTSTRAPPED");
    return this.#record;
  }

  get alarmed(): boolean {
    return (this.computer.member?.forks.length ?? 0) > 0;
  }

  status(): Report & { readonly waiting?: string } {
    return {
      ...this.self,
      cluster: this.#record?.cluster ?? null,
      origin: this.#record?.origin,
      fence: this.fence,
      ...(this.computer.member && { configuration: this.member.core.status().configuration }),
      ...this.#start?.status(),
    };
  }

  start(): void {
    if (this.running || this.computer.retired) return;
    const fleet = this.#fleet;
    fleet.tell(`${this.label} starts`);
    this.#record = this.onDisk;
    this.#firstCallers = this.#callers.map(({ member }) => member);
    this.#start = this.#createStart();
    void this.#start.begin();
    this.later(() => this.#answerDials())(DEFAULT_LIMITS.backoffMaxMs * fleet.world.random.next());
    fleet.world.expectPromises();
    void this.#start.run();
  }

  #createStart(): MemberStart {
    const fleet = this.#fleet;
    return new MemberStart({
      ...this.flags,
      identity: this.self,
      listenMs: DEFAULT_LIMITS.backoffMaxMs,
      record: () => this.#record,
      accept: (record) => this.accept(record),
      wasStopped: () => this.#wasStopped,
      note: this.note,
      save: async (next) => void (this.note = next),
      forget: async () => void (this.note = null),
      beginIfBootstrapped: async () => this.#begin(),
      member: () => this.computer.member,
      membership: fleet.membership(this),
      own: () => this.status(),
      isFenced: () => this.fence !== null,
      reportFence: (fence) => this.fenced(fence),
      call: (address) => fleet.calls(this, address),
      drawClusterId: () => fleet.drawClusterId(),
      nowMs: () => fleet.world.nowMs,
      wallMs: () => fleet.wallMs,
      pause: (ms) => this.sleep(ms),
      onWait: (reason) => fleet.log(`${this.label} waits. ${reason}`),
      onProgress: (_level, message) => fleet.log(`${this.label} ${message}`),
    });
  }

  #begin(): void {
    this.#record = this.onDisk;
    if (this.#record === null) return;
    this.computer.join(this.#record);
    if (!this.computer.running) this.computer.start();
  }

  /** Saves a bootstrap record and starts the member. Adds delays, so that a fault can hit before or after the write. */
  async accept(record: BootstrapRecord): Promise<void> {
    const fleet = this.#fleet;
    checkNamed(record, this.self);
    if (record === this.#record) return this.#begin();
    await this.sleep(fleet.delayMs());
    if (this.#record !== null) return;
    if (this.onDisk !== null && this.onDisk.cluster !== record.cluster)
      fleet.world.fail(new Violation(`${this.label} saved the records of two clusters`));
    this.onDisk = record;
    fleet.written(this, record);
    await this.sleep(fleet.delayMs());
    if (fleet.fails()) throw new SynodError("SYNOD_ERR_DISK");
    this.#begin();
  }

  reaches({ computer }: Host): boolean {
    return this.#fleet.network.connects(this.computer.number, computer.number);
  }

  /**
   * The member that another host's configuration lists at our address, if its id is not ours, for example because our
   * directory was emptied. That host keeps dialing us in search of that member.
   */
  #dialledBy({ computer }: Host): MemberInfo | undefined {
    return computer.member?.core.peers.find(({ id, address }) => address === this.flags.address && id !== this.self.id);
  }

  get #callers(): Host[] {
    return this.#fleet.hosts.filter(
      (host) => host !== this && this.#dialledBy(host) !== undefined && host.reaches(this),
    );
  }

  /** The hosts that have been dialing an earlier member at this address ever since this process started. */
  get steadyCallers(): Host[] {
    return this.#callers.filter(({ member }) => this.#firstCallers.includes(member));
  }

  /** Simulates calls from the peers that still dial an earlier member at this host's address. */
  #answerDials(): void {
    const { member } = this.computer;
    for (const caller of this.#callers) {
      const { id: dialled, address: to } = this.#dialledBy(caller) as MemberInfo;
      const { cluster } = caller.record;
      const isSecondCluster = member !== null && cluster !== this.record.cluster && cluster === this.#fleet.current?.id;
      if (isSecondCluster) this.excuses.add("clusterIdMismatch");
      const call = { cluster, name: caller.name, dialled, from: caller.flags.address, to };
      if (member === null) this.#start?.called(call);
      else this.visit(() => this.#start?.called(call));
      if (isSecondCluster && this.fence === null)
        this.#fleet.world.fail(new ClusterReplaced(`${this.label} still serves, although ${caller.label} has called`));
    }
    this.later(() => this.#answerDials())(DEFAULT_LIMITS.backoffMaxMs);
  }

  /** Called when the member fences itself. The host stays up, without its member and its links. */
  fenced(fence: Fence): void {
    const fleet = this.#fleet;
    this.fence = fence;
    this.#wasStopped ||= fence.kind === "clusterIdMismatch";
    fleet.tell(`${this.label} is fenced as ${fence.kind}: ${fence.reason}`);
    fleet.count(`fence ${fence.kind}`);
    if (!this.excuses.has(fence.kind))
      fleet.world.fail(
        new FalseAlarm(`nothing justifies that ${this.label} is fenced as ${fence.kind}: ${fence.reason}`),
      );
    void saveFence(this.computer.disk.fileSystem(), DIRECTORY, fence).then(() => this.computer.kill());
  }

  kill(how = "is killed"): void {
    this.#fleet.tell(`${this.label} ${how}`);
    this.#start = null;
    this.fence = null;
    this.computer.kill();
  }

  crash(): void {
    this.kill("loses power");
    this.computer.losePower();
  }

  /** Ends the process with a random one of `stop`, `kill` and `crash`. */
  async end(): Promise<void> {
    await this[this.#fleet.world.random.pick(["stop", "kill", "crash"] as const)]();
  }

  /** A clean stop. Time passes meanwhile. */
  async stop(): Promise<void> {
    const { world } = this.#fleet;
    const { computer } = this;
    const { boot } = computer;
    void computer.close().then(() => computer.kill());
    await world.run(world.nowMs + STOP_MS, () => computer.boot !== boot);
    if (computer.boot === boot) throw new NoProgress(`${this.label} did not stop within ${STOP_MS} ms`);
    this.kill("has stopped cleanly");
  }

  /** Runs `task` in the member's process. Does nothing unless a member runs. */
  visit(task: (member: StoreMember) => void): void {
    const { member, boot } = this.computer;
    if (member !== null) this.computer.whenAwake(boot, () => task(member));
  }

  /** Submits a command to this host's member. Never resolves unless the member answers with a result. */
  write(command: Command): Promise<Result> {
    return new Promise((resolve) =>
      this.visit((member) =>
        member.writes.submit(encodeCommand(command), (outcome) => {
          this.#fleet.world.expectPromises();
          if (!(outcome instanceof SynodError)) resolve(outcome);
        }),
      ),
    );
  }

  /** Calls `check` if a linearizable read succeeds. */
  read(check: (state: StoreState) => void): void {
    this.visit((member) => member.read((error) => error ?? check(member.state)));
  }

  copyDirectory(): void {
    const { member, disk } = this.computer;
    if (member === null) return;
    this.copy = {
      files: disk.clone(),
      atMs: this.#fleet.world.nowMs,
      configurationSlot: member.membersView().configurationSlot,
    };
  }

  /** Reads the directory as an export would. Null if it cannot be read. */
  readDirectory(): Promise<DirectoryContents<StoreState> | null> {
    const read = readDirectory(this.computer.disk.clone().fileSystem(), DIRECTORY, STORE);
    return read.catch((error: unknown) => (error instanceof SynodError ? null : Promise.reject(error)));
  }

  /** Waits for `ms` of simulated time. Never resolves if the host's process ends first. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.later(resolve)(ms));
  }

  /** Returns a function that schedules `task`, but only for the process that runs now. */
  later(task: () => void): (ms: number) => void {
    const { world } = this.#fleet;
    const start = this.#start;
    return (ms) =>
      world.after(ms, () => {
        world.expectPromises();
        if (start !== null && start === this.#start) task();
      });
  }
}
