import { SynodError } from "../../../base/errors/synod-error.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { Result } from "../../state-machine.ts";
import type { PacedWrite } from "./write-pacer.ts";

export type WriteDone<R = Result> = (outcome: R | SynodError) => void;

/** The sender of a write that must be proposed here or refused, but never forwarded. */
export interface WriteSource {
  /** Whether the link to the sender is backed up with earlier answers. The sender's expensive writes then wait. */
  isCongested(): boolean;
}

export interface Write extends PacedWrite {
  /** The write's number in order of arrival, by which the queue is sorted. 0 puts a write ahead of all others. */
  readonly order: number;
  readonly done: WriteDone;
  readonly acceptedAtMs: number;
  /** Null for a write from one of this member's clients. */
  readonly source: WriteSource | null;
  /** An earlier attempt may have been executed. No later response may then say that the write was not executed. */
  maybeExecuted: boolean;
  answered: boolean;
}

/** Takes the place of a write in a forwarded batch once the leader has answered it. */
export const ANSWERED: Write = {
  order: 0,
  command: new Uint8Array(0),
  done: () => {},
  acceptedAtMs: Infinity,
  source: null,
  weight: 0,
  flow: "",
  maybeExecuted: false,
  answered: true,
};

export interface Batch {
  readonly writes: Write[];
  /** How many of its writes the leader has answered, if it was forwarded. */
  answered: number;
  readonly startedAtMs: number;
  /** The leader that this batch was forwarded to; null if it was proposed here. */
  readonly leader: MemberId | null;
  /** How many time commands (`timestamp` and `advanceTime`) precede the writes in the proposed entry. */
  readonly prefix: number;
  /** When the oldest of its unanswered writes was accepted. */
  oldestAtMs: number;
}
