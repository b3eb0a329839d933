import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { STANDINGS } from "../../../../src/engine/member/peers/state-report.ts";
import { ZERO_BALLOT } from "../../../../src/paxos/ballot.ts";
import { DecodeError } from "../../../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../../../src/base/codec/byte-writer.ts";
import { PROBLEMS } from "../../../../src/engine/member/status.ts";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { ERRORS, type ErrorCode } from "../../../../src/base/errors/table.ts";
import {
  decodePeerMessage,
  encodePeerMessage,
  priorityOf,
  type PeerMessage,
} from "../../../../src/engine/member/peers/peer-messages.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import type { ConfigurationChange } from "../../../../src/paxos/configuration-change.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import type { Result } from "../../../../src/store/results.ts";
import { STORE } from "../../../../src/store/store-state.ts";
import {
  anyBallot,
  anyConfiguration,
  anyMemberId,
  anyMessage,
  anyNumber,
  anySlot,
} from "../../../paxos/arbitraries.ts";
import type { MemberRequest, MemberAnswer } from "../../../../src/engine/member/peers/member-request-codec.ts";
import { EMPTY_LOG_REPORT } from "../forks/report.ts";

const KINDS = 19;
const anyBytes = fc.uint8Array({ maxLength: 40 });
const anyChecksum = fc.nat({ max: 0xffffffff });
const anyCode = fc.constantFrom(...(Object.keys(ERRORS) as ErrorCode[]));
const anyEpochs = fc.array(fc.record({ slot: anySlot, origin: anyBallot, checksum: anyChecksum }), { maxLength: 3 });
const anyHandle = fc.record({
  slot: anySlot,
  configuration: anyConfiguration,
  configurationSlot: anySlot,
  leaderBallot: anyBallot,
  leaderChanges: anyNumber,
  epochs: anyEpochs,
  promised: anyBallot,
  cluster: fc.string(),
  checksum: anyChecksum,
});
const anyOutcome: fc.Arbitrary<Result | SynodError> = fc.oneof(
  fc.record({ type: fc.constant("written" as const), revision: anyNumber }),
  fc.record({ type: fc.constant("refused" as const), code: anyCode, revision: anyNumber }),
  fc.constant({ type: "sessionClosed" as const }),
  fc.tuple(anyCode, fc.string()).map(([code, message]) => new SynodError(code, message)),
);

const anyMember = fc.record({ id: anyMemberId, name: fc.string(), address: fc.string() });
const anyChange: fc.Arbitrary<ConfigurationChange> = fc.oneof(
  fc.record({ type: fc.constant("addLearner" as const), member: anyMember }),
  fc.record({ type: fc.constant("promote" as const), memberId: anyMemberId, replaces: fc.option(anyMemberId) }),
  fc.record({ type: fc.constant("remove" as const), memberId: anyMemberId }),
);
const anyPlan = fc.option(fc.nat({ max: Number.MAX_SAFE_INTEGER - 1 }).map(slot));
const anyMemberRequest: fc.Arbitrary<MemberRequest> = fc.oneof(
  fc.constant({ type: "members" as const }),
  fc.record({ type: fc.constant("transfer" as const), target: anyMemberId }),
  fc.record({ type: fc.constant("change" as const), change: anyChange, plannedFrom: anyPlan, force: fc.boolean() }),
);
const anyProgress = fc.record({
  memberId: anyMemberId,
  chosenThrough: anySlot,
  heardAgoMs: fc.option(fc.nat()),
  caughtUp: fc.boolean(),
});
const anyMemberAnswer: fc.Arbitrary<MemberAnswer> = fc.oneof(
  fc.tuple(anyCode, fc.string()).map(([code, message]) => new SynodError(code, message)),
  fc.record({
    configuration: anyConfiguration,
    configurationSlot: anySlot,
    done: fc.option(fc.boolean()),
    chosenThrough: anySlot,
    progress: fc.array(anyProgress, { maxLength: 4 }),
    problems: fc
      .array(fc.tuple(anyMemberId, fc.constantFrom(...PROBLEMS)), { maxLength: 4 })
      .map((all) => new Map(all)),
  }),
);

