import type { SynodError } from "../base/errors/synod-error.ts";
import type { KeyRange } from "./key-range.ts";
import type { Change } from "./records.ts";

/**
 * A place in the history of the store, between two changes. Everything before it belongs to revisions below `revision`,
 * or is one of the first `skip` changes of that revision. A revision has the same changes in the same order on every
 * member, so a watch can resume from a position on any member.
 */
export interface HistoryPosition {
  readonly revision: number;
  readonly skip: number;
}

export function isBefore(left: HistoryPosition, right: HistoryPosition): boolean {
  return left.revision < right.revision || (left.revision === right.revision && left.skip < right.skip);
}

export interface WatchQuery extends KeyRange {
  /** Where the watch begins. If the store has not reached that position yet, the watch waits. */
  readonly from: HistoryPosition;
  /** Report only this type of change. `leased` means that the key has a lease before or after it. */
  readonly only?: "puts" | "deletes" | "leased";
}

/**
 * The next changes of a watch, oldest first. Everything before `next` has then been sent. Without changes, it only
 * reports progress.
 *
 * The changes of one revision are in one batch, unless they are very many or very large. So a revision is complete once
 * `next.revision` is above it.
 */
export interface ChangeBatch {
  readonly next: HistoryPosition;
  readonly changes: readonly Change[];
}

/** The changes of one revision in a batch. Unless `isComplete`, more of them can follow in the next batch. */
export interface RevisionChanges {
  readonly revision: number;
  readonly changes: readonly Change[];
  readonly isComplete: boolean;
}

/** Groups the changes of a batch by revision. */
export function revisionsOf({ next, changes }: ChangeBatch): readonly RevisionChanges[] {
  const revisions: RevisionChanges[] = [];
  for (let from = 0; from < changes.length;) {
    const { revision } = changes[from] as Change;
    let to = from + 1;
    while (changes[to]?.revision === revision) to += 1;
    revisions.push({ revision, changes: changes.slice(from, to), isComplete: revision < next.revision });
    from = to;
  }
  return revisions;
}

/** Receives the events of one watch. Its methods must not throw. */
export interface WatchReader {
  /** Returns false without accepting the batch while the send buffer is full. Call `Watch.resume` later. */
  take(batch: ChangeBatch): boolean;
  /** The member ended the watch. No further events follow. */
  ended(error: SynodError): void;
}

export interface Watch {
  /** Every change from this position on is passed to the reader. */
  readonly from: HistoryPosition;
  /** The reader has taken all changes before this position. Do not call it from within the reader. */
  position(): HistoryPosition;
  /** Resumes the watch once the reader can take more. */
  resume(): void;
  close(): void;
}

/**
 * A contender that waits for a lock. Its request travels as a watch of the lock's range, so it has the permissions,
 * limits and failover of one. The reader gets a single batch, which `answerOf` interprets.
 */
export interface Waiter {
  readonly key: Uint8Array;
  /** The create revision of the key. */
  readonly token: number;
  /** Which keys of the range contend. For etcd's clients all do. */
  readonly contenders: "lockKeys" | "allKeys";
}

/** Without `from`, a watch begins with the next change that the member applies. */
export interface WatchRequest extends Omit<WatchQuery, "from"> {
  readonly from: HistoryPosition | null;
  readonly waiter?: Waiter;
  /** Asks to leave out large values that a read at a past revision can return. */
  readonly omitsValues?: true;
}

/** The values of a change are sent anyway up to this size, because reading them later would cost about as much. */
const SMALL_VALUES_BYTES = 256;

/** Empties large values. Changes up to `compactRevision` keep theirs, as no read returns what they replaced. */
export function withoutValues({ next, changes }: ChangeBatch, compactRevision: number): ChangeBatch {
  const value = new Uint8Array();
  const emptied = (change: Change): Change => {
    const { record, previous } = change;
    const omittedBytes = (record?.value.length ?? 0) + (previous?.value.length ?? 0);
    if (omittedBytes <= SMALL_VALUES_BYTES || change.revision <= compactRevision) return change;
    return {
      ...change,
      record: record && { ...record, value },
      previous: previous && { ...previous, value },
      omittedBytes,
    };
  };
  return { next, changes: changes.map(emptied) };
}
