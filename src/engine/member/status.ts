import type { Health } from "../cluster/types.ts";
import { type ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../base/codec/byte-writer.ts";

/** Why a member does not work: its disk or its applying makes no progress. */
const NOT_WORKING = {
  stopping: "it is shutting down",
  fenced: "it has fenced itself",
  diskStalled: "its disk does not respond",
  forked: "its history differs from another member's, and its side has no quorum",
} as const;

/** Why a member that works cannot serve a linearizable read now. */
const NOT_READY = {
  notBootstrapped: "it is not bootstrapped",
  loading: "it is loading its state",
  removed: "it was removed from the cluster",
  learner: "a learner does not vote",
  noLeader: "no leader is known",
  noContact: "no contact with the leader",
  noQuorum: "no contact with a quorum",
  unheard: "its messages do not reach the leader",
  cannotCommit: "the leader cannot commit, because too few voters work",
  behind: "it has not caught up with the leader",
  newLeader: "the new leader is not ready to serve yet",
  diverged: "its state differs from another member's, and no majority confirms it",
} as const;

const REASONS = { ...NOT_WORKING, ...NOT_READY };

export type Problem = keyof typeof REASONS;

/** Every problem, and null for none. The index in this list is the number on the wire. */
export const PROBLEMS: readonly (Problem | null)[] = [null, ...(Object.keys(REASONS) as Problem[])];

/** The health report that a member sends to its peers. */
export interface HealthReport {
  /** The gravest problem; null if the member is ready. */
  readonly problem: Problem | null;
  /** Whether it has yet to catch up. A graver problem can hide this one, and every learner has one. */
  readonly behind: boolean;
  /** Whether the receiver's reports reach the sender. */
  readonly hears: boolean;
}

export function works(problem: Problem | null): boolean {
  return problem === null || !(problem in NOT_WORKING);
}

/** The health of a member whose gravest problem is `problem`. */
export function healthOf(problem: Problem | null): Health {
  return { works: works(problem), ready: problem === null, reason: problem === null ? "ok" : REASONS[problem] };
}

export function writeProblem(writer: ByteWriter, problem: Problem | null): ByteWriter {
  return writer.u8(PROBLEMS.indexOf(problem));
}

/** Throws `DecodeError`. */
export function readProblem(reader: ByteReader): Problem | null {
  const number = reader.u8();
  const problem = PROBLEMS[number];
  if (problem === undefined) throw new DecodeError(`unknown health problem ${number}`);
  return problem;
}
