import { expect, it } from "vitest";
import { checkNamed } from "../../../../src/engine/member/admin/bootstrap-check.ts";
import { memberId, slot } from "../../../../src/paxos/ids.ts";
import { memberIdOf, scenarioConfiguration } from "../../../../src/simulation/scenario/names.ts";
import { bootstrappedAt } from "../../../../src/engine/storage/directory/origin.ts";

const BOOTSTRAP = {
  cluster: "c".repeat(32),
  origin: bootstrappedAt(0),
  configuration: scenarioConfiguration(3),
  configurationSlot: slot(0),
};

it("accepts a bootstrap record with this member's id, whatever its name", () => {
  expect(() => checkNamed(BOOTSTRAP, { name: "renamed", id: memberIdOf(2) })).not.toThrow();
});

it("refuses a bootstrap record that only contains this member's name (rule 13, lost disk, new member)", () => {
  const fresh = { name: "2", id: memberId("f".repeat(32)) };
  expect(() => checkNamed(BOOTSTRAP, fresh)).toThrow(expect.objectContaining({ code: "SYNOD_ERR_WRONG_MEMBER_ID" }));
});
