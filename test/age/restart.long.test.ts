import { test } from "vitest";
import { expectRestart, oldMembers } from "./old-members.ts";

// An hour fills the history, the sessions and the tokens. The lock runs for hours until its first snapshot is due.
test.concurrent.for([
  { workload: "lock", hours: 0, has: "lock" },
  { workload: "writer", hours: 1, has: "counters.synod/check/counter" },
  { workload: "visitors", hours: 1, has: "loginToken" },
] as const)(
  "members restart just before a snapshot, under the workload $workload",
  async ({ workload, hours, has }, { expect, onTestFinished }) => {
    const old = await oldMembers({ workloads: [workload], hours }, onTestFinished);
    expect(old.acknowledged).toHaveProperty(has);
    await expectRestart(old);
  },
);
