import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Player, playScenario } from "../../../src/simulation/scenario/player.ts";

const failureOf = (text: string): string | undefined => playScenario(text).failure?.message;

describe("a script", () => {
  it.each([
    ["cluster 3\ncampaing 1", "line 2: unknown command campaing"],
    ["campaign 1", "line 1: the script must begin with `cluster N`"],
    ["cluster 3\ncluster 3", "line 2: the cluster already exists"],
    ["cluster 12", "line 1: a cluster has 1 to 9 members"],
    ["cluster 3\ncampaign x", "line 2: x is not a member"],
    ["cluster 3\ndeliver prepair", "line 2: unknown message type prepair"],
    ["cluster 3\nrun 10 20", "line 2: unexpected 20"],
    ["cluster 3\nrepeat 3\nrun", "line 2: repeat without end"],
    ["cluster 3\nend", "line 2: end without repeat"],
    ["cluster 3\n\n# a comment\nexpect leader 1", "line 4: expectation not met: no leader is ready"],
    ["cluster 3\ncrash 1\ncampaign 1", "line 3: Error: member 1 is down"],
    ["cluster 3\nrun until leader 3 within 0", "line 2: not met within 0 ms: no leader is ready"],
  ])("%j fails with the line and the reason", (text, message) => {
    expect(failureOf(text)).toBe(message);
  });

  it("of random words never throws or hangs", async () => {
    const word = fc.constantFrom(
      "cluster",
      "3",
      "run",
      "1",
      "2",
      "deliver",
      "propose",
      "a",
      "tick",
      "100",
      "expect",
      "leader",
      "=",
      "drop",
      "hold",
      "crash",
      "restart",
      "repeat",
      "end",
      "link",
      "up",
      "down",
      "1>2",
      "partition",
      "1|2,3",
      "all",
      "read",
      "snapshot",
      "#",
      "\n",
      "sync",
      "disk",
      "manual",
    );
    await fc.assert(
      fc.property(fc.array(word, { maxLength: 60 }), (words) => {
        playScenario(`cluster 3\n${words.join(" ").replaceAll(" \n ", "\n")}`);
      }),
      { numRuns: 300 },
    );
  });

  it("gives the same trace every time, and another one with another seed", () => {
    const play = (seed: number): string =>
      playScenario(`cluster 5 seed=${seed}\nshow heartbeats\nrun 2000\nstatus`).trace.slice(1).join("\n");
    expect(play(1)).toBe(play(1));
    expect(play(1)).not.toBe(play(2));
  });

  it("can be paused between two commands to inspect the stage", () => {
    const player = new Player("# about\ncluster 3\ncampaign 1\nrun\npropose 1 x");
    for (let commands = 0; commands < 4; commands++) player.step();
    expect(player.done).toBe(false);
    expect(player.stage.cluster.member(1).status()).toMatchObject({ role: "leader", ready: true });
    expect(player.script.about).toEqual(["about"]);
  });
});
