import { type ByteReader, DecodeError } from "../../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { type Problem, PROBLEMS } from "../status.ts";

/** The health report that a member sends to its peers. */
export interface HealthReport {
  /** The gravest problem; null if the member is ready. */
  readonly problem: Problem | null;
  /**
   * Whether the member has yet to catch up. Sent separately, because `problem` may name something graver, and always
   * does for a learner.
   */
  readonly behind: boolean;
  /** Whether the receiver's reports reach the sender. */
  readonly hears: boolean;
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
