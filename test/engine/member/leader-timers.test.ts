import { expect, it } from "vitest";
import { put } from "../../store/helpers.ts";
import { follow, startLeader } from "./lone-leader.ts";

it("tells an idle cluster within two milliseconds that a change is chosen, without waiting for the next heartbeat", async () => {
  const lone = await startLeader();
  await lone.soon();
  await follow(lone);
  lone.member.writes.submit(put("k", "v"), () => {});
  await lone.receive({ type: "disk", full: false });
  const [accept] = (await follow(lone)).filter(({ type }) => type === "accept");
  await lone.soon();
  const heard = await follow(lone);
  expect(accept).toBeDefined();
  // A thrifty leader announces it with an empty accept.
  const chosenThrough = accept?.type === "accept" ? accept.firstSlot : null;
  expect(heard).toContainEqual(expect.objectContaining({ type: "accept", values: [], chosenThrough }));
});

it("holds an accept and a second write back only until its timer fires, even if its disk hangs", async () => {
  const disk = { hangs: false };
  const lone = await startLeader({}, disk);
  await lone.soon();
  await follow(lone);
  disk.hangs = true;
  const entriesSent = (): number[] =>
    lone.sent.flatMap((sent) =>
      sent.type === "paxos" && sent.message.type === "accept" ? [sent.message.values.length] : [],
    );
  for (const key of ["a", "b"]) {
    lone.member.writes.submit(put(key, "v"), () => {});
    await lone.receive({ type: "disk", full: false });
  }
  expect(entriesSent()).toEqual([1]);
  await lone.soon();
  expect(entriesSent()).toEqual([1, 1, 2]);
});
