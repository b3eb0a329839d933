import { atLimit } from "../base/errors/limit-reached.ts";
import { assert } from "../base/codec/assert.ts";
import { DecodeError } from "../base/codec/byte-reader.ts";
import { STATE_VERSIONS } from "../base/codec/formats.ts";
import type { ErrorCode } from "../base/errors/table.ts";
import { type Alarm, type Fork } from "./alarms.ts";
import { CommandFields, UNCONDITIONAL } from "./command-fields.ts";
import { COMMANDS, stateVersionOf } from "./command-table.ts";
import { leasesOf, transactionOf } from "./commands.ts";
import { Digest, mix, mixInteger } from "../base/codec/digest.ts";
import { growsState } from "./growth.ts";
import { compareKeys } from "./key-range.ts";
import { type FrozenKeyspace, Keyspace } from "./keyspace.ts";
import { leaseStatus } from "./leases/lease-table.ts";
import { DEFAULT_STATE_LIMITS, type StateLimits } from "./limits.ts";
import { continueAfter } from "../engine/state/new-cluster-numbers.ts";
import { NOBODY, type Owner, OWNER_CODE, ownerEnd, ownerOf } from "./owners/owner.ts";
import type { Query, QueryResult } from "./queries.ts";
import { type Change, type KeyRecord, type LeaseId, NO_LEASE } from "./records.ts";
import { refused, mixResult, type Result } from "./results.ts";
import { Retries } from "./retries/retries.ts";
import { type RosterContents, rosterOf } from "./roster-table.ts";
import { StateSnapshot } from "../engine/state/snapshot.ts";
import { emptyState, type StatePosition } from "../engine/state/snapshot-format.ts";
import type { ExpiringTable } from "../engine/state/state-table.ts";
import {
  countEntries,
  measureTables,
  createTables,
  expiringTables,
  listTables,
  type StateBytes,
  type StateCounts,
  type StateTables,
} from "./all-tables.ts";
import { answerQuery } from "./answer-query.ts";
import { finish, type Steps } from "./steps.ts";
import { KeyStore } from "./keys/key-store.ts";
import { costOf, exceededLimit } from "./transactions/cost.ts";
import { revisionError, runTransaction } from "./transactions/run.ts";
import { weightOfCommand } from "./command-weight.ts";
import { CALLER_CODE, callerOf, commandStart, withoutCaller } from "./users/caller.ts";
import { applyUserRules } from "./users/check-rights.ts";
import type { TokenTable } from "./users/token-table.ts";
import type { Users } from "./users/user-table.ts";

/** Replaying this many bytes of an ordinary log takes about as long as scanning one key. */
const LOG_BYTES_PER_SCANNED_KEY = 4;

const SESSION_CLOSED: Result = Object.freeze({ type: "sessionClosed" });
const TIME_ADVANCED: Result = Object.freeze({ type: "timeAdvanced" });

/**
 * The replicated state. It is a pure function of the commands applied, so members that applied the same part of the log
 * hold the same state and the same `checksum`. The data model is etcd's: the store has one revision, which grows by one
 * with each command that changes keys; each key has a create revision, a mod revision and a version; older revisions
 * can be read until they are compacted.
 */
export class StoreState {
  readonly limits: StateLimits;
  readonly #tables: StateTables;
  readonly #expiring: readonly ExpiringTable[];
  readonly #keys: Keyspace;
  readonly #retries: Retries;
  readonly #fields = new CommandFields();
  readonly #head = new Digest();
  readonly #body = new Digest();
  /** The remaining steps of the current command, if it takes several. */
  #unfinished: Steps<Result> | null = null;
  /** The owner of the current command. */
  #owner: Owner = NOBODY;
  /** Whether the current command comes from the etcd port. */
  #hasCaller = false;
  #slot: number;
  #version: number;
  #logTimeMs: number;
  /** The ballot of the leader that last set log time. */
  #timeBallot: Uint8Array;
  #checksum: number;
  #workSinceSnapshot = 0;

