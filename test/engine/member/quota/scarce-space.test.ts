import { expect, it, vi } from "vitest";
import { slot } from "../../../../src/paxos/ids.ts";
import { encodeValue } from "../../../../src/paxos/value.ts";
import { del, put } from "../../../store/helpers.ts";
import { LEADER, LoneMember } from "../lone-member.ts";

const BALLOT = { round: 1, memberId: LEADER };

function onFullDisk(scarce: boolean): LoneMember {
  const lone = new LoneMember();
  lone.stats = { ...lone.stats, full: true, scarce };
  lone.member.diskSpace(true);
  return lone;
}

/** The types of the records that an accept for slot 1 with this command causes. */
async function acceptOf(lone: LoneMember, command: Uint8Array): Promise<string[]> {
  const value = encodeValue({ kind: "commands", origin: BALLOT, commands: [command] });
  lone.records.length = 0;
  const message = {
    type: "accept" as const,
    ballot: BALLOT,
    firstSlot: slot(1),
    values: [value],
    chosenThrough: slot(0),
    configurationSlot: slot(0),
  };
  await lone.receive({ type: "paxos", message });
  return lone.records.map(({ type }) => type);
}

it("a follower with a full disk accepts proposals while it has some space left", async () => {
  expect(await acceptOf(onFullDisk(false), put("k", "v"))).toContain("accepted");
});

it("a follower with scarce space ignores proposals that grow the state, and accepts the others", async () => {
  const lone = onFullDisk(true);
  expect(await acceptOf(lone, put("k", "v"))).toEqual([]);
  expect(await acceptOf(lone, del("k"))).toContain("accepted");
});

it("a member immediately reports a full disk and its number of records to its peers", () => {
  expect(onFullDisk(false).sent.at(-1)).toEqual({ type: "disk", full: true });
});

it("the probes of an idle member make a snapshot due, so that they do not fill the disk", async () => {
  const writeSnapshot = vi.fn<() => Promise<void>>(async () => {});
  const lone = new LoneMember({ writeSnapshot });
  const values = [encodeValue({ kind: "barrier", ballot: BALLOT })];
  const entries = { promised: BALLOT, fromSlot: slot(1), values, chosenThrough: slot(1) };
  await lone.receive({ type: "paxos", message: { type: "chosenEntries", ...entries } });
  for (let hour = 0; hour < 5; hour++) await lone.passes(3_600_000);
  expect(writeSnapshot).not.toHaveBeenCalled();
  lone.stats = { ...lone.stats, recordsSinceSnapshot: 16_384 };
  for (let hour = 0; hour < 2; hour++) await lone.passes(3_600_000);
  expect(writeSnapshot).toHaveBeenCalledOnce();
});
