import { assert, InvariantError } from "../../base/codec/assert.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { checkNamed } from "../../engine/member/admin/bootstrap-check.ts";
import type { Member } from "../../engine/member/member.ts";
import { drain, handOver } from "../../engine/member/graceful-shutdown.ts";
import type { StateMachine } from "../../engine/state-machine.ts";
import type { MemberObserver, MemberParts } from "../../engine/member/member-parts.ts";
import { LARGE_MEMORY, type MemoryPlan } from "../../engine/member/memory-plan.ts";
import type { Boot } from "../../engine/member/peers/log-report.ts";
import type { PeerCodec } from "../../engine/member/peers/peer-codec.ts";
import { PEER_MESSAGE_TYPES, type PeerMessage } from "../../engine/member/peers/peer-messages.ts";
import { SNAPSHOT_PART_BYTES } from "../../engine/member/snapshots/snapshot-server.ts";
import { type MemberId, memberId, NO_MEMBER_ID } from "../../paxos/ids.ts";
import type { Limits } from "../../paxos/interface.ts";
import type { Message } from "../../paxos/messages.ts";
import type { RecoveredState } from "../../paxos/records.ts";
import { MAX_MEMBER_IDS, memberIdOf, memberNumber } from "../scenario/names.ts";
import type { SeededRandom } from "../scenario/seeded-random.ts";
import { Violation } from "../scenario/violation.ts";
import type { BootstrapRecord, Identity, Storage } from "../../engine/storage/interface.ts";
import { type Fence, fenceOf } from "../../engine/storage/directory/fence-file.ts";
import { openStorage } from "../../engine/storage/open.ts";
import type { Priority } from "../../engine/transport/send-queue.ts";
import { checkedStorage, readAllRecovered } from "./checked-storage.ts";
import { ComputerClock } from "./computer-clock.ts";
import { ComputerDisk } from "./computer-disk.ts";
import type { Network } from "./network.ts";
import { Pause } from "./pause.ts";
import { ProcessClock } from "./process-clock.ts";
import type { SimulatedDisk } from "./simulated-disk.ts";
import type { ComputerChecker } from "./safety-checker.ts";
import type { World } from "./world.ts";
import { bootMember, type BootParts, DiskRelay } from "../../engine/member/boot.ts";

/** The `Host` that manages a computer in a lifetime simulation (see lifetime/). It is told if the member is fenced. */
export interface ComputerOwner {
  readonly name: string;
  fenced(fence: Fence): void;
}

/** The program that a computer runs: the store, or a user's state machine. */
export interface Program<M extends Member> {
  /** Called once at each start of the process. */
  loadMachine(): StateMachine<M["state"]>;
  createMember(parts: MemberParts<M["state"]>): M;
}

/** Settings shared by all computers of a run. */
export interface ComputerOptions<M extends Member = Member> {
  readonly program: Program<M>;
  readonly world: World;
  readonly network: () => Network;
  readonly checker: ComputerChecker;
  readonly limits: Partial<Limits>;
  readonly segmentBytes: number;
  readonly snapshotBytes: number;
  readonly snapshotPartBytes?: number;
  readonly memory?: MemoryPlan;
  /** How long a sync takes now, in milliseconds. Infinity while the disk hangs. */
  readonly syncMs: (computer: number) => number;
  /** How long any other disk call takes. Usually 0. */
  readonly callMs: (computer: number) => number;
  /** How long the next load or write of a snapshot, read of the WAL, or step of a repair takes. Default: no time. */
  readonly jobMs?: (computer: number) => number;
  /** The message codec of a process that starts on this computer now. */
  readonly codec: (computer: number) => PeerCodec;
  /** Whether every peer that the computer can reach remembers it as having more than this many durable records. */
  readonly isRemembered: (computer: number, records: number) => boolean;
}

