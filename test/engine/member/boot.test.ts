import { describe, expect, it } from "vitest";
import { DiskRelay } from "../../../src/engine/member/boot.ts";
import { LoneMember } from "./lone-member.ts";

describe("a member learns what its storage reported during the replay", () => {
  it.each([[[true]], [[true, false]]])("about a full disk: %j", (reports) => {
    const relay = new DiskRelay();
    for (const full of reports) relay.onDiskFull(full);
    const { member } = new LoneMember();
    relay.attach(member);
    expect(member.diskFull).toBe(reports.at(-1));
  });

  it("about a failed sync", () => {
    const relay = new DiskRelay();
    relay.onSyncFailed(new Error("EIO"));
    const { member, fences } = new LoneMember();
    relay.attach(member);
    expect(fences).toEqual([{ kind: "disk", reason: "the disk failed: EIO" }]);
  });
});
