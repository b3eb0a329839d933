import { expect, it } from "vitest";
import { ZERO_BALLOT } from "../../src/paxos/ballot.ts";
import { slot } from "../../src/paxos/ids.ts";
import { ballot, commands, LoneCore, NOTHING, snapshotHandle } from "./lone-core.ts";

it("a member still reports a learned entry as chosen after a restart, so that no older value wins", () => {
  const entries = [{ slot: slot(2), ballot: ZERO_BALLOT, value: commands("a"), learned: true }];
  const core = new LoneCore({ recovered: { ...NOTHING, entries } });
  core.receive(2, { type: "prepare", ballot: ballot(5, 2), fromSlot: slot(1) });
  expect(core.last("promise").entries).toMatchObject([{ slot: 2, chosen: true }]);
});

it("a member knows the last leader of a snapshot, whether it starts from it or installs it", () => {
  const handle = { ...snapshotHandle(7), leaderBallot: ballot(4, 2) };
  const started = new LoneCore({ recovered: { ...NOTHING, snapshot: handle, chosenThrough: slot(7) } });
  const installed = new LoneCore().input({ type: "snapshotInstalled", handle });
  for (const { core } of [started, installed]) expect(core.status().leaderBallot).toEqual(ballot(4, 2));
});

it("a member restarts with a gap in its log, and reports the entries on both sides of it", () => {
  const entries = [1, 3].map((at) => ({ slot: slot(at), ballot: ballot(4, 2), value: commands("a"), learned: false }));
  const core = new LoneCore({ recovered: { ...NOTHING, promised: ballot(4, 2), entries } });
  core.receive(3, { type: "prepare", ballot: ballot(5, 3), fromSlot: slot(1) });
  expect(core.last("promise").entries).toMatchObject([{ slot: 1 }, { slot: 3 }]);
});
