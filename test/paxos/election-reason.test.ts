import { expect, it } from "vitest";
import { slot } from "../../src/paxos/ids.ts";
import type { ElectionReason } from "../../src/paxos/interface.ts";
import { memberIdOf } from "../../src/simulation/scenario/names.ts";
import { ballot, LoneCore } from "./lone-core.ts";

const OLD = { ballot: ballot(1, 3), nonce: 1 };
const follower = (): LoneCore => new LoneCore().receive(3, { type: "heartbeat", ...OLD, chosenThrough: slot(0) });

const WINNERS: Record<ElectionReason, () => LoneCore> = {
  start: () => new LoneCore().lead(),
  handover: () =>
    follower()
      .receive(3, { type: "transferLeadership", ...OLD })
      .promises([2]),
  leaderDisconnected: () =>
    follower()
      .input({ type: "linkDown", peer: memberIdOf(3) })
      .pass(2_000)
      .lead(),
  leaderSilent: () => follower().pass(2_000).lead(),
  leaderStuck: () => follower().lead(),
  steppedDown: () => new LoneCore().serve().pass(2_000).lead(),
};

it.each(Object.entries(WINNERS))("the winner of an election names the reason %s", (reason, win) => {
  expect(win().events.findLast(({ type }) => type === "electionWon")).toMatchObject({ reason });
});
