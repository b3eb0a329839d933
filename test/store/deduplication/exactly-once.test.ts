import { describe, expect, test } from "vitest";
import { bytesOfSnapshot, del, inSession, Machine, put, restore, withKey } from "../helpers.ts";

const MINUTE = 60_000;
const refusedAs = (code: string, revision = 0): object => ({ type: "refused", code, revision });
const PRECONDITION = "SYNOD_ERR_PRECONDITION";
const MISMATCH = refusedAs("SYNOD_ERR_IDEMPOTENCY_MISMATCH");
const EXPIRED = refusedAs("SYNOD_ERR_SESSION_EXPIRED");

describe("an idempotency key", () => {
  test("answers a retry with the first result and does not execute it, even after other writes", () => {
    const machine = new Machine();
    const first = machine.apply(put("a", "1", withKey("k")));
    machine.apply(put("a", "2"));
    expect(machine.apply(put("a", "1", withKey("k")))).toEqual(first);
    expect(machine.text("a")).toBe("2");
  });

  test("records refusals too: a retry does not succeed later", () => {
    const machine = new Machine();
    machine.apply(put("a", "1"));
    const command = put("a", "2", { prevRevision: 0, ...withKey("k") });
    expect(machine.apply(command)).toEqual(refusedAs(PRECONDITION, 2));
    machine.apply(del("a"));
    expect(machine.apply(command)).toEqual(refusedAs(PRECONDITION, 2));
    expect(machine.text("a")).toBeNull();
  });

  test.each([
    ["value", put("a", "2", withKey("k"))],
    ["key", put("b", "1", withKey("k"))],
    ["split between key and value", put("a1", "", withKey("k"))],
    ["precondition", put("a", "1", { prevRevision: 0, ...withKey("k") })],
    ["operation", del("a", withKey("k"))],
  ])("rejects a different request with the same key: another %s", (_what, other) => {
    const machine = new Machine();
    const first = machine.apply(put("a", "1", withKey("k")));
    expect(machine.apply(other)).toEqual(MISMATCH);
    expect(machine.apply(put("a", "1", withKey("k")))).toEqual(first);
    expect(machine.state.revision).toBe(2);
  });

  test("expires 10 minutes of log time after its first use, which retries do not extend", () => {
    const machine = new Machine();
    machine.advanceTo(1000);
    const command = put("a", "1", withKey("k"));
    machine.apply(command);
    machine.advanceTo(1000 + 10 * MINUTE);
    expect(machine.apply(command)).toEqual({ type: "written", revision: 2 });
    machine.advanceTo(1001 + 10 * MINUTE);
    expect(machine.apply(command)).toEqual({ type: "written", revision: 3 });
    expect(machine.apply(command)).toEqual({ type: "written", revision: 3 });
  });

  test("is ignored once it has expired, even before it is removed", () => {
    const machine = new Machine();
    for (let index = 0; index < 100; index++) machine.apply(put("a", "1", withKey(`k${index}`)));
    machine.advanceTo(11 * MINUTE);
    expect(machine.state.counts.idempotencyKeys).toBeGreaterThan(50);
    expect(machine.apply(put("a", "1", withKey("k99")))).toEqual({ type: "written", revision: 102 });
    for (let index = 0; index < 20; index++) machine.apply(put("a", "1"));
    expect(machine.state.counts.idempotencyKeys).toBe(1);
    expect(machine.apply(put("a", "1", withKey("k99")))).toEqual({ type: "written", revision: 102 });
  });

  test("differs from one with an additional byte order mark or accent", () => {
    const machine = new Machine();
    for (const key of ["k", "\uFEFFk", "ké"]) machine.apply(put("a", "1", withKey(key)));
    expect(machine.state.revision).toBe(4);
  });
});

