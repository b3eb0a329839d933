import type { ByteReader } from "../../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { utf8 } from "../../../base/codec/utf8.ts";
import type { Result, ResultRules } from "../../state-machine.ts";
import { partsOf, readRecordedResult, type RecordedResult, writeRecordedResult } from "./recorded-result.ts";
import { readOwnerName } from "../sender.ts";

/** The minimum size of a recorded result with its sequence number. */
const MIN_RESULT_BYTES = 17;

/** A client's session. If a snapshot shares it, `SessionTable` makes changes only to a copy. */
export class Session<R extends Result> {
  readonly #rules: ResultRules<R>;
  readonly id: number;
  /** The name of the sender that opened it. */
  owner = "";
  /**
   * The copy-on-write generation in which this object was made. Each snapshot (`SessionTable.freeze`) begins a new one,
   * and older sessions must be copied before a change.
   */
  readonly epoch: number;
  /** The client no longer needs the results up to this sequence number, so they are not kept. */
  acknowledged = 0;
  /** Position in the LRU order: the value of the table's use counter when this session was last used. */
  lastUse = 0;
  /** Log time of the last use. */
  lastUseMs = 0;
  /** The results, keyed by sequence number. All keys are above `acknowledged`. */
  readonly #results: Map<number, RecordedResult<R>>;
  /** The total size of this session's results, in units of `RESULT_PART_BYTES`. */
  #parts = 0;
  /** Neighbors in the LRU list. */
  older: Session<R> | null = null;
  newer: Session<R> | null = null;

  constructor(rules: ResultRules<R>, id: number, epoch: number, results = new Map<number, RecordedResult<R>>()) {
    this.#rules = rules;
    this.id = id;
    this.epoch = epoch;
    this.#results = results;
  }

  get parts(): number {
    return this.#parts;
  }

  result(sequence: number): RecordedResult<R> | undefined {
    return this.#results.get(sequence);
  }

  record(sequence: number, recorded: RecordedResult<R>): void {
    this.#results.set(sequence, recorded);
    this.#parts += partsOf(this.#rules, recorded);
  }

  /** Drops the results up to a sequence number. */
  acknowledge(sequence: number): void {
    // A client can acknowledge a huge number, so iterate over the results if they are fewer than the numbers to drop.
    if (sequence - this.acknowledged > this.#results.size) {
      for (const each of this.#results.keys()) if (each <= sequence) this.#drop(each);
    } else {
      for (let each = this.acknowledged + 1; each <= sequence; each++) this.#drop(each);
    }
    this.acknowledged = sequence;
  }

  #drop(sequence: number): void {
    const recorded = this.#results.get(sequence);
    if (recorded !== undefined) this.#parts -= partsOf(this.#rules, recorded);
    this.#results.delete(sequence);
  }

  /** A copy that belongs to a later epoch. It is not in the LRU list yet. */
  copy(epoch: number): Session<R> {
    const copy = new Session(this.#rules, this.id, epoch, new Map(this.#results));
    copy.owner = this.owner;
    copy.#parts = this.#parts;
    copy.acknowledged = this.acknowledged;
    copy.lastUse = this.lastUse;
    copy.lastUseMs = this.lastUseMs;
    return copy;
  }

  write(writer: ByteWriter): ByteWriter {
    writer.u53(this.id).u53(this.acknowledged).u53(this.lastUse).u53(this.lastUseMs).u32(this.#results.size);
    // The results need no sorting: every member inserted them in log order, so all write the same bytes.
    for (const [sequence, recorded] of this.#results) writeRecordedResult(this.#rules, writer.u53(sequence), recorded);
    return writer.raw(utf8(this.owner));
  }

  static read<R extends Result>(rules: ResultRules<R>, reader: ByteReader): Session<R> {
    const session = new Session(rules, reader.u53(), 0);
    session.acknowledged = reader.u53();
    session.lastUse = reader.u53();
    session.lastUseMs = reader.u53();
    const count = reader.count(MIN_RESULT_BYTES);
    for (let index = 0; index < count; index++) session.record(reader.u53(), readRecordedResult(rules, reader));
    session.owner = readOwnerName(reader);
    return session;
  }
}

/** Sessions in the order of their last use, as a linked list. */
export class UseOrder<R extends Result> {
  #oldest: Session<R> | null = null;
  #newest: Session<R> | null = null;

  get oldest(): Session<R> | null {
    return this.#oldest;
  }

  append(session: Session<R>): void {
    session.older = this.#newest;
    session.newer = null;
    if (this.#newest === null) this.#oldest = session;
    else this.#newest.newer = session;
    this.#newest = session;
  }

  remove(session: Session<R>): void {
    if (session.older === null) this.#oldest = session.newer;
    else session.older.newer = session.newer;
    if (session.newer === null) this.#newest = session.older;
    else session.newer.older = session.older;
    session.older = null;
    session.newer = null;
  }
}
