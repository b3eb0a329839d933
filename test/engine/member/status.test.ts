import { expect, it } from "vitest";
import { InvariantError } from "../../../src/base/codec/assert.ts";
import { type Condition, healthOf, MemberStatus } from "../../../src/engine/member/status.ts";

const ENTER: Record<Condition, (status: MemberStatus) => void> = {
  diskStalled: (status) => status.enterDiskStall(),
  removed: (status) => status.leaveCluster(),
  forked: (status) => status.enterFork(),
  hashUnchecked: (status) => status.setHashVerdict("hashUnchecked"),
  maybeDiverged: (status) => status.setHashVerdict("maybeDiverged"),
  diverged: (status) => status.setHashVerdict("diverged"),
  loading: (status) => status.beginLoading(),
  fenced: (status) => status.enterFence({ kind: "corrupt", reason: "a checksum is wrong" }),
  stopping: (status) => status.stop(),
};
const CONDITIONS = Object.keys(ENTER) as Condition[];

function statusWith(...conditions: Condition[]): MemberStatus {
  const status = new MemberStatus();
  for (const condition of conditions) ENTER[condition](status);
  return status;
}

/** The member's abilities, in words. */
function abilities({ votes, mayLead, refusal, problem }: MemberStatus): string[] {
  const { live, ready } = healthOf(problem);
  const all = { votes, leads: mayLead, serves: refusal === null, live, ready };
  return Object.entries(all).flatMap(([name, holds]) => (holds ? name : []));
}

it.each<[Condition, string, string | undefined]>([
  ["stopping", "", "SYNOD_ERR_STOPPING"],
  ["fenced", "", "SYNOD_ERR_FENCED"],
  ["removed", "votes leads live", "SYNOD_ERR_LEFT"],
  ["forked", "votes leads", "SYNOD_ERR_FORKED"],
  ["diverged", "votes live", "SYNOD_ERR_DIVERGED"],
  ["maybeDiverged", "votes leads live", "SYNOD_ERR_DIVERGED"],
  ["loading", "votes leads live", "SYNOD_ERR_STARTING"],
  ["diskStalled", "votes leads", "SYNOD_ERR_DISK_STALLED"],
  ["hashUnchecked", "votes leads serves live ready", undefined],
])("a member with the condition %s can do only this: %s", (condition, expected, code) => {
  const status = statusWith(condition);
  expect([abilities(status).join(" "), status.refusal?.code]).toEqual([expected, code]);
});

it("a member with two conditions can do only what both allow", () => {
  CONDITIONS.forEach((first, index) => {
    for (const second of CONDITIONS.slice(index + 1)) {
      const both = statusWith(first, second);
      // A verdict on the state hash replaces the one before it.
      if (!both.has(first)) continue;
      const allowed = abilities(statusWith(first)).filter((name) => abilities(statusWith(second)).includes(name));
      expect(abilities(both), `${first} and ${second}`).toEqual(allowed);
    }
  });
});

it("a stalled disk is the refusal only if the state is sound, because a backup may then still read the state", () => {
  const others = CONDITIONS.filter((condition) => condition !== "diskStalled");
  const stalled = others.filter((other) => statusWith("diskStalled", other).refusal?.code === "SYNOD_ERR_DISK_STALLED");
  expect(stalled).toEqual(["hashUnchecked"]);
});

it("a fence keeps its first reason, and keeps the directory if the member is one side of a fork", () => {
  const status = statusWith("forked", "fenced");
  status.enterFence({ kind: "disk", reason: "the disk failed" });
  expect(status.fence).toEqual({ kind: "forked", reason: "a checksum is wrong" });
});

it("a failed disk of one side of a fork keeps its own kind of fence, which a restart can end", () => {
  const status = statusWith("forked");
  status.enterFence({ kind: "disk", reason: "the disk failed" });
  expect(status.fence?.kind).toBe("disk");
});

it("a member that has stopped is not fenced by a job that fails afterwards", () => {
  expect(statusWith("stopping", "fenced").fence).toBeNull();
});

it("a condition cannot begin twice, or end before it has begun", () => {
  expect(() => statusWith("loading", "loading")).toThrow(InvariantError);
  expect(() => statusWith().leaveFork()).toThrow(InvariantError);
});
