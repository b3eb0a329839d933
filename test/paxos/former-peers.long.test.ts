import { expect, test } from "vitest";
import { memberId } from "../../src/paxos/ids.ts";
import { collectGarbage } from "../../src/server/process/process-memory.ts";
import { LoneCore } from "./lone-core.ts";

const PEERS = 50_000;

test("a member keeps no memory for peers that came and went", () => {
  const core = new LoneCore();
  const heapAfterPeers = (first: number): number => {
    for (let number = first; number < first + PEERS; number++) {
      const peer = memberId(String(number).padStart(32, "f"));
      core.input({ type: "linkUp", peer }).input({ type: "linkDown", peer });
    }
    collectGarbage();
    return process.memoryUsage().heapUsed;
  };
  const before = heapAfterPeers(0);
  expect((heapAfterPeers(PEERS) - before) / PEERS).toBeLessThan(16);
});
