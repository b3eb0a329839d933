import { describe, expect, it } from "vitest";
import type { LeaderInfo } from "../../../src/api/service.ts";
import { parseLeaderInfo } from "../../../src/controller/member-api/leader-info.ts";

const CLUSTER = "c".repeat(32);
const ID = "1".repeat(32);
/** An event as members send it. Its type keeps this test in step with the API. */
const EVENT: LeaderInfo = {
  cluster: CLUSTER,
  leader: "x-0",
  leaderId: ID,
  address: "x-0.x-members.n.svc:7400",
  ballot: { round: 7, memberName: "x-0", memberId: ID },
};

describe("leader info from a member's event stream", () => {
  it("contains everything that the leader ConfigMap shows", () => {
    expect(parseLeaderInfo(JSON.stringify(EVENT))).toEqual({
      cluster: CLUSTER,
      leader: "x-0",
      memberId: ID,
      address: "x-0.x-members.n.svc:7400",
      round: 7,
    });
  });

  it.each<[string, object]>([
    ["the member knows no leader", { leader: null, leaderId: null, address: null }],
    ["the member is not bootstrapped", { cluster: null }],
    ["the member does not know the leader's address", { address: null }],
    ["the cluster id is malformed", { cluster: "../other" }],
    ["the leader's id is malformed", { leaderId: "x", ballot: { round: 7, memberId: "x" } }],
    ["the ballot belongs to another member", { ballot: { round: 7, memberId: "2".repeat(32) } }],
    ["the ballot is missing", { ballot: null }],
    ["the round is not a number", { ballot: { round: "7", memberId: ID } }],
    ["the round is negative", { ballot: { round: -1, memberId: ID } }],
    ["the round is not a safe integer", { ballot: { round: 2 ** 60, memberId: ID } }],
    ["the name is not text", { leader: 7 }],
    ["the name is too long", { leader: "x".repeat(256) }],
    ["the address is too long", { address: "x".repeat(263) }],
  ])("is ignored if %s", (_, changes) => {
    expect(parseLeaderInfo(JSON.stringify({ ...EVENT, ...changes }))).toBeNull();
  });

  it.each(["", "{", "null", "7", "[]"])("is ignored if the data is not a JSON object: %s", (data) => {
    expect(parseLeaderInfo(data)).toBeNull();
  });
});
