import { expect, it } from "vitest";
import { slot } from "../../src/paxos/ids.ts";
import { memberIdOf } from "../../src/simulation/scenario/names.ts";
import { ballot, LoneCore } from "./lone-core.ts";

const ELECTION_TIMEOUT_MS = 400;

function promisedTo3(): LoneCore {
  return new LoneCore().receive(3, { type: "prepare", ballot: ballot(1, 3), fromSlot: slot(1) });
}

it("knows the candidate that it supports, for as long as that one may win", () => {
  const core = promisedTo3();
  expect(core.core.candidate).toBe(memberIdOf(3));
  core.pass(ELECTION_TIMEOUT_MS / 2);
  expect(core.core.candidate).toBeNull();
});

it("forgets the candidate once a leader appears or the candidate's link closes", () => {
  const led = promisedTo3().receive(3, { type: "heartbeat", ballot: ballot(1, 3), nonce: 1, chosenThrough: slot(0) });
  expect([led.core.candidate, led.core.leader]).toEqual([null, memberIdOf(3)]);
  expect(promisedTo3().input({ type: "linkDown", peer: memberIdOf(3) }).core.candidate).toBeNull();
});

it("does not name itself as the candidate, but reports that it campaigns until it leads", () => {
  const core = new LoneCore().campaign();
  expect([core.core.candidate, core.core.isCampaigning, core.core.leads]).toEqual([null, true, false]);
  const { ballot: at, fromSlot } = core.last("prepare");
  core.receive(2, { type: "promise", ballot: at, fromSlot, entries: [], nextSlot: null, chosenThrough: slot(0) });
  expect([core.core.isCampaigning, core.core.leads]).toEqual([false, true]);
});