const type = <T extends PeerMessage["type"]>(name: T) => fc.constant(name);
const anyPeerMessage: fc.Arbitrary<PeerMessage> = fc.oneof(
  fc.record({ type: type("paxos"), message: anyMessage }),
  fc.record({ type: type("forward"), id: anyNumber, commands: fc.array(anyBytes, { maxLength: 5 }) }),
  fc.record({
    type: type("forwarded"),
    id: anyNumber,
    answers: fc.array(fc.record({ index: fc.nat(), outcome: anyOutcome }), { maxLength: 5 }),
  }),
  fc.record({ type: type("snapshotRequest"), minSlot: anySlot, slot: anySlot, offset: anyNumber, length: fc.nat() }),
  fc.record({ type: type("snapshotChunk"), handle: anyHandle, size: anyNumber, offset: anyNumber, bytes: anyBytes }),
  fc.record({ type: type("snapshotUnavailable"), minSlot: anySlot }),
  fc.record({
    type: type("logReport"),
    name: fc.string(),
    through: anySlot,
    epochs: anyEpochs,
    applied: fc.record({ slot: anySlot, checksum: anyChecksum }),
    votes: fc.array(fc.record({ slot: anySlot, origin: anyBallot }), { maxLength: 2 }),
    boots: fc.array(
      fc.record({
        member: anyBallot.map(({ memberId }) => memberId),
        nonce: anyNumber,
        from: anyNumber,
        through: anyNumber,
      }),
      { maxLength: 2 },
    ),
    heard: fc.boolean(),
    differsAt: anySlot.map((at) => at || null),
    alarmed: fc.boolean(),
  }),
  fc.record({ type: type("memberRequest"), id: anyNumber, request: anyMemberRequest }),
  fc.record({ type: type("memberAnswer"), id: anyNumber, answer: anyMemberAnswer }),
  fc.record({ type: type("health"), problem: fc.constantFrom(...PROBLEMS), behind: fc.boolean(), hears: fc.boolean() }),
  fc.record({
    type: type("state"),
    slot: anySlot,
    checksum: fc.nat(),
    confirmed: fc.record({ slot: anySlot, checksum: fc.nat() }),
    standing: fc.constantFrom(...STANDINGS),
    asks: fc.boolean(),
  }),
  fc.record({ type: type("disk"), full: fc.boolean() }),
  fc.record({ type: type("allowVersion"), version: fc.nat() }),
  fc.record({ type: type("versionAllowed"), version: fc.nat() }),
  fc.record({ type: fc.constantFrom("time" as const, "timeConfirmed" as const), timeMs: fc.nat(), ballot: anyBallot }),
  fc.record({ type: type("ping"), id: fc.nat() }),
  fc.record({ type: type("pong"), id: fc.nat(), syncMicroseconds: fc.nat() }),
);

/** Replaces errors by the fields that are sent, for comparison. */
function comparable(message: PeerMessage): unknown {
  if (message.type !== "forwarded") return message;
  return {
    ...message,
    answers: message.answers.map(({ index, outcome }) => ({
      index,
      outcome: outcome instanceof SynodError ? outcome.toBody() : outcome,
    })),
  };
}

function decodesOrRefuses(bytes: Uint8Array): void {
  try {
    decodePeerMessage(bytes, STORE.results);
  } catch (error) {
    expect(error).toBeInstanceOf(DecodeError);
  }
}

