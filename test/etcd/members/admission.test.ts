import { expect, it } from "vitest";
import { admit } from "../../../src/etcd/members/admission.ts";
import { type Listed, MemberAttributes } from "../../../src/etcd/members/attributes.ts";
import { boundedFetch } from "../../../src/engine/calls/bounded-fetch.ts";
import { StoreState } from "../../../src/store/store-state.ts";
import type { Membership } from "../../../src/engine/cluster/membership-interface.ts";

const [FIRST, SECOND] = ["1".repeat(32), "2".repeat(32)];
const EMPTY = { id: FIRST, name: "new", cluster: null, fence: null, bootstrap: { existing: true, peers: "new=new:1" } };

/** A reservation in a real state. Each `meet` is a leader that has seen it unused, and gets this status. */
async function reservation() {
  const state = new StoreState();
  const attributes = new MemberAttributes({
    configuration: { voters: [], learners: [], removed: [] },
    attributes: state.attributes,
    read: (query, _, done) => done(state.answer(query)),
    write: (command, done) => queueMicrotask(() => done(state.apply(1, command))),
  });
  const urls = { peerUrls: ["http://new:1"], clientUrls: [] };
  await attributes.edit(() => [{ etcdId: "e".repeat(16), memberId: null, autoPromote: true, ...urls }]);
  const unused = attributes.list()[0] as Listed;
  const added: string[] = [];
  const membership = { add: async ({ id }: { id: string }) => added.push(id) } as unknown as Membership;
  const meet = (status: object) => {
    const fetch = boundedFetch(async () => Response.json(status));
    return admit({ attributes, membership, fetch, signal: new AbortController().signal }, unused);
  };
  return { attributes, added, meet };
}

it("gives a reservation to one id, even if two leaders race", async () => {
  const { added, meet } = await reservation();
  await Promise.allSettled([meet(EMPTY), meet({ ...EMPTY, id: SECOND })]);
  await expect(meet({ ...EMPTY, id: SECOND })).rejects.toThrow("lost its data");
  expect(added).toEqual([FIRST]);
  await meet(EMPTY);
  expect(added).toEqual([FIRST, FIRST]);
});

it("admits nobody once the reservation is removed", async () => {
  const { attributes, added, meet } = await reservation();
  await attributes.edit(() => []);
  await expect(meet(EMPTY)).rejects.toThrow("has changed");
  expect(added).toEqual([]);
});

it.each([
  ["belongs to a cluster", { cluster: SECOND }],
  ["may bootstrap a cluster", { bootstrap: { existing: false } }],
  ["is fenced", { fence: { kind: "corrupt", reason: "corrupt" } }],
  ["has a malformed id", { id: "x" }],
  ["sends a huge answer", { version: "x".repeat(300_000) }],
])("keeps the reservation if the process %s", async (_, status) => {
  const { attributes, meet } = await reservation();
  await expect(meet({ ...EMPTY, ...status })).rejects.toThrow("new:1");
  expect(attributes.list()).toMatchObject([{ memberId: null }]);
});