  /** Resumes from the state given by `position` and `tables`. Takes ownership of the tables. */
  constructor(
    limits: StateLimits = DEFAULT_STATE_LIMITS,
    position: StatePosition = emptyState(),
    tables: StateTables = createTables(limits, position.revision),
  ) {
    this.limits = limits;
    this.#tables = tables;
    this.#expiring = expiringTables(tables);
    this.#keys = new Keyspace(tables.keys, tables.leases, tables.leasedKeys);
    this.#retries = new Retries(tables.idempotencyKeys, tables.sessions);
    this.#slot = position.slot;
    this.#version = position.version;
    this.#logTimeMs = position.logTimeMs;
    this.#timeBallot = position.timeBallot;
    this.#checksum = position.checksum;
  }

  /** The slot of the last command applied, 0 before the first one. Slots without commands do not count. */
  get slot(): number {
    return this.#slot;
  }

  /** See `STATE_VERSIONS`. */
  get version(): number {
    return this.#version;
  }

  /** The revision of the newest change. An empty store has revision 1. */
  get revision(): number {
    return this.#store.revision;
  }

  /** The oldest revision that can be read. */
  get compactRevision(): number {
    return this.#store.compactRevision;
  }

  /** The latest time in the log, in milliseconds since 1970, or 0 if it has none yet. It never goes back. */
  get logTimeMs(): number {
    return this.#logTimeMs;
  }

  /** A running 32-bit checksum of all applied commands, their slots and results (rule 6, same slot, same state). */
  get checksum(): number {
    return this.#checksum >>> 0;
  }

