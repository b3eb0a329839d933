import { type Ballot, ZERO_BALLOT } from "../../src/paxos/ballot.ts";
import type { Configuration } from "../../src/paxos/configuration.ts";
import { PaxosCore } from "../../src/paxos/core.ts";
import { slot } from "../../src/paxos/ids.ts";
import type { Effects, Input, Limits } from "../../src/paxos/interface.ts";
import type { ConfigurationChange } from "../../src/paxos/configuration-change.ts";
import type { Message, MessageType, OutgoingMessage, ReportedEntry } from "../../src/paxos/messages.ts";
import type { WalRecord, RecoveredState, SnapshotHandle } from "../../src/paxos/records.ts";
import { encodeValue } from "../../src/paxos/value.ts";
import {
  memberIdOf,
  memberInfo,
  memberNumber,
  scenarioConfiguration,
  valueName,
} from "../../src/simulation/scenario/names.ts";

export const NOTHING: RecoveredState = {
  promised: ZERO_BALLOT,
  ownRound: 0,
  snapshot: null,
  entries: [],
  chosenThrough: slot(0),
};

export function ballot(round: number, member: number): Ballot {
  return { round, memberId: memberIdOf(member) };
}

/** A value with one command, as proposed by `member` in `round`. */
export function commands(text: string, round = 1, member = 1): Uint8Array {
  return encodeValue({ kind: "commands", origin: ballot(round, member), commands: [new TextEncoder().encode(text)] });
}

export function snapshotHandle(at: number, size = 3): SnapshotHandle {
  return {
    slot: slot(at),
    configuration: scenarioConfiguration(size),
    configurationSlot: slot(0),
    leaderBallot: ballot(1, 1),
    leaderChanges: 1,
    epochs: [],
    promised: ballot(1, 1),
    cluster: "c".repeat(32),
    checksum: 0,
  };
}

export interface LoneCoreOptions {
  readonly size?: number;
  /** The default is members 1 to `size`. */
  readonly configuration?: Configuration;
  readonly configurationSlot?: number;
  readonly recovered?: RecoveredState;
  readonly limits?: Partial<Limits>;
  readonly thrifty?: boolean;
}

/** A configuration of the members with these numbers. */
export function members(
  voters: readonly number[],
  learners: readonly number[] = [],
  removed: readonly number[] = [],
): Configuration {
  return { voters: voters.map(memberInfo), learners: learners.map(memberInfo), removed: removed.map(memberIdOf) };
}

/** A single core. The test plays all other members. The disk is fast unless the test sets `fastDisk` to false. */
export class LoneCore {
  readonly core: PaxosCore;
  readonly records: WalRecord[] = [];
  readonly sent: OutgoingMessage[] = [];
  readonly chosen: Effects["chosen"][number][] = [];
  readonly failed: Effects["failedProposals"][number][] = [];
  readonly reads: Effects["reads"][number][] = [];
  readonly changes: Effects["changes"][number][] = [];
  readonly events: Effects["events"][number][] = [];
  readonly snapshots: NonNullable<Effects["fetchSnapshot"]>[] = [];
  readonly logReads: Effects["logReads"][number][] = [];
  fastDisk = true;
  #nowMs = 0;
  #changes = 0;

  constructor(options: LoneCoreOptions = {}) {
    const {
      size = 3,
      configuration = scenarioConfiguration(size),
      configurationSlot = 0,
      recovered = NOTHING,
      limits = {},
      thrifty = false,
    } = options;
    this.core = new PaxosCore({
      self: memberIdOf(1),
      configuration,
      configurationSlot: slot(configurationSlot),
      recovered,
      limits,
      thrifty,
      nonceSeed: 0,
    });
    this.settle();
  }

  input(input: Input): this {
    this.core.step(input);
    return this.settle();
  }

  receive(from: number, message: Message): this {
    return this.input({ type: "message", from: memberIdOf(from), message });
  }

