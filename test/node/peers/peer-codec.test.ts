import { expect, it } from "vitest";
import { codecUpTo, PEER_CODEC } from "../../../src/node/peers/peer-codec.ts";
import { NEW_CLUSTER_STATE_VERSION } from "../../../src/paxos/ids.ts";
import { DEFAULT_STATE_VERSION, NEWEST_STATE_VERSION } from "../../../src/state/command-table.ts";

it("a member acts like an earlier release while it holds the state version, unless its folder is newer", () => {
  expect(codecUpTo(undefined, 1).newest).toBe(PEER_CODEC.newest);
  expect(codecUpTo(1, 1).newest).toBe(1);
  expect(codecUpTo(1, 2).newest).toBe(2);
  expect(codecUpTo(99, 1).newest).toBe(PEER_CODEC.newest);
});

it("a new cluster starts with the default state version", () => {
  expect(NEW_CLUSTER_STATE_VERSION).toBe(DEFAULT_STATE_VERSION);
});

it("the newest message format belongs to the newest state", () => {
  expect(PEER_CODEC.newest).toBe(NEWEST_STATE_VERSION);
});