  /** The metadata for the header of a snapshot of this state. */
  get position(): StatePosition {
    const { slot, version, revision, logTimeMs, checksum } = this;
    return { slot, version, revision, logTimeMs, timeBallot: this.#timeBallot, checksum };
  }

  /**
   * The cost of the commands since `forgetWork` beyond their size, in bytes of log that would take as long to replay.
   * It tells a member when to take a snapshot, and is not part of the replicated state.
   */
  get workSinceSnapshot(): number {
    return this.#workSinceSnapshot;
  }

  /** A snapshot is being written to the data folder, so the commands so far will not be replayed. */
  forgetWork(): void {
    this.#workSinceSnapshot = 0;
  }

  /** Estimates the weight of an encoded command in this state; see `weightOf`. Small, simple writes have none. */
  weigh(bytes: Uint8Array): number {
    return weightOfCommand(this.#store, bytes);
  }

  get hasLeases(): boolean {
    return this.#tables.leases.size > 0;
  }

  get roster(): RosterContents {
    return this.#tables.roster;
  }

  /** etcd's users and roles. */
  get users(): Users {
    return this.#tables.users;
  }

  get tokens(): Pick<TokenTable, "get"> {
    return this.#tables.tokens;
  }

  get keyWrites(): Readonly<Keyspace["writes"]> {
    return this.#keys.writes;
  }

  get alarms(): readonly Alarm[] {
    return this.#tables.alarms.raised;
  }

  get forks(): readonly Fork[] {
    return this.#tables.alarms.forks;
  }

  get counts(): StateCounts {
    return countEntries(this.#tables);
  }

  get bytes(): StateBytes {
    return measureTables(this.#tables);
  }

  get #store(): KeyStore {
    return this.#tables.keys;
  }

  /** Applies the commands of one chosen slot in order. The slot must be higher than any applied so far. */
  applySlot(slot: number, commands: readonly Uint8Array[]): Result[] {
    assert(slot > this.#slot, () => `slots are applied in order: ${slot} after ${this.#slot}`);
    return commands.map((command) => this.apply(slot, command));
  }

  /** Applies one command to completion. See `begin`. */
  apply(slot: number, command: Uint8Array): Result {
    let result = this.begin(slot, command);
    while (result === null) result = this.resume();
    return result;
  }

  /**
   * Applies one command of a slot. Slots come in order, and so do the commands of a slot. A command that cannot be
   * decoded or exceeds a limit is refused in the same way on every member. Keeps no reference to `command`.
   *
   * Returns null if the command needs more time, because it touches many keys: then call `resume` until it returns the
   * result. Meanwhile readers see the state as it was before the command.
   */
  begin(slot: number, command: Uint8Array): Result | null {
    assert(slot >= this.#slot, () => `slots are applied in order: ${slot} after ${this.#slot}`);
    assert(this.#unfinished === null, "a command is applied to its end before the next one begins");
    this.#slot = slot;
    this.#owner = NOBODY;
    const result = command[0] === OWNER_CODE ? this.#applyForOwner(command) : this.#applyCommand(command);
    if ("type" in result) return this.#finish(result);
    this.#unfinished = result;
    this.#tables.leasedKeys.begin();
    return this.resume();
  }

  /** Whether a command is only partly applied. */
  get isBusy(): boolean {
    return this.#unfinished !== null;
  }

  /** Applies the next part of the command that `begin` did not finish. */
  resume(): Result | null {
    assert(this.#unfinished !== null, "there is a command to resume");
    const step = this.#unfinished.next();
    if (step.done !== true) return null;
    this.#unfinished = null;
    this.#tables.leasedKeys.commit();
    return this.#finish(step.value);
  }

  #finish(result: Result): Result {
    for (const table of this.#expiring) table.expire(this.#logTimeMs);
    this.#extendChecksum(result);
    return result;
  }

  /** The key's current record, or null if there is no such key. */
  get(key: Uint8Array): KeyRecord | null {
    return this.#store.get(key);
  }

  /**
   * Answers a query about the latest committed state. Throws `SYNOD_ERR_COMPACTED` or `SYNOD_ERR_FUTURE_REVISION` if
   * the revision cannot be read.
   */
  answer(query: Query): QueryResult {
    return finish(this.answerInSteps(query));
  }

  /**
   * Like `answer`, but in steps. Commands may be applied between steps; the result reflects the state at the first
   * step.
   */
  answerInSteps(query: Query): Steps<QueryResult> {
    return answerQuery(this.#keys, query, this.#logTimeMs);
  }

  /**
   * The changes from revision `from` onward, in execution order. `from` must be at least `compactRevision`; at that
   * revision itself, deletes may be all that remains. Skips the first `skip` changes.
   */
  changes(from: number, skip = 0): Iterable<Change> {
    return this.#store.changes(from, skip);
  }

  /**
   * Frees the memory of compacted history, in at most `maxSteps` steps of about a microsecond. Returns whether there is
   * more to free. This never affects a response.
   */
  reclaim(maxSteps: number): boolean {
    return this.#store.reclaim(maxSteps);
  }

  /** A frozen copy of the current state, in O(1). */
  snapshot(): StateSnapshot {
    assert(this.#unfinished === null, "a snapshot is taken between two commands");
    const tables = listTables(this.#tables).map((table) => table.freeze());
    return new StateSnapshot(this.position, tables);
  }

  /** A state with the same position and no keys. It keeps the users, so that the etcd port stays protected. */
  emptied(): StoreState {
    const { roster, users, tokens } = this.#tables;
    return new StoreState(this.limits, this.position, {
      ...createTables(this.limits, this.revision),
      roster,
      users,
      tokens,
    });
  }

  #applyForOwner(bytes: Uint8Array): Result | Steps<Result> {
    const command = bytes.subarray(ownerEnd(bytes));
    try {
      this.#owner = ownerOf(bytes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      // The checksum uses the code of the command that was parsed last.
      this.#parse(command);
      return this.#refuseUndecodable(bytes);
    }
    return this.#applyCommand(command);
  }

  #applyCommand(command: Uint8Array): Result | Steps<Result> {
    this.#hasCaller = command[0] === CALLER_CODE;
    if (this.#hasCaller) return this.#applyForCaller(command);
    return this.#parse(command) ? this.#applyParsed(command) : this.#refuseUndecodable(command);
  }

  /** Rights are checked as of this point in the log, not as of the time the request arrived. */
  #applyForCaller(bytes: Uint8Array): Result | Steps<Result> {
    const command = withoutCaller(bytes);
    if (!this.#parse(command)) return this.#refuseUndecodable(bytes);
    let result;
    try {
      result = applyUserRules(this.#tables, callerOf(bytes), command);
    } catch (error) {
      if (error instanceof DecodeError) return this.#refuseUndecodable(bytes);
      throw error;
    }
    if (result === null) return this.#applyParsed(command);
    this.#digest(bytes, commandStart(bytes));
    return result;
  }

  /** A frozen copy of the keys, leases and users, for an export to another format. */
  freezeKeyspace(): FrozenKeyspace {
    assert(this.#unfinished === null, "the keyspace is frozen between two commands");
    return { store: this.#store.freeze(), leases: this.#tables.leases.copy(), auth: this.#tables.users.list() };
  }

  /** Parses into `#fields`. Returns false if the bytes are not a command. */
  #parse(command: Uint8Array): boolean {
    try {
      this.#fields.parse(command);
    } catch (error) {
      if (error instanceof DecodeError) return false;
      throw error;
    }
    // Refuse commands that are newer than the state version, as members of an older release do.
    return stateVersionOf(command) <= this.#version;
  }

  #refuseUndecodable(command: Uint8Array): Result {
    this.#digest(command, command.length);
    return refused("SYNOD_ERR_BAD_REQUEST");
  }

  /**
   * Computes two digests that together cover the whole command, for the checksum. The body's digest also identifies a
   * repeated request.
   */
  #digest(command: Uint8Array, bodyStart: number): void {
    this.#head.of(command, 0, bodyStart, 0);
    this.#body.of(command, bodyStart, command.length, this.#fields.code);
  }

  /** Returns the result, or the steps that produce it. */
  #applyParsed(command: Uint8Array): Result | Steps<Result> {
    const fields = this.#fields;
    this.#digest(command, fields.bodyStart);
    const violation = fields.violation(command.length);
    if (violation !== null) return refused(violation);
    switch (fields.code) {
      case COMMANDS.put.code:
        if (this.#owner.quotas.length === 0) return this.#earlier(command) ?? this.#record(this.#write(command));
        return this.#earlier(command) ?? this.#recordAfter(this.#putWithinQuota(command));
      case COMMANDS.delete.code:
        return this.#earlier(command) ?? this.#record(this.#write(command));
      case COMMANDS.transaction.code:
        return this.#earlier(command) ?? this.#recordAfter(this.#runTransaction(command));
      case COMMANDS.openSession.code:
        return { type: "sessionOpened", session: this.#tables.sessions.open(this.#logTimeMs, this.#owner.name) };
      case COMMANDS.closeSession.code:
        this.#tables.sessions.close(fields.session, this.#owner);
        return SESSION_CLOSED;
      case COMMANDS.advanceTime.code:
        return this.#advanceTime(fields.timeMs, command.subarray(fields.ballotStart));
      case COMMANDS.grantLease.code:
        return this.#grantLease(command);
      case COMMANDS.renewLease.code:
        return this.#renewLease(fields.lease);
      case COMMANDS.renewLeases.code:
        return { type: "leasesRenewed", results: leasesOf(command).map((id) => this.#renewLease(id)) };
      case COMMANDS.revokeLease.code:
        return this.#earlier(command) ?? this.#recordAfter(this.#revokeLease());
      case COMMANDS.setAlarm.code:
        return this.#tables.alarms.apply(command);
      case COMMANDS.compact.code:
        return this.#earlier(command) ?? this.#record(this.#compact(fields.revision));
      case COMMANDS.swapRoster.code:
        this.#tables.roster.swap(rosterOf(command));
        this.#checksum = mixInteger(this.#checksum, this.roster.version);
        return { type: "rosterOffered" };
      case COMMANDS.changeUsers.code:
        // Only a command with a caller can change users.
        return refused("SYNOD_ERR_BAD_REQUEST");
      case COMMANDS.upgradeStateVersion.code:
        return this.#upgradeVersion(fields.version);
    }
  }

  /**
   * The original result of a retried write, or else the refusal of an alarm. Null if the write must be executed, and
   * its result recorded.
   */
  #earlier(command: Uint8Array): Result | null {
    // A command from the etcd port uses the member's own session.
    const owner = this.#hasCaller ? NOBODY : this.#owner;
    const earlier = this.#retries.answer(command, this.#fields, this.#body, this.#logTimeMs, owner);
    const { alarms } = this.#tables;
    if (earlier !== null || !this.#hasCaller || alarms.size === 0) return earlier;
    if (alarms.has("CORRUPT")) return this.#record(refused("SYNOD_ERR_CORRUPT"));
    return alarms.has("NOSPACE") && growsState(command)
      ? this.#record(atLimit("etcdQuota", refused("SYNOD_ERR_NO_SPACE")))
      : null;
  }

  #record(result: Result): Result {
    this.#retries.record(this.#fields, this.#body, result, this.#logTimeMs);
    return result;
  }

  *#recordAfter(steps: Steps<Result>): Steps<Result> {
    return this.#record(yield* steps);
  }

  #write(command: Uint8Array): Result {
    const { keyStart, keyEnd, prevRevision, code } = this.#fields;
    const key = command.subarray(keyStart, keyEnd);
    if (prevRevision !== UNCONDITIONAL) {
      const modRevision = this.#store.get(key)?.modRevision ?? 0;
      if (prevRevision !== modRevision) return refused("SYNOD_ERR_PRECONDITION", modRevision);
    }
    if (code === COMMANDS.put.code) return this.#put(key, command.subarray(keyEnd));
    const deleted = this.#keys.delete(key) ? 1 : 0;
    return { type: "deleted", revision: this.#store.commit(), deleted };
  }

  *#putWithinQuota(command: Uint8Array): Steps<Result> {
    const { keyStart, keyEnd } = this.#fields;
    const put = { key: command.subarray(keyStart, keyEnd), valueBytes: command.length - keyEnd };
    const exceeds = yield* this.#keys.prefixSizes.exceeds(this.#owner.quotas, [put]);
    return exceeds ? atLimit("ruleBytes", refused("SYNOD_ERR_QUOTA")) : this.#write(command);
  }

  #put(key: Uint8Array, value: Uint8Array): Result {
    const { createRevision, version } = this.#keys.put(key, value, NO_LEASE);
    this.#checksum = mixInteger(mixInteger(this.#checksum, createRevision), version);
    return { type: "written", revision: this.#store.commit() };
  }

  *#runTransaction(command: Uint8Array): Steps<Result> {
    let transaction;
    try {
      transaction = transactionOf(this.#fields, command);
    } catch (error) {
      if (error instanceof DecodeError) return refused("SYNOD_ERR_BAD_REQUEST");
      throw error;
    }
    const cost = costOf(this.#store, transaction, "exact");
    const exceeded = exceededLimit(cost);
    if (exceeded !== null) return atLimit(exceeded, refused("SYNOD_ERR_TOO_EXPENSIVE"));
    this.#workSinceSnapshot += cost.copiedBytes + cost.scannedKeys * LOG_BYTES_PER_SCANNED_KEY;
    if (cost.copiedBytes > 0) yield;
    const outcome = yield* runTransaction(this.#keys, transaction, this.#owner);
    if (typeof outcome === "string")
      return refused(outcome, outcome === "SYNOD_ERR_COMPACTED" ? this.#store.compactRevision : 0);
    const { revision, succeeded, results } = outcome;
    return { type: "transaction", repeated: false, revision, succeeded, results };
  }

  /**
   * Moves log time forward, and ends the leases that have expired.
   *
   * After a membership change, a deposed leader's entry can follow its successor's entries in the log. Its timestamp
   * comes from a different clock, which may be ahead, so it must not end the leases that the successor has granted or
   * renewed (rule 25, leases).
   */
  #advanceTime(timeMs: number, ballot: Uint8Array): Result | Steps<Result> {
    const order = compareKeys(ballot, this.#timeBallot);
    if (order < 0) return TIME_ADVANCED;
    if (order > 0) this.#timeBallot = ballot.slice();
    this.#logTimeMs = Math.max(this.#logTimeMs, timeMs);
    const ended = this.#tables.leases.ended(this.#logTimeMs);
    if (ended.length === 0) return TIME_ADVANCED;
    return this.#endLeases(ended.map(({ id }) => id));
  }

  *#endLeases(ids: readonly bigint[]): Steps<Result> {
    for (const id of ids) {
      yield* this.#keys.end(id);
      yield;
    }
    return TIME_ADVANCED;
  }

  #grantLease(command: Uint8Array): Result {
    const result = this.#earlier(command) ?? this.#record(this.#grantNewLease());
    return result.type === "leaseGranted" ? this.#leaseNow(result.id) : result;
  }

  #grantNewLease(): Result {
    const { lease: id, ttlMs, nonce } = this.#fields;
    const { leases } = this.#tables;
    if (leases.size >= this.limits.maxLeases) return atLimit("leases", refused("SYNOD_ERR_TOO_MANY_LEASES"));
    if (leases.has(id)) return refused("SYNOD_ERR_LEASE_EXISTS");
    const { name, maxLeases } = this.#owner;
    if (maxLeases !== null && leases.heldBy(name) >= maxLeases)
      return atLimit("ruleLeases", refused("SYNOD_ERR_QUOTA"));
    const lease = leases.grant(id, ttlMs, nonce, this.#logTimeMs, name);
    return { type: "leaseGranted", ...leaseStatus(lease, this.#logTimeMs) };
  }

  /**
   * A repeated grant is answered with the lease's current status, never with its first result. It must not bring back a
   * lease that has ended either: its holder would mistake it for the old one, whose keys are gone (rule 25, leases).
   */
  #leaseNow(id: LeaseId): Result {
    const lease = this.#tables.leases.usableBy(this.#owner, id);
    if (typeof lease === "string" || lease.nonce !== this.#fields.nonce) return refused("SYNOD_ERR_NO_SUCH_LEASE");
    if (lease.inherited) return refused("SYNOD_ERR_LEASE_INHERITED");
    return { type: "leaseGranted", ...leaseStatus(lease, this.#logTimeMs) };
  }

  #renewLease(id: LeaseId): Result {
    const lease = this.#tables.leases.usableBy(this.#owner, id);
    if (typeof lease === "string") return refused(lease);
    if (lease.inherited && !this.#hasCaller) return refused("SYNOD_ERR_LEASE_INHERITED");
    this.#tables.leases.renew(lease, this.#logTimeMs);
    return { type: "leaseRenewed", id: lease.id, ttlMs: lease.ttlMs };
  }

  *#revokeLease(): Steps<Result> {
    const lease = this.#tables.leases.usableBy(this.#owner, this.#fields.lease);
    if (typeof lease === "string") return refused(lease);
    const deleted = yield* this.#keys.end(lease.id);
    return { type: "leaseRevoked", revision: this.#store.revision, deleted };
  }

  #compact(revision: number): Result {
    const error: ErrorCode | null =
      revision <= this.#store.compactRevision ? "SYNOD_ERR_COMPACTED" : revisionError(this.#store, revision);
    if (error !== null) return refused(error, this.#store.compactRevision);
    this.#store.compact(revision);
    return { type: "compacted", revision };
  }

  #upgradeVersion(version: number): Result {
    assert(version <= STATE_VERSIONS.newest, "the state version is raised once all members understand it");
    this.#version = Math.max(this.#version, version);
    return { type: "stateVersionUpgraded", version: this.#version };
  }

  /**
   * Makes this the first state of a new cluster, after the old one lost its quorum. The old one may have acknowledged
   * writes and sessions that are missing here, so revisions and session ids continue above any that it could have
   * issued. Using the clock also puts them above the numbers of any earlier recovery, whichever member it started from.
   * Older watches cannot resume. Sessions and logins end. Leases stay, because their holders may still be at work.
   */
  beginNewCluster(nowMs: number): void {
    this.#tables.leases.inherit(this.#logTimeMs);
    this.#tables.alarms.clear();
    this.#timeBallot = new Uint8Array();
    this.#tables.roster.clear();
    this.#tables.tokens.clear();
    this.#store.restartAt(continueAfter(this.#store.revision, nowMs));
    this.#tables.sessions.restart((next) => continueAfter(next, nowMs));
  }

  /**
   * Adds the command's digests (`#head` and `#body`) and its result to the checksum. Also adds the sizes of the
   * expiring tables, because results do not show what expired.
   */
  #extendChecksum(result: Result): void {
    let sum = mixInteger(this.#checksum, this.#slot);
    sum = mix(mix(mix(mix(sum, this.#head.low), this.#head.high), this.#body.low), this.#body.high);
    sum = mixInteger(mixInteger(sum, this.#store.revision), this.#logTimeMs);
    for (const table of this.#expiring) sum = mix(sum, table.size);
    const { leases, users, tokens } = this.#tables;
    sum = mixInteger(mix(sum, leases.size), users.revision);
    sum = mix(mix(mix(sum, users.enabled ? 1 : 0), users.bytes), tokens.size);
    this.#checksum = mixResult(sum, result);
  }
}
