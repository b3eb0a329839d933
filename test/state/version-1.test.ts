import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { type Command, encodeCommand } from "../../src/state/commands.ts";
import { keyFromText } from "../../src/state/key.ts";
import { oneKey } from "../../src/state/key-range.ts";
import { DEFAULT_STATE_LIMITS } from "../../src/state/limits.ts";
import { getQuery } from "../../src/state/queries.ts";
import { NO_LEASE } from "../../src/state/records.ts";
import { emptyState, StateMachine } from "../../src/state/state-machine.ts";
import { bytesOfSnapshot, contents, del, inSession, Machine, put, restore, withKey } from "./helpers.ts";
import { commandsOfVersion1, TIGHT_LIMITS } from "./version-1-commands.ts";

/** The state of the release before version 2, after some of the commands of `version-1-commands.ts`. */
interface Mark {
  readonly slot: number;
  readonly revision: number;
  readonly checksum: number;
  /** SHA-256 of the snapshot's bytes. */
  readonly snapshot: string;
}

const RECORDED = JSON.parse(readFileSync(new URL("version-1.json", import.meta.url), "utf8")) as readonly Mark[];
const EVERY_SLOTS = 150;

const RAISE = encodeCommand({ type: "raiseStateVersion", version: 2 });
const retry = { kind: "none" } as const;

/** A machine whose state has version 1. */
function old(limits = {}): Machine {
  const machine = new Machine();
  machine.state = new StateMachine({ ...DEFAULT_STATE_LIMITS, ...limits }, emptyState(1));
  return machine;
}

function markOf(state: StateMachine): Mark {
  const { slot, revision, checksum } = state;
  const snapshot = createHash("sha256").update(bytesOfSnapshot(state.snapshot())).digest("hex");
  return { slot, revision, checksum, snapshot };
}

describe("a state with version 1", () => {
  test("has the revisions, checksums and snapshots of the previous release, so that members of both agree", () => {
    const machine = old(TIGHT_LIMITS);
    const marks = [markOf(machine.state)];
    for (const command of commandsOfVersion1(EVERY_SLOTS * (RECORDED.length - 1))) {
      machine.apply(command);
      if (machine.state.slot % EVERY_SLOTS === 0) marks.push(markOf(machine.state));
    }
    expect(marks).toEqual(RECORDED);
  });

  test("continues in the same way after each restore of a snapshot", () => {
    const machine = old(TIGHT_LIMITS);
    for (const command of commandsOfVersion1(EVERY_SLOTS * (RECORDED.length - 1))) {
      machine.apply(command);
      if (machine.state.slot % EVERY_SLOTS !== 0) continue;
      machine.state = restore(bytesOfSnapshot(machine.state.snapshot()), 1000, TIGHT_LIMITS);
      expect(machine.state.version).toBe(1);
    }
    expect(markOf(machine.state)).toEqual(RECORDED.at(-1));
  });

  test.each<Command>([
    { type: "transaction", transaction: { compares: [], success: [], failure: [] }, retry },
    { type: "grantLease", id: 7n, ttlMs: 10_000, nonce: 1, retry: { kind: "none" } },
    { type: "renewLease", id: 7n },
    { type: "renewLeases", ids: [7n] },
    { type: "revokeLease", id: 7n },
    { type: "compact", revision: 1 },
  ])("refuses $type as an unknown command", (command) => {
    const machine = old();
    machine.apply(put("a", "1"));
    expect(machine.apply(encodeCommand(command))).toEqual({
      type: "refused",
      code: "SYNOD_ERR_BAD_REQUEST",
      revision: 0,
    });
    expect([machine.state.revision, machine.state.hasLeases]).toEqual([1, false]);
  });

  test("has no history", () => {
    const machine = old();
    machine.apply(put("a", "1"));
    machine.apply(put("a", "2"));
    expect(machine.state.compactRevision).toBe(2);
    expect(() => machine.state.answer(getQuery(keyFromText("a"), 1))).toThrow("compacted");
    expect(machine.state.answer(getQuery(keyFromText("a")))).toMatchObject({ count: 1, items: [{ modRevision: 2 }] });
  });
});