  /** Lets time pass, one tick after the other. */
  pass(ms: number, random = 0.99): this {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs;) {
      this.#nowMs += 10;
      this.input({ type: "tick", nowMs: this.#nowMs, random });
    }
    return this;
  }

  propose(proposalId: number, text: string): this {
    return this.input({ type: "propose", proposalId, commands: [new TextEncoder().encode(text)] });
  }

  /** Requests a change. Its id is the number of the request, counted from 1. */
  change(
    change: ConfigurationChange,
    { force = false, plannedFrom = null }: { force?: boolean; plannedFrom?: number | null } = {},
  ): this {
    this.#changes += 1;
    const request = {
      changeId: this.#changes,
      change,
      force,
      plannedFrom: plannedFrom === null ? null : slot(plannedFrom),
    };
    return this.input({ type: "changeConfiguration", request });
  }

  /**
   * These members answer the latest heartbeat, and report that they durably know the log to be chosen up to `through`.
   */
  answerHeartbeat(others: readonly number[], through = 0): this {
    const { ballot: at, nonce } = this.last("heartbeat");
    for (const other of others) {
      this.receive(other, {
        type: "heartbeatReply",
        ballot: at,
        nonce,
        chosenThrough: slot(through),
        durableThrough: slot(through),
      });
    }
    return this;
  }

  /** These members promise the latest ballot, and report `entries`. */
  promises(others: readonly number[], entries: readonly ReportedEntry[] = [], chosenThrough = 0): this {
    const { ballot: at, fromSlot } = this.last("prepare");
    for (const other of others)
      this.receive(other, {
        type: "promise",
        ballot: at,
        fromSlot,
        entries,
        nextSlot: null,
        chosenThrough: slot(chosenThrough),
      });
    return this;
  }

  /** The values proposed to a member, each slot once, as `slot=value`. */
  proposed(to: number): string[] {
    const all = this.all("accept", to).flatMap((message) =>
      message.values.map((value, index) => `${message.firstSlot + index}=${valueName(value)}`),
    );
    return [...new Set(all)];
  }

  sync(): this {
    return this.input({ type: "durable", record: this.records.length });
  }

  settle(): this {
    for (let before = -1; before !== this.records.length;) {
      before = this.records.length;
      const effects = this.core.takeEffects();
      this.records.push(...effects.records);
      this.sent.push(...effects.messages);
      this.chosen.push(...effects.chosen);
      this.failed.push(...effects.failedProposals);
      this.reads.push(...effects.reads);
      this.changes.push(...effects.changes);
      this.events.push(...effects.events);
      this.logReads.push(...effects.logReads);
      if (effects.fetchSnapshot !== null) this.snapshots.push(effects.fetchSnapshot);
      if (this.fastDisk && this.records.length > before)
        this.core.step({ type: "durable", record: this.records.length });
    }
    return this;
  }

  /** All messages of one type, or only those to member `to`. */
  all<T extends MessageType>(type: T, to?: number): Extract<Message, { type: T }>[] {
    const found = this.sent.filter(
      (each) => each.message.type === type && (to === undefined || memberNumber(each.to) === to),
    );
    return found.map((each) => each.message as Extract<Message, { type: T }>);
  }

  /** The latest message of one type. */
  last<T extends MessageType>(type: T, to?: number): Extract<Message, { type: T }> {
    const found = this.all(type, to).at(-1);
    if (found === undefined) throw new Error(`no ${type} was sent`);
    return found;
  }

  /** Wins the pre-votes and opens a ballot. Nobody has promised yet. */
  campaign(others: readonly number[] = [2]): this {
    this.input({ type: "campaign" });
    const { nonce } = this.last("preVote");
    for (const other of others)
      this.receive(other, {
        type: "preVoteReply",
        nonce,
        granted: true,
        promised: ZERO_BALLOT,
        chosenThrough: slot(0),
      });
    return this;
  }

  /** Wins an election in which the others report no entries. The barrier is not chosen yet. */
  lead(others: readonly number[] = [2]): this {
    this.campaign(others);
    const { ballot: at, fromSlot } = this.last("prepare");
    for (const other of others) {
      this.receive(other, {
        type: "promise",
        ballot: at,
        fromSlot,
        entries: [],
        nextSlot: null,
        chosenThrough: slot(0),
      });
    }
    return this;
  }

  /** Wins an election and gets the barrier chosen. */
  serve(others: readonly number[] = [2]): this {
    this.lead(others);
    this.acknowledge(1, others);
    return this;
  }

  /** Lets time pass while these members answer every heartbeat. */
  passInContact(ms: number, others: readonly number[] = [2]): this {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs;) this.pass(10).answerHeartbeat(others);
    return this;
  }

  /** These members acknowledge every slot of the leader's ballot up to `through`. */
  acknowledge(through: number, others: readonly number[] = [2]): this {
    const { ballot: at } = this.last("accept");
    for (const other of others)
      this.receive(other, { type: "accepted", ballot: at, from: slot(1), through: slot(through) });
    return this;
  }
}
