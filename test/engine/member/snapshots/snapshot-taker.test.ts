import { expect, it } from "vitest";
import { slot } from "../../../../src/paxos/ids.ts";
import { encodeValue } from "../../../../src/paxos/value.ts";
import { put } from "../../../store/helpers.ts";
import { follow, startLeader } from "../lone-leader.ts";
import { LEADER, LoneMember } from "../lone-member.ts";

const MIB = 1024 * 1024;
/** Even an idle member has a tick within this time. */
const REST_MS = 250;
const ballot = { round: 1, memberId: LEADER };

it.each([
  ["64 MiB of log for a small state", { snapshotMib: 1, dueMib: 64 }],
  ["a log as large as the last snapshot", { snapshotMib: 3_000, dueMib: 3_000 }],
  ["half as much log if it has many small records", { snapshotMib: 1, records: 8_192, dueMib: 32 }],
  ["a third of the room beside two snapshots", { snapshotMib: 200, diskMib: 700, dueMib: 100 }],
  ["one segment if the disk has no room", { snapshotMib: 200, diskMib: 400, dueMib: 8 }],
])("a snapshot is due after %s", async (_, given) => {
  const { snapshotMib, dueMib, records, diskMib } = { records: 0, diskMib: Infinity, ...given };
  let snapshots = 0;
  const lone = new LoneMember(
    { writeSnapshot: async () => void snapshots++ },
    { disk: { usableBytes: diskMib * MIB } },
  );
  const values = [encodeValue({ kind: "commands", origin: ballot, commands: [put("k", "v")] })];
  await lone.receive({
    type: "paxos",
    message: { type: "accept", ballot, firstSlot: slot(1), values, chosenThrough: slot(1) },
  });
  const snapshotsAt = async (bytesSinceSnapshot: number): Promise<number> => {
    lone.stats = { ...lone.stats, snapshotBytes: snapshotMib * MIB, recordsSinceSnapshot: records, bytesSinceSnapshot };
    await lone.passes(REST_MS);
    return snapshots;
  };
  expect([await snapshotsAt(dueMib * MIB - 1), await snapshotsAt(dueMib * MIB)]).toEqual([0, 1]);
});

it("writes wait for a slow snapshot only when they would take its room on the disk", async () => {
  const snapshot = Promise.withResolvers<void>();
  const lone = await startLeader({ disk: { usableBytes: 3_000 * MIB } }, { writeSnapshot: () => snapshot.promise });
  const answered: number[] = [];
  const run = async (): Promise<number[]> => {
    for (let turns = 0; turns < 3; turns++) await lone.passes(50).then(() => follow(lone));
    return [...answered];
  };
  for (const mib of [64, 1_999, 2_000]) {
    lone.stats = { ...lone.stats, bytesSinceSnapshot: mib * MIB };
    lone.member.writes.submit(put("k", "v"), () => answered.push(mib));
    await run();
  }
  const during = await run();
  lone.stats = { ...lone.stats, bytesSinceSnapshot: 0 };
  snapshot.resolve();
  expect(during).toEqual([64, 1_999]);
  expect(await run()).toEqual([64, 1_999, 2_000]);
});
