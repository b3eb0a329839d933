import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { SEED } from "../../harness/seed.ts";
import { needs, useNamespace } from "../support/use-namespace.ts";
import { DISASTERS } from "./disasters.ts";
import { FAULTS, spreadMembers } from "./faults.ts";
import { RELEASES } from "./releases.ts";
import {
  expectHealthy,
  install,
  inventory,
  openInstallation,
  POLL,
  setBucketKey,
  type Installation,
} from "./installation.ts";

const PROCEDURES = { ...FAULTS, ...RELEASES, ...DISASTERS };
type Name = keyof typeof PROCEDURES;

/** The steps without SYNOD_E2E_STEPS. Each failure and each restore is followed by a step that it could block. */
const SHORT: readonly Name[] = [
  "replace the first claim, and delete another pod",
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
  const [here, clients] = [useNamespace("month"), useNamespace("clients")];
  let installation: Installation;
  let installed: string[];
  let hasFailed = false;

  beforeEach(({ skip, onTestFailed }) => {
    needs("pod addresses", skip);
    skip(hasFailed, "an earlier step has failed");
    onTestFailed(() => void (hasFailed = true));
  });
  afterAll(() => Promise.all([installation?.bucket.stop(), installation?.terminal.close()]));

  test("install", async () => {
    installation = await openInstallation(here().place, clients().place, helm, random);
    await setBucketKey(installation);
    await install(installation);
    await installation.writer.start(installation.cluster, 200, installation.home);
    await expectHealthy(installation);
    await expect.poll(async () => (installed = await inventory(installation)).join(), POLL).not.toMatch(/Job|restore/);
  });

  for (const [index, name] of (steps === undefined ? SHORT : draw(Number(steps))).entries())
    test(`step ${index + 1}: ${name}`, async () => {
      await spreadMembers(installation);
      await PROCEDURES[name](installation);
      await expectHealthy(installation);
      await expect.poll(() => inventory(installation), POLL).toEqual(installed);
    });
});
