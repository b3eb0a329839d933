import { expect, it } from "vitest";
import { LogClock, type LogTime, type LogTimeState } from "../../../../src/engine/member/time/log-clock.ts";
import type { Ballot } from "../../../../src/paxos/ballot.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { encodeCommand } from "../../../../src/store/commands.ts";
import { StoreState } from "../../../../src/store/store-state.ts";

const ballot = (round: number): Ballot => ({ round, memberId: memberIdOf(1) });

const at = (logTimeMs: number, hasDeadlines = false): LogTimeState => ({
  logTimeMs,
  hasDeadlines,
  nextDeadlineMs: () => Infinity,
  compareTimeBallot: () => 0,
});

/** Lets the clock tick every 100 ms. */
function tick(clock: LogClock, fromMs: number, toMs: number): void {
  for (let nowMs = fromMs; nowMs <= toMs; nowMs += 100) clock.tick(nowMs);
}

it("starts at the log time in the state and follows the leader's own clock", () => {
  const clock = new LogClock(() => 1_000);
  expect(clock.read(ballot(1), at(5_000), 900_000_000)).toBe(5_000);
  // Meanwhile the state applies log times of this same leader, slightly older.
  tick(clock, 900_000_000, 900_001_000);
  expect(clock.read(ballot(1), at(5_000), 900_001_000.9)).toBe(6_000);
  tick(clock, 900_001_100, 900_002_500);
  expect(clock.read(ballot(1), at(6_000), 900_002_500)).toBe(7_500);
});

it("catches up with the log of earlier leaders, which a leader that has just restarted applies after it has won", () => {
  const clock = new LogClock(() => 1_000);
  expect(clock.read(ballot(2), at(0, true), 1_000)).toBe(0);
  expect(clock.read(ballot(2), at(3_600_000, true), 1_100)).toBe(3_600_000);
  expect(clock.read(ballot(2), at(3_600_000, true), 1_350)).toBe(3_600_250);
  // An idle leader may only ask whether an entry is due.
  expect(clock.isDue(ballot(2), at(7_200_000, true), 1_400)).toBe(false);
  expect(clock.read(ballot(2), at(7_200_000, true), 1_650)).toBe(7_200_250);
});

it("starts over with each leadership, so that the time in between does not count", () => {
  const clock = new LogClock(() => 1_000);
  clock.read(ballot(1), at(5_000), 0);
  tick(clock, 0, 3_600_000);
  expect(clock.read(ballot(4), at(8_000), 3_600_000)).toBe(8_000);
  expect(clock.read(ballot(4), at(8_000), 3_600_250)).toBe(8_250);
});

it("counts at most a quarter of a second of a pause, in which nobody could renew a lease", () => {
  const clock = new LogClock(() => 1_000);
  clock.read(ballot(1), at(5_000), 1_000);
  expect(clock.read(ballot(1), at(5_000), 1_250)).toBe(5_250);
  expect(clock.read(ballot(1), at(5_000), 61_250)).toBe(5_500);
  expect(clock.read(ballot(1), at(5_000), 61_350)).toBe(5_600);
});

it("does not go back if the clock does", () => {
  const clock = new LogClock(() => 1_000);
  clock.read(ballot(1), at(5_000), 1_000);
  expect(clock.read(ballot(1), at(5_000), 900)).toBe(5_000);
  expect(clock.read(ballot(1), at(5_000), 1_000)).toBe(5_000);
  expect(clock.read(ballot(1), at(5_000), 1_100)).toBe(5_100);
});

it("counts no time twice when a tick is late", () => {
  const clock = new LogClock(() => 1_000);
  clock.read(ballot(1), at(0), 1_000);
  for (let nowMs = 1_010; nowMs <= 2_000; nowMs += 10) {
    clock.read(ballot(1), at(0), nowMs);
    clock.tick(nowMs - 9);
  }
  expect(clock.read(ballot(1), at(0), 2_000)).toBe(1_000);
});

it("stays close to the state while there are leases, so that a leader without a quorum does not end them", () => {
  const clock = new LogClock(() => 1_000);
  clock.read(ballot(1), at(5_000, true), 0);
  tick(clock, 0, 60_000);
  expect(clock.read(ballot(1), at(5_000, true), 60_000)).toBe(6_000);
  // Once the quorum is back, log time continues from there.
  tick(clock, 60_000, 60_500);
  expect(clock.read(ballot(1), at(6_000, true), 60_500)).toBe(6_500);
});

function log(state: StoreState, readings: readonly LogTime[]): number {
  for (const reading of readings) state.apply(state.slot + 1, encodeCommand({ type: "advanceTime", ...reading }));
  return state.logTimeMs;
}

it("puts the time before ordinary writes until the state has a recent one, because a proposal can be lost", () => {
  const [clock, state] = [new LogClock(() => 1_000), new StoreState()];
  const readingsAt = (nowMs: number): LogTime[] => clock.readingsToLog(ballot(1), state, nowMs, false);
  log(state, readingsAt(0));
  expect([249, 250, 251].map((nowMs) => readingsAt(nowMs).length)).toEqual([0, 1, 1]);
  expect([log(state, readingsAt(252)), readingsAt(253)]).toEqual([252, []]);
});

it.each([
  ["continues from the reading that the last leader announced", 1, 20_000],
  ["ignores that reading if a leader in between has counted from a lower time", 2, 0],
])("a new leader %s", (_, lastRound, expectedMs) => {
  const [clock, state] = [new LogClock(() => 1_000), new StoreState()];
  clock.hear({ timeMs: 20_000, ballot: ballot(1) });
  // It proposes before it has applied the entries of earlier leaders.
  const proposed = clock.readingsToLog(ballot(3), state, 0, false);
  log(state, new LogClock(() => 1_000).readingsToLog(ballot(lastRound), state, 0, true));
  expect([clock.knownMs(state), log(state, proposed)]).toEqual([expectedMs, expectedMs]);
  expect(clock.read(ballot(3), state, 0)).toBe(expectedMs);
});
