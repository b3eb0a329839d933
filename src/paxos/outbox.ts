import type { MemberId, Slot } from "./ids.ts";
import type {
  ChangeOutcome,
  ChosenEntry,
  Effects,
  LogRead,
  PaxosEvent,
  ProposalFailure,
  ReadOutcome,
} from "./interface.ts";
import type { Message, OutgoingMessage } from "./messages.ts";
import type { WalRecord } from "./records.ts";

/** Collects the effects of the core until its caller takes them, and numbers the records. */
export class Outbox {
  #lastRecord = 0;
  #records: WalRecord[] = [];
  #messages: OutgoingMessage[] = [];
  #chosen: ChosenEntry[] = [];
  #failedProposals: { proposalId: number; failure: ProposalFailure }[] = [];
  #reads: ReadOutcome[] = [];
  #changes: ChangeOutcome[] = [];
  #logReads: LogRead[] = [];
  #fetchSnapshot: Effects["fetchSnapshot"] = null;
  #events: PaxosEvent[] = [];
  #noEffects = noEffects(1);

  /** The number of the newest record. */
  get lastRecord(): number {
    return this.#lastRecord;
  }

  get hasRecords(): boolean {
    return this.#records.length > 0;
  }

  /** Adds a record and returns its number. */
  record(record: WalRecord): number {
    this.#records.push(record);
    this.#lastRecord += 1;
    return this.#lastRecord;
  }

  /** Sends a message at once. Only for messages that claim nothing about this member's disk. */
  send(to: MemberId, message: Message): void {
    this.#messages.push({ to, message, afterRecord: 0 });
  }

  /** Sends a message once every record so far is durable (rule 5, durable first). */
  sendWhenDurable(to: MemberId, message: Message): void {
    this.#messages.push({ to, message, afterRecord: this.#lastRecord });
  }

  apply(entry: ChosenEntry): void {
    this.#chosen.push(entry);
  }

  failProposal(proposalId: number, failure: ProposalFailure): void {
    this.#failedProposals.push({ proposalId, failure });
  }

  answerRead(outcome: ReadOutcome): void {
    this.#reads.push(outcome);
  }

  answerChange(outcome: ChangeOutcome): void {
    this.#changes.push(outcome);
  }

  readLog(read: LogRead): void {
    this.#logReads.push(read);
  }

  fetchSnapshot(from: MemberId, slot: Slot): void {
    this.#fetchSnapshot = { from, slot };
  }

  emit(event: PaxosEvent): void {
    this.#events.push(event);
  }

  /** Returns everything collected since the last call. */
  take(): Effects {
    if (this.#isEmpty()) {
      if (this.#noEffects.firstRecord !== this.#lastRecord + 1) this.#noEffects = noEffects(this.#lastRecord + 1);
      return this.#noEffects;
    }
    const effects: Effects = {
      records: this.#records,
      firstRecord: this.#lastRecord - this.#records.length + 1,
      messages: this.#messages,
      chosen: this.#chosen,
      failedProposals: this.#failedProposals,
      reads: this.#reads,
      changes: this.#changes,
      logReads: this.#logReads,
      fetchSnapshot: this.#fetchSnapshot,
      events: this.#events,
    };
    this.#records = [];
    this.#messages = [];
    this.#chosen = [];
    this.#failedProposals = [];
    this.#reads = [];
    this.#changes = [];
    this.#logReads = [];
    this.#fetchSnapshot = null;
    this.#events = [];
    return effects;
  }

  #isEmpty(): boolean {
    const told = this.#failedProposals.length + this.#reads.length + this.#changes.length + this.#events.length;
    const work = this.#records.length + this.#messages.length + this.#chosen.length + this.#logReads.length;
    return told + work === 0 && this.#fetchSnapshot === null;
  }
}

const NONE: readonly never[] = Object.freeze([]);

/** Whether `effects` is empty. Cheaper than checking each list. */
export function hasNoEffects(effects: Effects): boolean {
  return effects.events === NONE;
}

/** Most calls of `take` have nothing to return. They share one frozen object. */
function noEffects(firstRecord: number): Effects {
  return {
    records: NONE,
    firstRecord,
    messages: NONE,
    chosen: NONE,
    failedProposals: NONE,
    reads: NONE,
    changes: NONE,
    logReads: NONE,
    fetchSnapshot: null,
    events: NONE,
  };
}
