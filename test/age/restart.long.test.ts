import { test } from "vitest";
import { expectRestart, oldMembers } from "./old-members.ts";

// An hour fills the history, the sessions and the tokens. The lock runs for hours until its first snapshot is due.
test.concurrent.for([
  { life: "lock", hours: 0, has: "lock" },
  { life: "writer", hours: 1, has: "counters.synod/check/counter" },
  { life: "visitors", hours: 1, has: "loginToken" },
] as const)(
  "members restart just before a snapshot, in the life $life",
  async ({ life, hours, has }, { expect, onTestFinished }) => {
    const old = await oldMembers({ lives: [life], hours }, onTestFinished);
    expect(old.acknowledged).toHaveProperty(has);
    await expectRestart(old);
  },
);
