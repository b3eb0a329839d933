import { type ByteReader, DecodeError } from "../../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import {
  readConfiguration,
  readMemberId,
  readSlot,
  writeConfiguration,
  writeMemberId,
} from "../../../paxos/encoding.ts";
import type { MemberId, Slot } from "../../../paxos/ids.ts";
import type { MemberProgress } from "../../../paxos/followers.ts";
import type { ConfigurationChange } from "../../../paxos/configuration-change.ts";
import type { Problem } from "../status.ts";
import { readProblem, writeProblem } from "./health-report.ts";
import { readError, writeError } from "./error-codec.ts";
import type { Configuration } from "../../../paxos/configuration.ts";
import type { ChangeRequest } from "../../../paxos/interface.ts";

/** Requests that only the leader can answer. */
export type MemberRequest =
  /** Changes the configuration. Answered when the change is done (rule 16a, change done). */
  | ({ readonly type: "change" } & Omit<ChangeRequest, "changeId">)
  /** Hands leadership to `target`. Answered when the transfer has begun. */
  | { readonly type: "transfer"; readonly target: MemberId }
  /** Lists the members and how far behind each one is. */
  | { readonly type: "members" };

export interface MembersView {
  readonly configuration: Configuration;
  readonly configurationSlot: Slot;
  /** Whether the last configuration change is done; null if the response does not come from the leader. */
  readonly done: boolean | null;
  readonly chosenThrough: Slot;
  readonly progress: readonly MemberProgress[];
  /** The gravest problem of each member that the leader is in contact with; null for one that is ready. */
  readonly problems: ReadonlyMap<MemberId, Problem | null>;
}

export type MemberAnswer = MembersView | SynodError;

const MEMBERS = 0;
const TRANSFER = 1;
const ADD_LEARNER = 2;
const PROMOTE = 3;
const REMOVE = 4;
/** The sentinel for a missing number. */
const NONE = 2 ** 53 - 1;
const MIN_PROGRESS_BYTES = 16 + 8 + 8 + 1;
const PROBLEM_BYTES = 16 + 1;

export function writeMemberRequest(writer: ByteWriter, request: MemberRequest): ByteWriter {
  if (request.type === "members") return writer.u8(MEMBERS);
  if (request.type === "transfer") return writeMemberId(writer.u8(TRANSFER), request.target);
  const { change, plannedFrom, force } = request;
  return writeChange(writer, change)
    .u53(plannedFrom ?? NONE)
    .u8(force ? 1 : 0);
}

function writeChange(writer: ByteWriter, change: ConfigurationChange): ByteWriter {
  switch (change.type) {
    case "addLearner": {
      const { id: memberId, name, address } = change.member;
      return writeMemberId(writer.u8(ADD_LEARNER), memberId).text(name).text(address);
    }
    case "promote":
      writeMemberId(writer.u8(PROMOTE), change.memberId).u8(change.replaces === null ? 0 : 1);
      return change.replaces === null ? writer : writeMemberId(writer, change.replaces);
    case "remove":
      return writeMemberId(writer.u8(REMOVE), change.memberId);
  }
}

/** Throws `DecodeError`. */
export function readMemberRequest(reader: ByteReader): MemberRequest {
  const kind = reader.u8();
  if (kind === MEMBERS) return { type: "members" };
  if (kind === TRANSFER) return { type: "transfer", target: readMemberId(reader) };
  const change = readChange(reader, kind);
  const plannedFrom = readSlot(reader);
  return { type: "change", change, plannedFrom: plannedFrom === NONE ? null : plannedFrom, force: reader.boolean() };
}

function readChange(reader: ByteReader, kind: number): ConfigurationChange {
  switch (kind) {
    case ADD_LEARNER:
      return { type: "addLearner", member: { id: readMemberId(reader), name: reader.text(), address: reader.text() } };
    case PROMOTE:
      return {
        type: "promote",
        memberId: readMemberId(reader),
        replaces: reader.boolean() ? readMemberId(reader) : null,
      };
    case REMOVE:
      return { type: "remove", memberId: readMemberId(reader) };
    default:
      throw new DecodeError(`unknown member request ${kind}`);
  }
}

export function writeMemberAnswer(writer: ByteWriter, answer: MemberAnswer): ByteWriter {
  if (answer instanceof SynodError) return writeError(writer.u8(1), answer);
  const { configuration, configurationSlot, done, chosenThrough, progress, problems } = answer;
  writeConfiguration(writer.u8(0), configuration)
    .u53(configurationSlot)
    .u8(done === null ? 2 : done ? 1 : 0)
    .u53(chosenThrough);
  writer.u32(progress.length);
  for (const member of progress) writeProgress(writer, member);
  writer.u32(problems.size);
  for (const [memberId, problem] of problems) writeProblem(writeMemberId(writer, memberId), problem);
  return writer;
}

function writeProgress(writer: ByteWriter, { memberId, chosenThrough, heardAgoMs, caughtUp }: MemberProgress): void {
  writeMemberId(writer, memberId)
    .u53(chosenThrough)
    .u53(heardAgoMs === null ? NONE : Math.round(heardAgoMs))
    .u8(caughtUp ? 1 : 0);
}

/** Throws `DecodeError`. */
export function readMemberAnswer(reader: ByteReader): MemberAnswer {
  return reader.boolean() ? readError(reader) : readView(reader);
}

function readView(reader: ByteReader): MembersView {
  const head = { configuration: readConfiguration(reader), configurationSlot: readSlot(reader) };
  const done = reader.u8();
  if (done > 2) throw new DecodeError(`invalid state of a change: ${done}`);
  const chosenThrough = readSlot(reader);
  const progress = reader.list(MIN_PROGRESS_BYTES, () => readProgress(reader));
  const problems = new Map<MemberId, Problem | null>();
  for (let left = reader.count(PROBLEM_BYTES); left > 0; left--)
    problems.set(readMemberId(reader), readProblem(reader));
  return { ...head, done: done === 2 ? null : done === 1, chosenThrough, progress, problems };
}

function readProgress(reader: ByteReader): MemberProgress {
  const memberId = readMemberId(reader);
  const chosenThrough = readSlot(reader);
  const heardAgoMs = reader.u53();
  return { memberId, chosenThrough, heardAgoMs: heardAgoMs === NONE ? null : heardAgoMs, caughtUp: reader.boolean() };
}
