import { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { Violation } from "../../scenario/violation.ts";
import { decodeValue } from "../../../paxos/value.ts";
import { COMMANDS, traitsOf } from "../../../store/command-table.ts";
import { type Command, decodeCommand, encodeCommand, leasesOf } from "../../../store/commands.ts";
import { includesKey } from "../../../store/key-range.ts";
import { keyFromText } from "../../../store/key.ts";
import type { LeaseStatus, QueryResult } from "../../../store/queries.ts";
import { writeRangeResult, writeRecord } from "../../../store/record-codec.ts";
import { type Change, type KeyRecord, type LeaseId, NO_LEASE, type RangeResult } from "../../../store/records.ts";
import { encodeResult, type Result } from "../../../store/results.ts";
import type { StoreState } from "../../../store/store-state.ts";
import { withoutRecords } from "../../../store/transactions/result-codec.ts";
import type { TransactionResult } from "../../../store/transactions/transaction.ts";
import { withoutEtcdPrincipal } from "../../../store/etcd-users/etcd-principal.ts";
import type { Grant } from "../../../store/leases/lease-table.ts";
import { expectRightTurn } from "./contender.ts";
import { GUARDED_KEY } from "./coordinator.ts";
import type { Journal, Watched } from "./journal.ts";

/** The log as the run decided it. */
export interface DecidedLog {
  readonly through: number;
  decided(slot: number): Uint8Array | undefined;
  /** When a member first applied the slot, in simulated milliseconds. */
  appliedAtMs(slot: number): number;
  /** How long the cluster had no serving leader between the two times. */
  silentMs(fromMs: number, toMs: number): number;
}

/** The clock errors of a run. */
export interface ClockFaults {
  /** The difference between the fastest and the slowest clock, as a fraction of their rate. */
  readonly drift: number;
  /** How much log time is due to clock jumps rather than elapsed time. Real clocks do not jump. */
  readonly jumpMs: number;
}

/**
 * Replays the decided log on a single state machine, and compares every response in the run with it. Each response
 * carries a revision, so together with the check in `Journal.heard` this shows that the run was strictly serializable.
 * `state` is the state before the first slot.
 */
export function checkJournal(journal: Journal, log: DecidedLog, state: StoreState, clocks: ClockFaults): void {
  const replay = new Replay(state, log);
  for (const { command, result } of journal.acknowledged) replay.expectResult(command, result);
  for (const { query, result } of journal.answered) {
    if (query.type !== "range" || result.type !== "range") continue;
    // Skip reads at revisions that the replayed state has compacted.
    if (result.revision < replay.state.compactRevision) continue;
    expectEqual(replay.state.answer({ ...query, revision: result.revision }), result);
  }
  for (const watched of journal.watched) expectAllChanges(replay.state, watched);
  for (const turn of journal.turns) expectRightTurn(replay.state, turn);
  expectTokensGrow(replay.state);
  const grants = journal.acknowledged.flatMap(({ command, sentMs }) =>
    replay.grantsOf(command).map((grant) => ({ ...grant, sentMs })),
  );
  for (const { id, ttlMs, sentMs } of [...journal.renewals, ...grants]) {
    const endedMs = replay.endOf(id, sentMs);
    // Subtract outages from the lease's lifetime, because nobody can renew it without a leader (rule 25, leases).
    const livedMs = endedMs - sentMs - log.silentMs(sentMs, endedMs);
    if (livedMs < ttlMs * (1 - clocks.drift) - clocks.jumpMs)
      throw new Violation(`a lease of ${ttlMs} ms ended after ${livedMs.toFixed(1)} ms, without the time of outages`);
  }
}

interface LeaseEnd {
  readonly atMs: number;
  readonly revoked: boolean;
}

class Replay {
  readonly state: StoreState;
  readonly #log: DecidedLog;
  /** The results of each command, by its bytes. */
  readonly #results = new Map<string, Result[]>();
  readonly #leases = new Set<LeaseId>();
  /** The leases that puts with a TTL have granted, by the bytes of their transaction. */
  readonly #grants = new Map<string, Grant[]>();
  readonly #implicit = new Set<LeaseId>();
  /** When each lease ended. A grant that is repeated after its lease has ended recreates the lease. */
  readonly #ended = new Map<LeaseId, LeaseEnd[]>();

  constructor(state: StoreState, log: DecidedLog) {
    this.#log = log;
    this.state = state;
    for (let slot = 1; slot <= log.through; slot++) this.#apply(slot);
  }

  #apply(slot: number): void {
    const bytes = this.#log.decided(slot);
    const value = bytes === undefined ? null : decodeValue(bytes);
    if (value?.kind !== "commands") return;
    for (const command of value.commands) {
      // Skip compactions, because clients' reads are later compared with the replayed state's old revisions.
      if (command[0] === COMMANDS.compact.code) continue;
      const isRevoke = command[0] === COMMANDS.revokeLease.code;
      const { revision } = this.state;
      const result = isRevoke ? this.#revoke(slot, command) : this.state.apply(slot, command);
      if (result.type === "leasesRenewed") this.#addRenewals(leasesOf(command), result.results);
      else this.#addResult(command, result);
      if (result.type === "leaseGranted") this.#leases.add(result.id);
      if (result.type === "transaction" && this.state.revision > revision) this.#checkLeasesOf(slot, command, result);
    }
    for (const id of this.#leases) {
      if (this.#leaseOf(id) !== null) continue;
      this.#noteEnd(id, { atMs: this.#log.appliedAtMs(slot), revoked: false });
    }
  }

  /**
   * Records the leases that a transaction's puts with a TTL granted. Throws if a lease made for one key outlives that
   * key, or if a duplicate of the transaction grants a lease again.
   */
  #checkLeasesOf(slot: number, bytes: Uint8Array, { succeeded }: TransactionResult): void {
    for (const { previous } of this.state.changes(this.state.revision)) {
      if (previous === null || !this.#implicit.delete(previous.lease)) continue;
      if (this.#leaseOf(previous.lease) !== null) throw new Violation("the lease of a put with a TTL outlived its key");
      this.#noteEnd(previous.lease, { atMs: this.#log.appliedAtMs(slot), revoked: true });
    }
    const { transaction } = decodeCommand(withoutEtcdPrincipal(bytes)) as Command & { readonly type: "transaction" };
    const grants = (succeeded ? transaction.success : transaction.failure).flatMap((step) => {
      if (step.type !== "put" || step.ttlMs === undefined) return [];
      const { lease: id } = this.state.get(step.key) as KeyRecord;
      this.#leases.add(id);
      if (step.lease === NO_LEASE) this.#implicit.add(id);
      return { id, ttlMs: step.ttlMs };
    });
    if (grants.length === 0) return;
    if (this.#grants.has(nameOf(bytes))) throw new Violation("a duplicate of a transaction granted a lease again");
    this.#grants.set(nameOf(bytes), grants);
  }

  grantsOf(command: Uint8Array): readonly Grant[] {
    return this.#grants.get(nameOf(command)) ?? [];
  }

  #noteEnd(id: LeaseId, end: LeaseEnd): void {
    this.#leases.delete(id);
    this.#ended.getOrInsert(id, []).push(end);
  }

  /**
   * Applies a lease revocation, and notes that the lease did not expire. Throws if a retried one ends a newer lease.
   */
  #revoke(slot: number, command: Uint8Array): Result {
    const { id } = decodeCommand(command) as Command & { readonly type: "revokeLease" };
    const existed = this.#leaseOf(id) !== null;
    const result = this.state.apply(slot, command);
    if (!existed || this.#leaseOf(id) !== null) return result;
    if (this.#results.has(nameOf(command))) throw new Violation("a repeated revoke ended the next lease with its id");
    this.#noteEnd(id, { atMs: this.#log.appliedAtMs(slot), revoked: true });
    return result;
  }

  /**
   * Checks the results of a batch of lease renewals, and records each under the single renewal that its client sent.
   */
  #addRenewals(ids: readonly LeaseId[], results: readonly Result[]): void {
    ids.forEach((id, index) => {
      const result = results[index] as Result;
      const exists = this.#leaseOf(id) !== null;
      if (exists !== (result.type === "leaseRenewed"))
        throw new Violation(`the renewal of a lease that ${exists ? "exists" : "has ended"} gave ${result.type}`);
      this.#addResult(encodeCommand({ type: "renewLease", id }), result);
    });
  }

  #addResult(command: Uint8Array, result: Result): void {
    const name = nameOf(command);
    // Clients send each change of etcd's users once, so a duplicate in the log is a bug (rule 22, exactly once).
    if (traitsOf(command) === COMMANDS.changeUsers && this.#results.has(name))
      throw new Violation("a change of users is in the log twice");
    this.#results.getOrInsert(name, []).push(result);
  }

  #leaseOf(id: LeaseId): LeaseStatus | null {
    const answer = this.state.answer({ type: "lease", id, keys: false });
    return answer.type === "lease" ? answer.lease : null;
  }

  /** When the lease first ended after this time; Infinity if it did not, or if its holder revoked it. */
  endOf(id: LeaseId, afterMs: number): number {
    const end = this.#ended.get(id)?.find(({ atMs }) => atMs > afterMs);
    return end === undefined || end.revoked ? Infinity : end.atMs;
  }

  expectResult(command: Uint8Array, result: Result): void {
    const results = this.#results.get(nameOf(command)) ?? [];
    const known = results.some((expected) => isEqual(expected, result) || isRepetitionOf(expected, result));
    if (!known) throw new Violation(`an acknowledged ${result.type} is not in the log with this result`);
  }
}

/**
 * A watch delivers each change between its start and end positions exactly once, in order, with the right records (rule
 * 24, watches without gaps).
 */
function expectAllChanges(state: StoreState, { start, end, from, next, changes }: Watched): void {
  if (from === null || next === null) return;
  let index = 0;
  let skipped = 0;
  for (const expected of state.changes(Math.max(from.revision, state.compactRevision))) {
    skipped = expected.revision === next.revision ? skipped + 1 : 0;
    if (expected.revision > next.revision || skipped > next.skip) break;
    if (!includesKey({ start, end }, expected.key)) continue;
    const actual = changes[index];
    if (actual === undefined || !isSameChange(expected, actual))
      throw new Violation(`a watch missed, repeated or changed an event of revision ${expected.revision}`);
    index += 1;
  }
  if (index !== changes.length)
    throw new Violation(`a watch delivered ${changes.length - index} events that are not in the log`);
}

function isSameChange(expected: Change, actual: Change): boolean {
  // Accept an event without its key's previous record, because the member may have compacted that.
  const previous = actual.previous === null ? null : expected.previous;
  return changeText({ ...expected, previous }) === changeText(actual);
}

function changeText({ key, revision, record, previous }: Change): string {
  const writer = new ByteWriter().bytes(key).u53(revision);
  for (const each of [record, previous])
    if (each !== null) writeRecord(writer.u8(1), each);
    else writer.u8(0);
  return nameOf(writer.view());
}

/** The fencing tokens in the guarded key must never decrease. */
function expectTokensGrow(state: StoreState): void {
  const guarded = Buffer.from(keyFromText(GUARDED_KEY)).toString();
  let last = 0;
  for (const { key, record } of state.changes(state.compactRevision)) {
    if (record === null || Buffer.from(key).toString() !== guarded) continue;
    const token = Number(Buffer.from(record.value).toString());
    if (token < last) throw new Violation(`the holder with token ${token} wrote after the one with token ${last}`);
    last = token;
  }
}

function isRepetitionOf(first: Result, result: Result): boolean {
  if (first.type !== "transaction" || result.type !== "transaction" || !result.repeated) return false;
  return isEqual({ ...first, ...withoutRecords(first), repeated: true }, result);
}

function expectEqual(expected: QueryResult, actual: RangeResult): void {
  // Ignore the store's revision, which has advanced since the read.
  if (expected.type === "range" && textOf({ ...expected, revision: actual.revision }) === textOf(actual)) return;
  throw new Violation(`a read at revision ${actual.revision} returned something else than the log says`);
}

function isEqual(left: Result, right: Result): boolean {
  return nameOf(encodeResult(left)) === nameOf(encodeResult(right));
}

function textOf(result: RangeResult): string {
  const writer = new ByteWriter();
  writeRangeResult(writer, result);
  return nameOf(writer.view());
}

function nameOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
}
