import { expect, it } from "vitest";
import { keyFromText } from "../../../../src/store/key.ts";
import { by } from "../../../store/authors/stamped.ts";
import { put } from "../../../store/helpers.ts";
import { HealthCluster, memberOf } from "../health/health-cluster.ts";

/** Writes through a member of a new cluster, as soon as that member runs. Returns how long it took, and the author. */
async function writeFirst(cluster: HealthCluster): Promise<[number, string | undefined]> {
  const [computer] = cluster.computers;
  if (computer === undefined) throw new Error("The cluster has no member.");
  await cluster.pass(1_000, () => computer.member !== null);
  const startMs = cluster.world.nowMs;
  expect(await cluster.outcome(computer, (member, done) => member.writes.submit(by("me", put("k", "")), done))).toBe(
    "ok",
  );
  const tookMs = cluster.world.nowMs - startMs;
  await cluster.pass(500);
  return [tookMs, memberOf(computer).state.get(keyFromText("k"))?.author];
}

it.each([1, 3, 5])("the first write to a new cluster of %i has its author", async (size) => {
  expect((await writeFirst(new HealthCluster(size)))[1]).toBe("me");
});

it("it has its author also if a member starts a moment after the election", async () => {
  const cluster = new HealthCluster(3);
  await cluster.pass(1_000, () => cluster.computers.every(({ member }) => member !== null));
  cluster.computers[2]?.kill();
  await cluster.pass(2_000, () => cluster.computers.some(({ member }) => member?.leads));
  cluster.world.after(300, () => cluster.computers[2]?.start());
  expect((await writeFirst(cluster))[1]).toBe("me");
});

it("a member that stays away delays the first write by a second, and no later one", async () => {
  const cluster = new HealthCluster(3);
  await cluster.pass(1_000, () => cluster.computers.every(({ member }) => member !== null));
  cluster.computers[2]?.kill();
  await cluster.elect();
  expect(await writeFirst(cluster)).toEqual([expect.closeTo(1_050, -2), undefined]);
  expect((await writeFirst(cluster))[0]).toBeLessThan(50);
});
