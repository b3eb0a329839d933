import { expect, onTestFinished } from "vitest";
import { Applier } from "../../../src/engine/member/apply/applier.ts";
import type { MemberParts } from "../../../src/engine/member/member-parts.ts";
import {
  decodePeerMessage,
  encodePeerMessage,
  type PeerMessage,
} from "../../../src/engine/member/peers/peer-messages.ts";
import { ZERO_BALLOT } from "../../../src/paxos/ballot.ts";
import { slot } from "../../../src/paxos/ids.ts";
import type { WalRecord } from "../../../src/paxos/records.ts";
import { memberIdOf } from "../../../src/simulation/scenario/names.ts";
import { StoreMember } from "../../../src/store/member/store-member.ts";
import { STORE, StoreState } from "../../../src/store/store-state.ts";
import type { Fence } from "../../../src/engine/storage/directory/fence-file.ts";
import type { Storage, StorageStats } from "../../../src/engine/storage/interface.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";
import { EMPTY_LOG_REPORT } from "./forks/report.ts";

export const SELF = memberIdOf(1);
export const LEADER = memberIdOf(2);

const voters = [1, 2, 3].map((number) => ({ id: memberIdOf(number), name: `m${number}`, address: "" }));
const BOOTSTRAP = {
  cluster: "c".repeat(32),
  origin: bootstrappedAt(0),
  configuration: { voters, learners: [], removed: [] },
  configurationSlot: slot(0),
};
const STATS: StorageStats = {
  walBytes: 0,
  segments: 1,
  records: 41,
  bytesSinceSnapshot: 0,
  recordsSinceSnapshot: 0,
  snapshotBytes: 0,
  syncs: 0,
  waitingBytes: 0,
  full: false,
  scarce: false,
};

/**
 * One of three members. Its storage only records what is appended, it has a link to its leader, and its clock only
 * moves in `passes`.
 */
export class LoneMember {
  readonly member: StoreMember;
  readonly records: WalRecord[] = [];
  readonly sent: PeerMessage[] = [];
  asksForRestart = false;
  readonly fences: Fence[] = [];
  readonly directoryEvents: string[] = [];
  readonly warnings: unknown[] = [];
  /** Gets the rule that a peer broke. */
  brokeRules: (fault: string) => void = (fault) => expect.unreachable(fault);
  stats: StorageStats = STATS;
  nowMs = 0;
  turns = 0;
  /** Runs the next turn. By default, all turns follow each other before anything else happens. */
  defer: (task: () => void) => void = queueMicrotask;
  readonly #timers = new Set<{ readonly task: () => void; readonly dueMs: number }>();
  readonly #soon: (() => void)[] = [];

  constructor(storage: Partial<Storage> = {}, options: Pick<MemberParts, "limits" | "disk"> = {}) {
    this.member = new StoreMember({
      ...options,
      storage: this.#storage(storage),
      bootstrap: BOOTSTRAP,
      applier: new Applier(
        { nowMs: () => this.nowMs },
        { state: new StoreState(), snapshot: null, bootstrap: BOOTSTRAP },
      ),
      nonceSeed: 1,
      observer: {
        event: () => {},
        proposalsEnded: () => {},
        committed: () => {},
        turnEnded: () => void (this.turns += 1),
        dropped: () => {},
        brokeRules: (_peer, fault) => this.brokeRules(fault),
        warning: (_message, error) => void this.warnings.push(error),
        diskSpace: () => {},
        scrubbed: () => void this.directoryEvents.push("scrubbed"),
        corrupt: () => void this.directoryEvents.push("corrupt"),
        repaired: () => void this.directoryEvents.push("repaired"),
        fenced: (fence, mayPass) => {
          this.fences.push(fence);
          this.asksForRestart = mayPass;
        },
      },
      links: {
        send: (_to, bytes) => this.sent.push(decodePeerMessage(bytes, STORE.results)) > 0,
        flush: () => {},
        setPeers: () => {},
      },
      clock: {
        nowMs: () => this.nowMs,
        wallMs: () => Date.UTC(2030),
        random: () => 0.5,
        defer: (task) => this.defer(task),
        schedule: (_, task) => {
          this.#soon.push(task);
          return () => {};
        },
        every: (periodMs, task) => {
          const timer = { task, dueMs: this.nowMs + periodMs };
          this.#timers.add(timer);
          return () => void this.#timers.delete(timer);
        },
      },
    });
    onTestFinished(() => this.member.stop());
    this.member.linkUp(LEADER, 1);
    this.member.receive(LEADER, encodePeerMessage(EMPTY_LOG_REPORT, STORE.results));
  }

  #storage(over: Partial<Storage>): Storage {
    return {
      identity: { name: "m1", id: SELF },
      bootstrap: BOOTSTRAP,
      recovered: { promised: ZERO_BALLOT, ownRound: 0, snapshot: null, entries: [], chosenThrough: slot(0) },
      forgetEntries: () => {},
      saveBootstrap: async () => {},
      stateVersion: 1,
      allowVersion: async () => {},
      append: (more) => void this.records.push(...more),
      readValues: async () => [],
      keepLog: () => {},
      writeSnapshot: async () => {},
      openSnapshot: async () => null,
      progress: { peers: null, save: async () => true },
      scrub: async function* () {},
      beginRepair: async () => {},
      rewriteWal: async () => {},
      stats: () => this.stats,
      close: async () => {},
      ...over,
    };
  }

  /** Moves the clock, then runs each periodic task that is due, once. */
  async passes(ms: number): Promise<void> {
    this.nowMs += ms;
    for (const { task, dueMs } of [...this.#timers]) if (dueMs <= this.nowMs) task();
    await new Promise((resolve) => setImmediate(resolve));
  }

  /** Runs what the member wants to do before the next tick. The clock stands still. */
  async soon(): Promise<void> {
    for (const task of this.#soon.splice(0)) task();
    await new Promise((resolve) => setImmediate(resolve));
  }

  /** Delivers a message from a peer and runs everything that follows from it. */
  async receive(message: PeerMessage, from = LEADER): Promise<void> {
    this.member.receive(from, encodePeerMessage(message, STORE.results));
    await new Promise((resolve) => setImmediate(resolve));
  }
}
