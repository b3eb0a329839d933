import { expect, it, onTestFinished } from "vitest";
import type { FakeMember } from "../../support/fake-member.ts";
import { Fixture } from "./fixture.ts";

it("a pass tells a member the address of each running peer that it has no link to", async () => {
  const fixture = await Fixture.start(3);
  onTestFinished(() => fixture.close());
  await fixture.settle();
  const [member, linked, missed] = fixture.members as [FakeMember, FakeMember, FakeMember];
  const peer = { name: "any", address: "stale:7400", refused: null };
  member.peers = [
    { ...peer, id: linked.memberId, link: "up" },
    { ...peer, id: missed.memberId, link: "dialing" },
    { ...peer, id: "f".repeat(32), link: "down" },
  ];
  await fixture.reconciler().pass("n/x");
  await member.until(() => member.calls.at(-1)?.path === "/v1/peers");
  expect(member.calls.at(-1)?.body).toEqual({ peers: [{ id: missed.memberId, address: new URL(missed.url).host }] });
});
