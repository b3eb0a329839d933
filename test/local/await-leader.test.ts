import { expect, it } from "vitest";
import { awaitLeader } from "../../src/local/await-leader.ts";
import type { LocalNode } from "../../src/local/local-node.ts";
import { serve } from "../support/serve.ts";

/** A node that gives these answers to requests for its status, and then repeats the last one. */
async function node(name: string, ...answers: { leader: string; round: number }[]): Promise<LocalNode> {
  const url = await serve((_, response) => {
    const { leader, round } = (answers.length > 1 ? answers.shift() : answers[0]) ?? {};
    const role = leader === name ? "leader" : "follower";
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify({ name, role, leader, ballot: { round } }));
  });
  return { name, url, pid: null, state: "running" };
}

const OLD = { leader: "a", round: 1 };
const NEW = { leader: "b", round: 2 };

it("passes over a deposed leader that still claims its role", async () => {
  const nodes = [await node("a", OLD), await node("b", NEW)];
  expect(await awaitLeader(() => nodes, 60_000)).toEqual({ name: "b", url: nodes[1]?.url });
});

it("can wait until all nodes name the same leader", async () => {
  const nodes = [await node("a", OLD, NEW), await node("b", { leader: "c", round: 1 }, NEW)];
  expect(await awaitLeader(() => nodes, 60_000, { unanimous: true })).toMatchObject({ name: "b" });
});