describe("a session", () => {
  test("gets an id that was never used before", () => {
    const machine = new Machine();
    const first = machine.openSession();
    machine.closeSession(first);
    expect(machine.openSession()).toBe(first + 1);
  });

  test("executes each sequence number once, in any order: 5 before 4", () => {
    const machine = new Machine();
    const session = machine.openSession();
    for (const sequence of [1, 2, 3])
      machine.apply(put("a", `${sequence}`, inSession(session, sequence, sequence - 1)));
    const five = machine.apply(put("a", "5", inSession(session, 5, 3)));
    const four = machine.apply(put("b", "4", inSession(session, 4, 3)));
    expect([five, four]).toEqual([
      { type: "written", revision: 5 },
      { type: "written", revision: 6 },
    ]);
    expect(machine.apply(put("a", "5", inSession(session, 5, 3)))).toEqual(five);
    expect(machine.apply(put("b", "4", inSession(session, 4, 3)))).toEqual(four);
    expect(machine.state.revision).toBe(6);
  });

  test("answers a retry with the first result, whatever the retry acknowledges", () => {
    const machine = new Machine();
    const session = machine.openSession();
    const first = machine.apply(put("a", "3", inSession(session, 3, 0)));
    expect(machine.apply(put("a", "3", inSession(session, 3, 2)))).toEqual(first);
  });

  test("records refusals, and rejects a different request with the same sequence number", () => {
    const machine = new Machine();
    const session = machine.openSession();
    machine.apply(put("a", "1"));
    const guarded = put("a", "2", { prevRevision: 0, ...inSession(session, 1) });
    expect(machine.apply(guarded)).toEqual(refusedAs(PRECONDITION, 2));
    machine.apply(del("a"));
    expect(machine.apply(guarded)).toEqual(refusedAs(PRECONDITION, 2));
    expect(machine.apply(put("a", "2", inSession(session, 1)))).toEqual(MISMATCH);
  });

  test("has its own sequence numbers", () => {
    const machine = new Machine();
    const [one, other] = [machine.openSession(), machine.openSession()];
    machine.apply(put("a", "1", inSession(one, 1)));
    expect(machine.apply(put("a", "2", inSession(other, 1)))).toEqual({ type: "written", revision: 3 });
  });

  test("does not execute an acknowledged sequence number, and says that its outcome is unknown", () => {
    const machine = new Machine();
    const session = machine.openSession();
    machine.apply(put("a", "1", inSession(session, 1)));
    machine.apply(put("a", "2", inSession(session, 2, 1)));
    expect(machine.apply(put("a", "1", inSession(session, 1)))).toEqual(refusedAs("SYNOD_ERR_OUTCOME_UNKNOWN"));
    expect(machine.text("a")).toBe("2");
  });

  test("refuses a sequence number beyond its window as busy, until the client acknowledges more", () => {
    const machine = new Machine();
    const session = machine.openSession();
    expect(machine.apply(put("a", "1", inSession(session, 1024))).type).toBe("written");
    expect(machine.apply(put("a", "2", inSession(session, 1025)))).toEqual({
      ...refusedAs("SYNOD_ERR_BUSY"),
      limit: "sessionWindow",
    });
    expect(machine.apply(put("a", "2", inSession(session, 1025, 1)))).toEqual({ type: "written", revision: 3 });
  });

  test("executes nothing if it was never opened, or is closed, idle or evicted", () => {
    const machine = new Machine({ maxSessions: 2 });
    expect(machine.apply(put("a", "1", inSession(7, 1)))).toEqual(EXPIRED);
    const closed = machine.openSession();
    expect(machine.closeSession(closed)).toEqual({ type: "sessionClosed" });
    expect(machine.closeSession(closed)).toEqual({ type: "sessionClosed" });
    expect(machine.apply(put("a", "1", inSession(closed, 1)))).toEqual(EXPIRED);
    const evicted = machine.openSession();
    const command = put("a", "1", inSession(evicted, 1));
    machine.apply(command);
    machine.openSession();
    machine.openSession();
    expect(machine.apply(command)).toEqual(EXPIRED);
    expect(machine.state.revision).toBe(2);
  });

  test("ends when a new cluster begins with the state, and no later one gets its id", () => {
    const machine = new Machine();
    const old = machine.openSession();
    const command = put("a", "1", inSession(old, 1));
    machine.apply(command);
    machine.state.beginNewCluster(0);
    expect(machine.apply(command)).toEqual(EXPIRED);
    expect(machine.openSession()).toBeGreaterThan(old + 10 ** 12);
  });

  test("gets a higher id from a later recovery, even if that began with the data of another member", () => {
    const [first, second] = [new Machine(), new Machine()];
    const now = Date.parse("2030-01-01");
    first.state.beginNewCluster(now);
    for (let count = 0; count < 100; count++) first.openSession();
    second.state.beginNewCluster(now + 1_000);
    expect(second.openSession()).toBeGreaterThan(first.openSession());
    expect(second.state.revision).toBeGreaterThan(first.state.revision);
  });

  test.each([
    ["is right", "2030-01-02"],
    ["is a year behind", "2029-01-02"],
  ])("gets a higher id each time the same backup of a restored cluster is restored, if the clock %s", (_, date) => {
    const [lost, first, second] = [new Machine(), new Machine(), new Machine()];
    for (const { state } of [lost, first, second]) state.beginNewCluster(Date.parse("2030-01-01"));
    first.state.beginNewCluster(Date.parse(date));
    second.state.beginNewCluster(Date.parse(date) + 1_000);
    for (const [earlier, later] of [
      [lost, first],
      [first, second],
    ] as const) {
      for (let count = 0; count < 100; count++) earlier.apply(put("a", "1", inSession(earlier.openSession(), 1)));
      expect(later.openSession()).toBeGreaterThan(earlier.openSession());
      expect(later.state.revision).toBeGreaterThan(earlier.state.revision);
    }
  });

  test("ends when there are too many, the least recently used one first", () => {
    const machine = new Machine({ maxSessions: 3 });
    const [one, two, three] = [machine.openSession(), machine.openSession(), machine.openSession()];
    machine.apply(put("a", "1", inSession(one, 1)));
    machine.openSession();
    expect(machine.apply(put("a", "1", inSession(two, 1)))).toEqual(EXPIRED);
    expect(machine.apply(put("a", "1", inSession(one, 2))).type).toBe("written");
    expect(machine.apply(put("a", "1", inSession(three, 1))).type).toBe("written");
    expect(machine.state.counts.sessions).toBe(3);
  });

  test("ends in the same order after a restart from a snapshot", () => {
    const machine = new Machine();
    const [one, two] = [machine.openSession(), machine.openSession()];
    machine.apply(put("a", "1", inSession(one, 1)));
    machine.state = restore(bytesOfSnapshot(machine.state.snapshot()), 1000, { maxSessions: 2 });
    machine.openSession();
    expect(machine.apply(put("a", "1", inSession(two, 1)))).toEqual(EXPIRED);
    expect(machine.apply(put("a", "1", inSession(one, 2))).type).toBe("written");
  });

  test("ends when idle for more than an hour of log time", () => {
    const machine = new Machine();
    const [used, idle] = [machine.openSession(), machine.openSession()];
    machine.advanceTo(60 * MINUTE);
    expect(machine.apply(put("a", "1", inSession(used, 1))).type).toBe("written");
    machine.advanceTo(60 * MINUTE + 1);
    expect(machine.apply(put("a", "1", inSession(idle, 1)))).toEqual(EXPIRED);
    expect(machine.apply(put("a", "1", inSession(used, 2))).type).toBe("written");
    expect(machine.state.counts.sessions).toBe(1);
  });

  test("refuses writes beyond its share of the results, until some are acknowledged", () => {
    const machine = new Machine({ sessionWindow: 4, maxSessionResults: 6 });
    const [one, two] = [machine.openSession(), machine.openSession()];
    for (const sequence of [1, 2, 3, 4]) machine.apply(put("a", "1", inSession(one, sequence)));
    machine.apply(put("a", "1", inSession(two, 1)));
    expect(machine.apply(put("a", "1", inSession(two, 2)))).toMatchObject({ code: "SYNOD_ERR_BUSY" });
    expect(machine.apply(put("a", "1", inSession(one, 4)))).toEqual({ type: "written", revision: 5 });
    expect(machine.apply(put("a", "1", inSession(two, 2, 1)))).toEqual({ type: "written", revision: 7 });
  });
});
