import * as fc from "fast-check";
import { expect, it } from "vitest";
import { roleOf } from "../../src/local/dev/dev-view.ts";
import { EndlessCluster, writesIn } from "../../src/page/runner/endless-cluster.ts";
import { SlowMotion } from "../../src/page/live/slow-motion.ts";
import { leaderOf, NO_STORY, observe, tell } from "../../src/page/live/story.ts";
import { cracksOf } from "../../src/page/pictures/geometry.ts";

/** Returns the sentence after so many pictures. */
function play(film: SlowMotion, pictures: number): string {
  for (let shown = 0; shown < pictures; shown++) film.advance();
  return tell(film.story, film.nodes)[0];
}

it.each([0, 1, 2, 3, 4, 5, 6, 7, 8, 9])(
  "two leaders can die, and a third stops the writes (from picture %i)",
  (wait) => {
    const film = new SlowMotion(EndlessCluster, 1);
    expect(play(film, wait)).toBe("n1 leads. What if it dies?");
    for (let kills = 0; kills < 2; kills++) {
      const leader = leaderOf(film.nodes)?.name ?? "";
      film.act(leader, "kill");
      expect(play(film, 0)).toBe(`${leader} died. Who takes over?`);
      expect(play(film, 16)).toMatch(
        new RegExp(`^${leader} died, n\\d took over within \\d+\\sms, and nothing was lost`),
      );
    }
    film.act(leaderOf(film.nodes)?.name ?? "", "kill");
    const { confirmed } = film.cluster;
    expect(play(film, 20)).toBe("With 2 of 5 members left, the cluster waits.");
    expect(film.cluster.confirmed).toBe(confirmed);
    for (const { name } of film.nodes) film.act(name, "start");
    expect(play(film, 25)).toContain("nothing was lost");
  },
);

it("the sentence admits a confirmed write that no member has", () => {
  const film = new SlowMotion(EndlessCluster, 1);
  film.act("n1", "kill");
  film.cluster.confirmed += 2;
  expect(play(film, 20)).toContain("a write is missing");
  expect(writesIn(["1-7", "8", "8", "10"])).toBe(8);
});

it("after any kills and restarts, all members catch up and keep only a short history", async () => {
  const move = fc.tuple(fc.constantFrom("kill", "start"), fc.integer({ min: 1, max: 5 }), fc.nat(300));
  const property = fc.property(fc.array(move, { minLength: 8 }), (moves) => {
    const cluster = new EndlessCluster(1, () => {});
    const run = (steps: number): void => Array.from({ length: steps }).forEach(() => cluster.step());
    for (const [action, member, steps] of moves) {
      cluster[action](member);
      run(steps);
    }
    const before = cluster.confirmed;
    for (const { number } of cluster.members) cluster.start(number);
    run(1_000);
    for (const { replica, disk } of cluster.members) {
      expect(writesIn(replica.commands)).toBeGreaterThan(before + 100);
      expect(Math.max(replica.commands.length, disk.entries.size)).toBeLessThan(70);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 10 });
});

it("of two members that think they lead, the one with the higher ballot wears the crown", () => {
  const nodes = [1, 2].map((round) => ({ name: `n${round}`, state: "running", role: "leader", round, actions: [] }));
  expect(
    tell(
      observe(
        observe(
          NO_STORY,
          nodes.map((node) => ({ ...node, role: node.round === 1 ? "leader" : "follower" })),
        ),
        nodes,
      ),
      nodes,
    )[0],
  ).toBe("n1 lost the lead, and n2 took over.");
});

it("a leader that falls silent is not said to be frozen, and its death replaces that word", () => {
  const follower = { state: "running", role: "follower", round: 1, actions: [] };
  let story = NO_STORY;
  const told = [{ role: "leader" }, { role: "no answer" }, { role: "-", state: "killed" }].map((first) => {
    const nodes = [first, {}, {}].map((own, at) => ({ ...follower, name: `n${at + 1}`, ...own }));
    return tell((story = observe(story, nodes)), nodes)[0];
  });
  expect(told.slice(1)).toEqual(["n1 fell silent. Who takes over?", "n1 died. Who takes over?"]);
});

it.each(["no answer", "leader"])(
  "a leader whose role is still %s at the takeover is said to have died once it has",
  (role) => {
    const member = { state: "running", role: "follower", round: 1, actions: [] };
    const successor = { role: "leader", round: 2 };
    let story = NO_STORY;
    const told = [
      [{ role: "leader" }, {}],
      [{ role }, successor],
      [{ role: "-", state: "killed" }, successor],
    ].map((two) => {
      const nodes = [...two, {}].map((own, at) => ({ ...member, name: `n${at + 1}`, ...own }));
      return tell((story = observe(story, nodes)), nodes)[0];
    });
    expect(told.at(-1)).toBe("n1 died, and n2 took over.");
  },
);

it.each([
  ["seen", [{ role: "candidate", round: 3 }]],
  ["missed", []],
])(
  "the story of a death outlasts a second election of the successor, whose campaign the page has %s",
  (_, campaign) => {
    const member = { state: "running", role: "follower", round: 1, actions: [] };
    const afterDeath = [{ role: "leader", round: 2 }, ...campaign, { role: "leader", round: 3 }];
    let story = NO_STORY;
    const told = [[{ role: "leader" }, {}], ...afterDeath.map((own) => [{ role: "-", state: "killed" }, own])].map(
      (two) => {
        const nodes = [...two, {}].map((own, at) => ({ ...member, name: `n${at + 1}`, ...own }));
        story = observe(story, nodes);
        return [tell(story, nodes)[0], story.term];
      },
    );
    // The page measures the pause from a write of the term before, so the term must stay too.
    expect(told.at(-1)).toEqual(["n1 died, and n2 took over.", 2]);
  },
);

it.each([
  [true, "Looking for the leader…"],
  [false, "With 1 of 3 members left, the cluster waits."],
])("with links to the silent members up (%s), the page says: %s", (isLinked, sentence) => {
  const member = { state: "running", round: 1, actions: [], isLinked };
  const nodes = ["follower", "no answer", "no answer"].map((role, at) => ({ ...member, name: `n${at + 1}`, role }));
  expect(tell(NO_STORY, nodes)[0]).toBe(sentence);
});

it("the sentence blames no election while the members are still starting", () => {
  const role = roleOf({ name: "n1", state: "running", pid: 1, url: "", status: null });
  const nodes = [{ name: "n1", state: "running", role, round: 0, actions: [] }];
  expect(tell({ ...NO_STORY, ended: { name: "n1", state: "killed" } }, nodes)[0]).toContain("Waiting for the members");
});

it("the plate cracks only where its pieces are the sides of a partition", () => {
  const between = (side: number[], other: number[]) =>
    side.flatMap((a) => other.flatMap((b) => [[a, b] as const, [b, a] as const]));
  expect(cracksOf(between([5, 1], [2, 3, 4]), 5)).toEqual([1, 4]);
  expect(cracksOf(between([1, 3], [2, 4, 5]), 5)).toEqual([]);
  expect(cracksOf([[1, 2]], 3)).toEqual([]);
});