describe("messages between members", () => {
  it("survive encoding and decoding", async () => {
    await fc.assert(
      fc.property(anyPeerMessage, (message) => {
        expect(comparable(decodePeerMessage(encodePeerMessage(message, STORE.results), STORE.results))).toEqual(
          comparable(message),
        );
      }),
      { numRuns: 1_000 },
    );
  });

  it("preserve coded errors", () => {
    const error = new SynodError("SYNOD_ERR_BUSY", "too much");
    const decoded = decodePeerMessage(
      encodePeerMessage({ type: "forwarded", id: 1, answers: [{ index: 0, outcome: error }] }, STORE.results),
      STORE.results,
    );
    expect(decoded).toMatchObject({ answers: [{ outcome: expect.any(SynodError) }] });
  });

  it("are rejected if they are truncated or followed by more bytes", async () => {
    await fc.assert(
      fc.property(anyPeerMessage, fc.nat(), (message, at) => {
        const bytes = encodePeerMessage(message, STORE.results);
        expect(() => decodePeerMessage(bytes.subarray(0, at % bytes.length), STORE.results)).toThrow(DecodeError);
        expect(() => decodePeerMessage(Uint8Array.of(...bytes, 0), STORE.results)).toThrow(DecodeError);
      }),
    );
  });

  it("of random bytes are decoded or rejected with a DecodeError", async () => {
    await fc.assert(
      fc.property(fc.nat({ max: KINDS }), fc.uint8Array({ maxLength: 200 }), (kind, rest) => {
        decodesOrRefuses(Uint8Array.of(kind, ...rest));
      }),
      { numRuns: 2_000 },
    );
  });

  it("with a flipped byte are decoded or rejected with a DecodeError", async () => {
    await fc.assert(
      fc.property(anyPeerMessage, fc.nat(), fc.integer({ min: 1, max: 255 }), (message, at, flip) => {
        const bytes = encodePeerMessage(message, STORE.results).slice();
        bytes[at % bytes.length] = (bytes[at % bytes.length] as number) ^ flip;
        decodesOrRefuses(bytes);
      }),
      { numRuns: 1_000 },
    );
  });

  it("of an unknown type or with an unknown error code are rejected", () => {
    expect(() => decodePeerMessage(Uint8Array.of(KINDS), STORE.results)).toThrow("unknown peer message");
    expect(() => decodePeerMessage(new Uint8Array(), STORE.results)).toThrow(DecodeError);
    for (const code of ["SYNOD_ERR_FUTURE", "toString"]) {
      const forwarded = new ByteWriter().u8(2).u53(1).u32(1).u32(0).u8(1).text(code).text("").finish();
      expect(() => decodePeerMessage(forwarded, STORE.results)).toThrow("unknown error code");
    }
  });

  it.each([
    ["forward", 1],
    ["forwarded", 2],
  ])("with a count larger than their size are rejected before anything is allocated (%s)", (_, kind) => {
    const lying = new ByteWriter().u8(kind).u53(1).u32(0xffffffff).finish();
    expect(() => decodePeerMessage(lying, STORE.results)).toThrow(/count/);
  });
});

describe("the priority of a message", () => {
  const [ballot, at] = [{ round: 1, memberId: memberIdOf(1) }, slot(1)];
  const handle = {
    slot: at,
    configuration: { voters: [], learners: [], removed: [] },
    configurationSlot: at,
    leaderBallot: ballot,
    leaderChanges: 1,
    epochs: [],
    promised: ballot,
    cluster: "",
    checksum: 0,
  };
  const urgent: PeerMessage[] = [
    { type: "paxos", message: { type: "heartbeat", ballot, nonce: 1, chosenThrough: at } },
    { type: "paxos", message: { type: "preVote", nonce: 1 } },
    { type: "paxos", message: { type: "prepare", ballot, fromSlot: at } },
    { type: "paxos", message: { type: "accepted", ballot, from: at, through: at } },
    { type: "snapshotRequest", minSlot: at, slot: at, offset: 0, length: 0 },
    { type: "snapshotUnavailable", minSlot: at },
    EMPTY_LOG_REPORT,
    { type: "disk", full: false },
  ];
  const bulk: PeerMessage[] = [
    { type: "paxos", message: { type: "accept", ballot, firstSlot: at, values: [], chosenThrough: at } },
    {
      type: "paxos",
      message: { type: "chosenEntries", promised: ZERO_BALLOT, fromSlot: at, values: [], chosenThrough: at },
    },
    { type: "forward", id: 1, commands: [] },
    { type: "forwarded", id: 1, answers: [] },
    { type: "snapshotChunk", handle, size: 0, offset: 0, bytes: new Uint8Array() },
  ];

  it("is urgent for votes, heartbeats and small messages, and bulk for those with values (rule 26, bounded work)", () => {
    expect(urgent.map(priorityOf)).toEqual(urgent.map(() => "urgent"));
    expect(bulk.map(priorityOf)).toEqual(bulk.map(() => "bulk"));
  });
});
