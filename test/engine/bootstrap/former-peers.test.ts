import { expect, it } from "vitest";
import { newBootstrapRecord, type Inheritance } from "../../../src/engine/cluster/bootstrap-record.ts";
import type { Configuration } from "../../../src/paxos/configuration.ts";
import {
  type Call,
  isFormerPeer,
  MISMATCH_WINDOW_MS,
  reasonToStop,
} from "../../../src/engine/bootstrap/former-peers.ts";
import { memberIdOf, memberInfo } from "../../../src/simulation/scenario/names.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";

const SELF = memberInfo(1);
const [OWN, OLD, OTHER] = ["a".repeat(32), "b".repeat(32), "c".repeat(32)];
const CALL: Call = { cluster: OLD, name: "2", dialled: memberIdOf(9), from: "2:1", to: SELF.address };

interface Case {
  readonly call?: Partial<Call>;
  readonly members?: Partial<Configuration>;
  readonly from?: Inheritance;
  readonly ageMs?: number;
}

function after(cluster: string, from?: Inheritance): Inheritance {
  const origin =
    from === undefined ? bootstrappedAt(0) : newBootstrapRecord({ cluster, voters: [], nowMs: 0, from }).origin;
  return { how: "recovered", revision: 1, predecessor: { cluster, slot: 1, origin } };
}

it.each<[boolean, string, Case]>([
  [true, "a former peer calls in time", { ageMs: MISMATCH_WINDOW_MS - 1 }],
  [true, "it was recovered from an unrelated cluster", { from: after(OTHER) }],
  [false, "ten minutes have passed", { ageMs: MISMATCH_WINDOW_MS }],
  [false, "its clock went far back", { ageMs: -MISMATCH_WINDOW_MS }],
  [false, "the caller dials its present id", { call: { dialled: SELF.id } }],
  [false, "the caller lists another address", { call: { to: "elsewhere:1" } }],
  [false, "the caller is of its own cluster", { call: { cluster: OWN } }],
  [false, "the caller's name has escapes", { call: { name: "\u001b[2J" } }],
  [false, "it has a learner", { members: { learners: [memberInfo(3)] } }],
  [false, "it had another member", { members: { removed: [memberIdOf(3)] } }],
  [false, "its predecessor calls", { from: after(OLD) }],
  [false, "an earlier ancestor calls", { from: after(OTHER, after(OLD)) }],
  [false, "it was imported", { from: { how: "imported", revision: 1 } }],
])("a single-member cluster stops (%s) if %s", (stops, _when, { call: changes, members, ageMs = 0, ...from }) => {
  const record = newBootstrapRecord({ cluster: OWN, voters: [SELF], nowMs: 0, ...from });
  const call = { ...CALL, ...changes };
  const configuration = { ...record.configuration, ...members };
  expect(isFormerPeer(call, SELF) && reasonToStop(call, record, configuration, ageMs) !== null).toBe(stops);
});