export const DIRECTORY = "data";
/** Time until the next attempt after a start that failed with a transient error. */
const RESTART_MS = 300;
/** A member on a restored volume is taken out of the run unless a peer detects its old data within this time. */
const UNMET_MS = 100;
/** The maximum time until clients notice that a process has ended. */
const NOTICE_MS = 50;
/** Errors that an intact disk can cause at startup. */
const TRANSIENT_ERRORS: ReadonlySet<unknown> = new Set(["SYNOD_ERR_DISK", "SYNOD_ERR_NO_SPACE", "EIO", "ENOSPC"]);
/** Types of peer message that never settle a promise, so the simulator need not run promise callbacks after them. */
const NEVER_WAITED_FOR: ReadonlySet<unknown> = new Set([
  "paxos",
  "forward",
  "forwarded",
  "logReport",
  "disk",
  "health",
]);
/** Messages that rely on the sender remembering its promises. */
const VOTING_MESSAGES: ReadonlySet<Message["type"]> = new Set([
  "prepare",
  "promise",
  "promiseNeedsSnapshot",
  "accepted",
  "heartbeatReply",
]);
/** Member ids by computer number. Computed once, because every message needs one. */
const MEMBER_IDS = Array.from({ length: MAX_MEMBER_IDS + 1 }, (_, number) =>
  number === 0 ? NO_MEMBER_ID : memberIdOf(number),
);

/**
 * A computer with a disk, a clock and usually one running process. The process is the real member on the real storage.
 * Killing the process keeps the page cache; losing power does not.
 */
export class Computer<M extends Member = Member> {
  readonly number: number;
  owner: ComputerOwner | null = null;
  readonly #options: ComputerOptions<M>;
  readonly #random: SeededRandom;
  readonly #clock: ComputerClock;
  readonly #pause: Pause;
  readonly #disk: ComputerDisk;
  #boot = 0;
  #retired = false;
  /** The record that makes this computer's member part of a cluster. Null if it was never asked to join. */
  #bootstrap: BootstrapRecord | null;
  /** The state read from disk at this boot. After a volume restore, the checker gets it only if the member votes. */
  #recovered: RecoveredState | null = null;
  #storage: Storage | null = null;
  readonly #whenEnded = new Set<() => void>();
  /** The message codec of the current boot. */
  #codec: PeerCodec;
  #member: M | null = null;
  /** The applied slot at which the checker last saw this member's state. */
  #checkedSlot = -1;
  #starting = false;
  #refusesDirectory = false;

