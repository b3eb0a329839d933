import { describe, expect, it } from "vitest";
import { leaderNews } from "../../../src/server/service/event-names.ts";
import { memberIdOf } from "../../../src/simulation/scenario/names.ts";
import { ballot, LoneCore, members } from "../../paxos/lone-core.ts";
import { slot } from "../../../src/paxos/ids.ts";

const CLUSTER = "c".repeat(32);
const configuration = {
  ...members([]),
  voters: [1, 2].map((number) => ({ id: memberIdOf(number), name: `m${number}`, address: `h${number}:1` })),
};

describe("news of a leader", () => {
  it("contains the leader's name and address, and the ballot that orders the news", () => {
    expect(leaderNews(CLUSTER, configuration, memberIdOf(2), ballot(4, 2))).toEqual({
      cluster: CLUSTER,
      leader: "m2",
      leaderId: memberIdOf(2),
      address: "h2:1",
      ballot: { round: 4, memberName: "m2", memberId: memberIdOf(2) },
    });
  });

  it("names no leader if the member follows none", () => {
    expect(leaderNews(null, configuration, null, ballot(4, 2))).toMatchObject({
      cluster: null,
      leader: null,
      leaderId: null,
      address: null,
    });
  });

  it("does not name the old leader under a candidate's ballot", () => {
    expect(leaderNews(CLUSTER, configuration, memberIdOf(2), ballot(5, 1))).toMatchObject({
      leader: null,
      ballot: { round: 5, memberName: "m1" },
    });
  });

  it("uses the member id of a leader that the configuration does not contain", () => {
    expect(leaderNews(CLUSTER, configuration, memberIdOf(7), ballot(5, 7))).toMatchObject({
      leader: memberIdOf(7),
      address: null,
    });
  });

  it("is published again when the same leader continues with a higher ballot", () => {
    const lone = new LoneCore();
    const leaders = () => lone.events.flatMap((event) => (event.type === "leaderChanged" ? [event] : []));
    for (const [round, nonce] of [
      [1, 1],
      [1, 2],
      [3, 3],
      [3, 4],
    ] as const) {
      lone.receive(2, { type: "heartbeat", ballot: ballot(round, 2), nonce, chosenThrough: slot(0) });
    }
    expect(leaders()).toEqual(
      [1, 3].map((round) => ({ type: "leaderChanged", leader: memberIdOf(2), ballot: ballot(round, 2) })),
    );
  });
});
