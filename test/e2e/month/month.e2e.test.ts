import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { SEED } from "../../harness/seed.ts";
import { needs, scene } from "../support/scene.ts";
import { DISASTERS } from "./disasters.ts";
import { FAULTS, spreadMembers } from "./faults.ts";
import { RELEASES } from "./releases.ts";
import { expectHealthy, install, inventory, openSite, POLL, setBucketKey, type Site } from "./site.ts";

const PROCEDURES = { ...FAULTS, ...RELEASES, ...DISASTERS };
type Name = keyof typeof PROCEDURES;

/** The steps without SYNOD_E2E_STEPS. Each failure and each restore is followed by a step that it could block. */
const SHORT: readonly Name[] = [
  "replace the first claim, and delete another pod",
  "fail an upgrade of the members",
  "fail an upgrade while a node is drained",
  "upgrade",
  "stop and start",
  "revert in a pod",
  "restore the end of the archive",
  "restore the end of the archive",
];

const { SYNOD_E2E_STEPS: steps, SYNOD_E2E_FAULTS: pattern = "" } = process.env;
const random = new SeededRandom(SEED);
const helm = SEED % 2 === 1 ? "helm" : "helm4";

/** Draws as from a deck of cards, so that a long month has every procedure. */
function draw(count: number): Name[] {
  const names = (Object.keys(PROCEDURES) as Name[]).filter((name) => new RegExp(pattern).test(name));
  const deck: Name[] = [];
  return Array.from({ length: count }).flatMap(() => {
    if (deck.length === 0) deck.push(...names);
    return deck.splice(random.below(deck.length), 1);
  });
}

describe(`an operator's month with ${helm} (seed ${SEED})`, () => {
  const [here, clients] = [scene("month"), scene("clients")];
  let site: Site;
  let installed: string[];
  let hasFailed = false;

  beforeEach(({ skip, onTestFailed }) => {
    needs("pod addresses", skip);
    skip(hasFailed, "an earlier step has failed");
    onTestFailed(() => void (hasFailed = true));
  });
  afterAll(() => Promise.all([site?.bucket.stop(), site?.terminal.close()]));

  test("install", async () => {
    site = await openSite(here().place, clients().place, helm, random);
    await setBucketKey(site);
    await install(site);
    await site.writer.start(site.cluster, 200, site.home);
    await expectHealthy(site);
    await expect.poll(async () => (installed = await inventory(site)).join(), POLL).not.toMatch(/Job|restore/);
  });

  for (const [index, name] of (steps === undefined ? SHORT : draw(Number(steps))).entries())
    test(`step ${index + 1}: ${name}`, async () => {
      await spreadMembers(site);
      await PROCEDURES[name](site);
      await expectHealthy(site);
      await expect.poll(() => inventory(site), POLL).toEqual(installed);
    });
});