describe("raising the version to 2", () => {
  test("keeps keys, revisions and recorded results", () => {
    const machine = old();
    const session = machine.openSession();
    const writes = [put("a", "1", withKey("k")), put("b", "1", inSession(session, 1)), del("a")];
    const answers = writes.map((command) => machine.apply(command));
    const before = contents(machine.state);
    expect(machine.apply(RAISE)).toEqual({ type: "stateVersionRaised", version: 2 });
    expect([machine.state.version, machine.state.revision, machine.state.compactRevision]).toEqual([2, 3, 3]);
    expect(contents(machine.state)).toEqual(before);
    expect(machine.apply(writes[0] as Uint8Array)).toEqual(answers[0]);
    expect(machine.apply(writes[1] as Uint8Array)).toEqual(answers[1]);
    expect(machine.apply(put("c", "1"))).toEqual({ type: "written", revision: 4 });
  });

  test("begins the history and admits the new commands and limits", () => {
    const machine = old();
    const large = put("large", "x".repeat(1024 * 1024 + 1));
    expect(machine.apply(large)).toMatchObject({ code: "SYNOD_ERR_VALUE_TOO_LARGE" });
    machine.apply(put("a", "1"));
    machine.apply(RAISE);
    machine.apply(put("a", "2"));
    expect(machine.state.answer(getQuery(keyFromText("a"), 1))).toMatchObject({ items: [{ modRevision: 1 }] });
    expect(machine.apply(large)).toEqual({ type: "written", revision: 3 });
    expect(
      machine.apply(encodeCommand({ type: "grantLease", id: 7n, ttlMs: 10_000, nonce: 1, retry: { kind: "none" } })),
    ).toMatchObject({
      type: "leaseGranted",
    });
    const step = {
      type: "put",
      key: keyFromText("b"),
      value: keyFromText("1"),
      lease: 7n,
      returnPrevious: false,
    } as const;
    const transaction = { compares: [], success: [step], failure: [] };
    expect(machine.apply(encodeCommand({ type: "transaction", transaction, retry }))).toMatchObject({ revision: 4 });
  });

  test("gives an empty store revision 1, as a new one has", () => {
    const machine = old();
    expect(machine.state.revision).toBe(0);
    machine.apply(RAISE);
    expect(machine.state.revision).toBe(1);
    expect(machine.apply(put("a", "1"))).toEqual({ type: "written", revision: 2 });
  });

  test("leads to the same state whether a member restored a snapshot before or after it", () => {
    const [steady, early, late] = [old(), old(), old()];
    const machines = [steady, early, late];
    // Written out of key order, because a snapshot sorts by key.
    for (const key of ["c", "a", "b"]) for (const machine of machines) machine.apply(put(key, "1"));
    early.state = restore(bytesOfSnapshot(early.state.snapshot()));
    for (const machine of machines) machine.apply(RAISE);
    early.state = restore(bytesOfSnapshot(early.state.snapshot()));
    late.state = restore(bytesOfSnapshot(late.state.snapshot()));
    expect(late.state.version).toBe(2);
    for (const machine of machines) machine.apply(put("a", "2"));
    const marks = machines.map(({ state }) => markOf(state));
    expect(marks).toEqual([marks[0], marks[0], marks[0]]);
  });

  test("changes nothing when it is repeated", () => {
    const machine = old();
    machine.apply(RAISE);
    machine.apply(put("a", "1"));
    machine.apply(put("a", "2"));
    expect(machine.apply(RAISE)).toEqual({ type: "stateVersionRaised", version: 2 });
    expect(machine.apply(encodeCommand({ type: "raiseStateVersion", version: 1 }))).toMatchObject({ version: 2 });
    expect(machine.state.answer({ type: "range", ...oneKey(keyFromText("a")), revision: 2, limit: 0 })).toMatchObject({
      items: [{ modRevision: 2, lease: NO_LEASE }],
    });
  });
});