  constructor(number: number, rate: number, bootstrap: BootstrapRecord | null, options: ComputerOptions<M>) {
    this.number = number;
    this.#bootstrap = bootstrap;
    this.#options = options;
    this.#codec = options.codec(number);
    const { world } = options;
    this.#random = world.forkNoise();
    this.#clock = new ComputerClock(world, rate, this.#random.below(1_000_000));
    this.#pause = new Pause(world);
    this.#disk = new ComputerDisk(
      {
        world,
        pause: this.#pause,
        syncMs: () => options.syncMs(number),
        callMs: () => options.callMs(number),
      },
      this.#random,
    );
  }

  get member(): M | null {
    return this.#member;
  }

  get disk(): ComputerDisk {
    return this.#disk;
  }

  get cluster(): string | undefined {
    return this.#bootstrap?.cluster;
  }

  get paused(): boolean {
    return this.#pause.paused;
  }

  get running(): boolean {
    return this.#member !== null || this.#starting;
  }

  /** Whether a process is running on this computer. It may be slow to respond. */
  get reachable(): boolean {
    return this.#member !== null;
  }

  /** Whether this computer was ever asked to join the cluster. */
  get joined(): boolean {
    return this.#bootstrap !== null;
  }

  /** First boot, with the bootstrap record that a new member receives. */
  join(bootstrap: BootstrapRecord): void {
    if (this.joined) return;
    this.#bootstrap = bootstrap;
    this.start();
  }

  /** The member was removed: the computer and its data are deleted. */
  retire(): void {
    this.loseDisk();
    this.#retired = true;
  }

  /** Whether the member is gone for good: removed, or excluded because its disk was lost or is known to be corrupt. */
  get retired(): boolean {
    return this.#retired;
  }

  /** See `ComputerDisk.isCorrupt`. */
  get isCorrupt(): boolean {
    return this.#disk.isCorrupt;
  }

  get boot(): number {
    return this.#boot;
  }

  /** Starts the process. An unexpected error ends the run. */
  start(): void {
    assert(!this.running, "one process runs on a computer");
    const boot = ++this.#boot;
    this.#starting = true;
    this.#refusesDirectory = false;
    this.#codec = this.#options.codec(this.number);
    this.#options.world.expectPromises();
    this.#begin(boot).catch((error: unknown) => {
      if (boot === this.#boot) this.#startFailed(error);
    });
  }

  /**
   * Handles a failed start: retries after a transient disk error, and retires a member whose disk really is corrupt.
   * Any other error fails the run.
   */
  #startFailed(error: unknown): void {
    const { world, checker } = this.#options;
    const fence = fenceOf(error);
    if (this.owner !== null && fence !== null) return this.owner.fenced(fence);
    const code = error instanceof Error && "code" in error ? error.code : null;
    const noticed = code === "SYNOD_ERR_CORRUPT" || code === "SYNOD_ERR_FENCED";
    if (!TRANSIENT_ERRORS.has(code) && !(noticed && this.isCorrupt)) return world.fail(error);
    checker.warning(this.number, "failed to start", error);
    this.kill();
    if (noticed) this.#retired = true;
    else world.after(RESTART_MS, () => this.running || this.start());
  }

  async #begin(boot: number): Promise<void> {
    const {
      checker,
      segmentBytes,
      limits,
      program,
      snapshotBytes,
      snapshotPartBytes = SNAPSHOT_PART_BYTES,
    } = this.#options;
    const bootstrap = this.#bootstrap;
    assert(bootstrap !== null, "only a computer that was asked to join runs a process");
    const clock = this.#clockOf(boot);
    const machine = program.loadMachine();
    const relay = new DiskRelay();
    const storage = await openStorage({
      machine,
      fileSystem: this.#disk.fileSystem(),
      directory: DIRECTORY,
      memberName: this.owner?.name ?? String(this.number),
      listener: {
        onDurable: (record) =>
          this.whenAwake(boot, () => {
            if (!this.#disk.wasRestored) checker.durable(this.number, record);
            relay.onDurable(record);
          }),
        onSyncFailed: (error) => this.whenAwake(boot, () => relay.onSyncFailed(error)),
        onDiskFull: (full) => this.whenAwake(boot, () => relay.onDiskFull(full)),
      },
      options: {
        segmentBytes,
        drawMemberId: () => diskMemberId(this.number, this.#disk.replacements),
        timers: clock,
      },
    });
    if (storage.stateVersion > this.#codec.newest) return this.#refuseDirectory(storage);
    if (storage.bootstrap === null) {
      // Retire a member whose disk was lost: the bootstrap record does not list its new id (rule 13, lost disk, new
      // member).
      if (boot === this.#boot && !isNamed(bootstrap, storage.identity)) return this.#retireNow();
      await storage.saveBootstrap(bootstrap);
    }
    const recovered = await readAllRecovered(storage);
    if (boot !== this.#boot) return;
    this.#recovered = recovered;
    if (!this.#disk.wasRestored) checker.recovered(this.number, recovered);
    const parts: BootParts<M> = {
      storage: this.#checkedStorage(storage, boot),
      bootstrap,
      machine,
      relay,
      limits,
      snapshotBytes,
      snapshotPartBytes,
      memory: this.#options.memory ?? LARGE_MEMORY,
      links: {
        send: (to, bytes, priority, sent) => this.#send(memberNumber(to), bytes, priority, sent),
        queuedBytes: (to) => this.#options.network().queuedBytes(this.number, memberNumber(to)),
        flush: () => {},
        setPeers: () => {},
      },
      clock,
      codec: this.#codec,
      nonceSeed: this.#random.below(2 ** 40),
      observer: this.#observer(),
    };
    const member = await bootMember(parts, (all) => program.createMember(all));
    if (boot === this.#boot) this.#run(member, storage);
  }

  #run(member: M, storage: Storage): void {
    const { world, isRemembered } = this.#options;
    const boot = this.#boot;
    if (this.#disk.wasRestored) {
      if (!isRemembered(this.number, storage.stats().records)) return this.#retireNow();
      world.after(UNMET_MS, () => boot === this.#boot && this.#retireNow());
    }
    this.#storage = storage;
    this.#starting = false;
    this.#member = member;
    this.#options.network().open(this.number);
    world.expectPromises();
  }

  /**
   * The process runs an earlier release that does not support this version of the directory. A real process would exit
   * with `SYNOD_ERR_VERSION` on every start (rule 25a, rolling updates).
   */
  async #refuseDirectory(storage: Storage): Promise<void> {
    this.#options.checker.countEffect("refusedDirectory");
    this.#refusesDirectory = true;
    this.#starting = false;
    await storage.close();
  }

  /** Whether the process ended because its release is too old for the directory. */
  get refusesDirectory(): boolean {
    return this.#refusesDirectory;
  }

  #retireNow(): void {
    this.kill();
    this.#retired = true;
  }

  #checkedStorage(storage: Storage, boot: number): Storage {
    return checkedStorage(storage, {
      ...this.#options,
      number: this.number,
      disk: this.#disk,
      member: () => this.#member,
      takeTime: () => {
        const ms = this.#options.jobMs?.(this.number) ?? 0;
        return new Promise((resolve) =>
          ms === 0 ? resolve() : this.#disk.sleep(ms, () => this.whenAwake(boot, resolve)),
        );
      },
    });
  }

  #observer(): MemberObserver {
    const { checker, world } = this.#options;
    return {
      event: (event) => checker.event(this.number, this.#boot, event),
      proposalsEnded: () => {},
      committed: () => {},
      turnEnded: () => {},
      dropped: () => {},
      brokeRules: (peer, fault) => {
        throw new Error(`member ${this.number} refuses a message of ${peer}: ${fault}`);
      },
      fenced: (fence) => (this.owner === null ? this.#fenced(fence) : this.owner.fenced(fence)),
      diskSpace: () => {},
      corrupt: (error) => {
        checker.warning(this.number, "found corruption", error);
        if (!this.isCorrupt) world.fail(new Violation(`member ${this.number} found corruption on an honest disk`));
      },
      repaired: () => checker.countEffect("repaired"),
      warning: (message, error) => {
        checker.warning(this.number, message, error);
        // Fail the run on a broken invariant, which a member's background work reports only as a warning.
        if (error instanceof InvariantError) world.fail(error);
      },
    };
  }

  #send(to: number, bytes: Uint8Array, priority: Priority, sent: PeerMessage): boolean {
    const { checker, network } = this.#options;
    if (this.#disk.wasRestored && !this.#mayTakePart(to, sent)) return false;
    if (sent.type === "paxos") checker.leaves(this.number, sent.message);
    else checker.sent(sent.type);
    return network().send(this.number, to, bytes, sent.type === "paxos", priority);
  }

  /**
   * Whether a message from a member on a restored volume can reach its peer. Such a member has forgotten promises (rule
   * 13, lost disk, new member), so once it sends a vote, the checker is told what it read from its disk.
   */
  #mayTakePart(to: number, sent: PeerMessage): boolean {
    const { checker, network } = this.#options;
    if (!network().isUp(this.number, to)) return false;
    if (sent.type === "paxos" && VOTING_MESSAGES.has(sent.message.type))
      checker.recovered(this.number, this.#recovered as RecoveredState);
    return true;
  }

  /** Kills the process immediately. The page cache survives. */
  kill(): void {
    if (this.#disk.wasRestored && this.#member !== null) this.#retired = true;
    this.#boot += 1;
    this.#storage = null;
    this.#member = null;
    this.#starting = false;
    this.#disk.kill();
    this.resume();
    this.#options.network().close(this.number);
    const tasks = [...this.#whenEnded];
    this.#whenEnded.clear();
    for (const task of tasks) this.#options.world.after(NOTICE_MS * this.#random.next(), task);
  }

  /** Shuts the member down gracefully, and closes its directory. The caller then ends the process. */
  async close(): Promise<void> {
    const [member, storage] = [this.#member, this.#storage];
    if (member !== null) {
      await handOver(member);
      await drain(member);
      await member.stop();
    }
    await storage?.close();
  }

  /** Runs `task` shortly after the current boot ends. Returns a function that cancels this. */
  whenEnded(task: () => void): () => void {
    this.#whenEnded.add(task);
    return () => this.#whenEnded.delete(task);
  }

  /**
   * Sends a request to the running member. `done` gets its answer, or `noAnswer` after a timeout or the process's end.
   */
  request<T>(
    timeoutMs: number,
    noAnswer: T,
    done: (outcome: T) => void,
    send: (answer: (outcome: T) => void) => void,
  ): void {
    let answered = false;
    const answer = (outcome: T): void => {
      if (answered) return;
      answered = true;
      stopWatching();
      done(outcome);
    };
    const stopWatching = this.whenEnded(() => answer(noAnswer));
    this.#options.world.after(timeoutMs, () => answer(noAnswer));
    this.whenAwake(this.#boot, () => send(answer));
  }

  /** Replaces the disk with an empty one. */
  loseDisk(): void {
    this.kill();
    this.#disk.lose();
  }

  /** Replaces the disk with an earlier copy of it, as a restored backup would. */
  restoreVolume(copy: SimulatedDisk): void {
    this.kill();
    this.#disk.restoreVolume(copy);
  }

  /** Corrupts something on the disk. */
  corruptDisk(): void {
    this.#disk.corrupt(this.running);
  }

  /** The computer was suspended: its clock jumps ahead. */
  stepClock(ms: number): void {
    this.#clock.step(ms);
  }

  /** The process dies, and an arbitrary part of the unsynced data is lost. */
  losePower(): void {
    this.kill();
    this.#disk.losePower();
  }

  pause(): void {
    this.#pause.begin();
  }

  /** Everything that was delayed by the pause happens now, in order. */
  resume(): void {
    this.#pause.end();
  }

  receive(from: number, bytes: Uint8Array): void {
    if (!NEVER_WAITED_FOR.has(PEER_MESSAGE_TYPES[bytes[0] as number])) this.#options.world.expectPromises();
    this.whenAwake(this.#boot, () => this.#member?.receive(MEMBER_IDS[from] as MemberId, bytes));
  }

  get version(): number {
    return this.#codec.newest;
  }

  get oldestVersion(): number {
    return Math.max(this.#codec.oldest, this.#storage?.stateVersion ?? 1);
  }

  get records(): number {
    return this.#storage?.stats().records ?? 0;
  }

  /** How many durable records this process knows a peer to have. 0 if no process runs. */
  knownRecords(peer: number): number {
    const boots = this.#storage?.progress.peers as readonly Boot[] | null | undefined;
    return boots?.find(({ member }) => member === MEMBER_IDS[peer])?.through ?? 0;
  }

  /**
   * Fails the run if a member fences itself as an old copy although its volume was never restored (rule 13, lost disk,
   * new member).
   */
  #fenced({ kind, reason }: Fence): void {
    if (kind !== "copied") return;
    const { checker, world } = this.#options;
    checker.warning(this.number, "fences itself", reason);
    checker.countEffect("refusedAsCopy");
    if (!this.#disk.wasRestored)
      world.fail(new Violation(`member ${this.number} counts as an old copy, which it is not`));
  }

  linkUp(peer: number, version: number): void {
    this.#notifyLink(peer, (member, memberId) => member.linkUp(memberId, version));
  }

  linkDown(peer: number): void {
    this.#notifyLink(peer, (member, memberId) => member.linkDown(memberId));
  }

  #notifyLink(peer: number, notify: (member: M, memberId: MemberId) => void): void {
    this.whenAwake(this.#boot, () => this.#member === null || notify(this.#member, MEMBER_IDS[peer] as MemberId));
  }

  /**
   * Runs a task in a given boot of the process. The task is deferred while the process is paused, and dropped if that
   * boot has ended.
   */
  whenAwake(boot: number, task: () => void): void {
    if (boot !== this.#boot) return;
    if (this.#pause.paused) return this.#pause.waitFor(() => this.#whenResumed(boot, task));
    // Startup is asynchronous, so any task during it may settle promises, which must run before the next event.
    if (this.#starting) this.#options.world.expectPromises();
    try {
      task();
    } catch (error) {
      this.#options.world.fail(
        error instanceof SynodError ? new Error(`${error.code}: ${error.message}`, { cause: error }) : error,
      );
    }
    const member = this.#member;
    const { checker, world } = this.#options;
    if (member?.leads === true && member.state.hasDeadlines && member.appliedSlot === member.core.status().lastSlot)
      checker.leaderRests(member.appliedSlot, world.nowMs);
    if (member === null || member.appliedSlot === this.#checkedSlot) return;
    if (member.state.version > this.#codec.newest)
      this.#options.world.fail(new Violation(`the release of member ${this.number} does not know its state`));
    this.#checkedSlot = member.appliedSlot;
    checker.state(this.number, member.appliedSlot, member.state.checksum, world.nowMs);
  }

  /**
   * Runs a task that was delayed while the process was paused. We no longer know whether the task settles promises, so
   * the simulator is told to run their callbacks in any case.
   */
  #whenResumed(boot: number, task: () => void): void {
    this.#options.world.expectPromises();
    this.whenAwake(boot, task);
  }

  #clockOf(boot: number): ProcessClock {
    return new ProcessClock({
      world: this.#options.world,
      clock: this.#clock,
      random: this.#random,
      run: (task) => this.whenAwake(boot, task),
    });
  }
}

function isNamed(bootstrap: BootstrapRecord, identity: Identity): boolean {
  try {
    checkNamed(bootstrap, identity);
    return true;
  } catch {
    return false;
  }
}

function diskMemberId(computer: number, disk: number): MemberId {
  return disk === 0 ? memberIdOf(computer) : memberId(`${computer}${disk.toString(16).padStart(31, "0")}`);
}
