import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { decodePeerMessage } from "../../src/member/peers/peer-messages.ts";
import { ballotsEqual } from "../../src/paxos/ballot.ts";
import type { MemberId } from "../../src/paxos/ids.ts";
import type { Message } from "../../src/paxos/messages.ts";
import { DEFAULT_LIMITS } from "../../src/server/transport/limits.ts";
import { MessageAssembler } from "../../src/server/transport/message-assembler.ts";
import { fileWith, type TestCluster, withCluster } from "./cluster.ts";
import { type DurableRecord, durableRecords, promises } from "./durable-records.ts";
import { put } from "./http.ts";
import { answeredRevisions, type Sent, sentStreams, webSocketMessages } from "./sent-stream.ts";
import { isComplete, parseTrace, STRACE_WRAPPER, type SystemCall, whyNoStrace } from "./strace.ts";

/** The system calls of one member. */
interface Traced {
  readonly name: string;
  readonly memberId: MemberId;
  readonly calls: readonly SystemCall[];
}

interface Findings {
  readonly violations: string[];
  /** The number of acknowledgements checked, by kind. */
  readonly checked: Map<string, number>;
}

const HELLOS = 1;

/** The Paxos messages that a member sent to its peers. */
function sentMessages(calls: readonly SystemCall[]): Sent<Message>[] {
  return sentStreams(calls).flatMap((stream) => {
    const assembler = new MessageAssembler(DEFAULT_LIMITS.messageBytes);
    return webSocketMessages(stream)
      .slice(HELLOS)
      .flatMap(({ what, first }) =>
        assembler
          .read(what)
          .map(decodePeerMessage)
          .flatMap((message) => (message.type === "paxos" ? [{ what: message.message, first }] : [])),
      );
  });
}

/**
 * Whether all records that a message acknowledges were durable before its first byte was sent (rule 5, durable first).
 * Null if the message acknowledges none.
 */
function isCovered({ what: message, first }: Sent<Message>, durable: readonly DurableRecord[]): boolean | null {
  const before = durable.filter(({ sync }) => sync.returned < first.began).map(({ record }) => record);
  switch (message.type) {
    case "accepted": {
      const atBallot = before
        .filter((record) => record.type === "accepted")
        .filter(({ ballot }) => ballotsEqual(ballot, message.ballot));
      const slots = new Set(atBallot.map(({ slot }) => slot));
      for (let slot = message.from; slot <= message.through; slot++) if (!slots.has(slot)) return false;
      return true;
    }
    case "promise":
    case "promiseNeedsSnapshot":
      return before.some((record) => promises(record, message.ballot));
    case "prepare":
      return before.some((record) => record.type === "campaign" && ballotsEqual(record.ballot, message.ballot));
    default:
      return null;
  }
}

/** Checks every acknowledgement to a peer or a client. `values` has the acknowledged writes by revision. */
function check(members: readonly Traced[], values: ReadonlyMap<number, string>): Findings {
  const findings: Findings = { violations: [], checked: new Map() };
  const note = (kind: string, isRight: boolean, violation: () => string): void => {
    findings.checked.set(kind, (findings.checked.get(kind) ?? 0) + 1);
    if (!isRight) findings.violations.push(violation());
  };
  const durable = members.map(({ calls, memberId }) => durableRecords(calls, memberId));
  members.forEach(({ name, calls }, index) => {
    for (const sent of sentMessages(calls)) {
      const covered = isCovered(sent, durable[index] ?? []);
      if (covered === null) continue;
      note(
        sent.what.type,
        covered,
        () => `line ${sent.first.began} of ${name}: ${JSON.stringify(sent.what)} was sent before its record was synced`,
      );
    }
    for (const { what: revision, first } of sentStreams(calls).flatMap(answeredRevisions)) {
      const value = values.get(revision);
      if (value === undefined) continue;
      const holders = durable.filter((records) =>
        records.some(
          ({ record, sync }) =>
            sync.returnedAt < first.beganAt && record.type === "accepted" && Buffer.from(record.value).includes(value),
        ),
      );
      const isChosen = holders.length > members.length / 2;
      note(
        "answer",
        isChosen,
        () =>
          `line ${first.began} of ${name}: ${value} was acknowledged when only ${holders.length} members had synced it`,
      );
    }
  });
  return findings;
}

/** Writes concurrently through every running member. The values are unique, so the traces show where they went. */
async function writeThroughAll(cluster: TestCluster, values: Map<number, string>, part: string): Promise<void> {
  await Promise.all(
    cluster.reachable().flatMap(({ name, url }) =>
      [1, 2, 3].map(async (client) => {
        for (let number = 0; number < 8; number++) {
          const value = `<${part} ${name} ${client} ${number}>`;
          const { status, revision, body } = await put(url, `k${number}`, value);
          expect(status, body).toBe(200);
          values.set(revision ?? 0, value);
        }
      }),
    ),
  );
}

async function stopAndRead(cluster: TestCluster, names: readonly string[]): Promise<Traced[]> {
  return Promise.all(
    names.map(async (name) => {
      const { pid } = cluster.node(name);
      const { id: memberId } = await cluster.status(name);
      await cluster.stop(name);
      const trace = await fileWith(join(cluster.folder, `${pid}.trace`), "the end of the trace", (text) =>
        isComplete(text, pid ?? 0),
      );
      return { name, memberId: memberId as MemberId, calls: parseTrace(trace) };
    }),
  );
}

const unavailable = whyNoStrace();

describe.skipIf(unavailable !== null)(
  `a trace of all system calls${unavailable === null ? "" : ` (skipped: ${unavailable})`}`,
  () => {
    it.each([1, 3])(
      "shows that members of a cluster of %i acknowledge a record only after its fdatasync has returned",
      (nodes) =>
        withCluster({ nodes, disk: "real", wrapper: STRACE_WRAPPER }, async (cluster) => {
          const values = new Map<number, string>();
          await writeThroughAll(cluster, values, "all run");
          // Without one follower each acknowledgement needs the sync of the leader and that of the other follower.
          const { name: leader } = await cluster.leader();
          const follower = cluster.names.find((name) => name !== leader);
          const early = follower === undefined ? [] : await stopAndRead(cluster, [follower]);
          await writeThroughAll(cluster, values, "one is down");
          const late = await stopAndRead(
            cluster,
            cluster.names.filter((name) => name !== follower),
          );
          const members = [...early, ...late];

          const { violations, checked } = check(members, values);
          expect(violations).toEqual([]);
          expect(checked.get("answer")).toBe(values.size);
          const kinds = nodes === 1 ? [] : (["prepare", "promise", "accepted"] as const);
          for (const kind of kinds) expect(checked.get(kind), kind).toBeGreaterThan(0);

          // Check the checker: if every sync returned too late, every acknowledgement must be a violation.
          const unsynced = members.map((member) => ({ ...member, calls: member.calls.map(withLateSync) }));
          const found = check(unsynced, values);
          expect(found.checked).toEqual(checked);
          expect(found.violations).toHaveLength([...checked.values()].reduce((sum, count) => sum + count, 0));
        }),
      180_000,
    );
  },
);

function withLateSync(call: SystemCall): SystemCall {
  return call.name.endsWith("sync") ? { ...call, returned: Infinity, returnedAt: Infinity } : call;
}
