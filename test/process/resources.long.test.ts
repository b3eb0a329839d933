import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { Scratch } from "../harness/program.ts";
import { canPreload, missingResources } from "./preload.ts";
import { type Pair, startPair, RUN_MODES } from "./run-modes.ts";

const TROUBLE_MS = 3_000;
const PATIENCE = { timeout: 90_000, interval: 100 };

describe.skipIf(!canPreload)("however members run, they serve again without a person", () => {
  const scratch = new Scratch();
  const revisions = new Map<Pair, number>();
  let switches: string;
  let pairs: Pair[];
  const take = (resource: string): void => writeFileSync(join(switches, resource), "");
  const give = (resource: string): void => rmSync(join(switches, resource));
  const pids = (): number[] => pairs.flatMap((pair) => pair.pids());

  /** The revision grows, so no cluster has started over. */
  async function untilAllServe(): Promise<void> {
    for (const pair of pairs) {
      const revision = await vi.waitFor(pair.write, PATIENCE).catch((cause: unknown) => {
        throw new Error(`${pair.mode}: ${pair.programs.map(({ output }) => output.slice(-2_000)).join("\n")}`, {
          cause,
        });
      });
      expect(revision, pair.mode).toBeGreaterThan(revisions.get(pair) ?? 0);
      revisions.set(pair, revision);
    }
  }

  /** Lets the trouble last. Returns the ways whose write has succeeded in that time. */
  async function suffer(): Promise<string[]> {
    const writes = pairs.map((pair) =>
      pair.write().then(
        () => pair.mode,
        () => [],
      ),
    );
    await pause(TROUBLE_MS);
    return (await Promise.all(writes)).flat();
  }

  beforeAll(async () => {
    switches = scratch.directory();
    const env = missingResources(switches);
    pairs = await Promise.all(RUN_MODES.map((mode) => startPair(mode, scratch, env)));
    await untilAllServe();
  }, 120_000);
  afterAll(() => scratch.clean());

  it("after a lack of descriptors, which ends no process", async () => {
    const before = pids();
    for (const pid of before) execFileSync("prlimit", [`--pid=${pid}`, "--nofile=3:"]);
    await suffer();
    for (const pid of pids()) execFileSync("prlimit", [`--pid=${pid}`, "--nofile=1024:"]);
    expect(pids()).toEqual(before);
    await untilAllServe();
  });

  it("after a lack of space, which ends no process", async () => {
    const before = pids();
    take("space");
    expect(await suffer()).toEqual([]);
    give("space");
    await untilAllServe();
    expect(pids()).toEqual(before);
  });

  it("after failed syncs, and failed name lookups while they look for each other again", async () => {
    take("syncs");
    take("names");
    expect(await suffer()).toEqual([]);
    give("syncs");
    await suffer();
    give("names");
    await untilAllServe();
    expect(pairs.map(({ programs }) => programs[0]?.child.exitCode)).toEqual([74, 74, null, null, null]);
  });
});
