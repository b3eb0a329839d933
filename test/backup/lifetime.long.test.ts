// The life of an archive, drawn from a seed. SYNOD_SEED is the first seed, and SYNOD_RANDOM_RUNS their number.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { it, vi } from "vitest";
import { SEED } from "../harness/seed.ts";
import { backupName } from "../../src/backup/archive/archive-file.ts";
import { parseBackup } from "./lifetime/cluster.ts";
import * as steps from "./lifetime/steps.ts";
import { type Site, World } from "./lifetime/world.ts";

// Compression on other threads would end in an order that no seed repeats.
vi.mock("node:zlib", async (original) => {
  const zlib = await original<typeof import("node:zlib")>();
  const { promisify } = await import("node:util");
  const blocking = (call: typeof zlib.zstdCompressSync) =>
    Object.assign(() => {}, { [promisify.custom]: async (...given: Parameters<typeof call>) => call(...given) });
  return { ...zlib, zstdCompress: blocking(zlib.zstdCompressSync), zstdDecompress: blocking(zlib.zstdDecompressSync) };
});

const RUNS = Number(process.env["SYNOD_RANDOM_RUNS"] ?? 30);
const SEEDS = Array.from({ length: RUNS }, (_, run) => SEED + run);
const STEPS = 100;
const BY_NAME = { ...steps };

type Weights = Partial<Record<keyof typeof steps, number>>;

const ROUTINE: Weights = { write: 8, work: 24, writeMuch: 2, wait: 10, readingDrill: 6, settle: 3, deleteSite: 1 };
/** Each run leaves out half of these, so that the others meet more often. */
const EVENTS: Weights = {
  kill: 5,
  outage: 4,
  addArchiver: 3,
  setClock: 3,
  forgetLog: 2,
  corrupt: 2,
  choose: 2,
  archivingDrill: 2,
  restoreAnyPoint: 2,
  reinstallWithRestore: 1,
  reinstallEmpty: 1,
  recover: 1,
  oldVolumes: 2,
  copyBeside: 1,
};

async function live(world: World): Promise<void> {
  const { random, archives, trace } = world;
  const weights = [...Object.entries(ROUTINE), ...Object.entries(EVENTS).filter(() => random.chance(0.5))];
  const deck = weights.flatMap(([name, weight]) => Array.from({ length: weight }, () => name as keyof Weights));
  const drawn = Array.from({ length: STEPS }, () => random.pick(deck));
  for (const [number, name] of (["install", ...drawn, "settle"] as const).entries()) {
    trace.push(`step ${number}, ${name}`);
    await BY_NAME[name](world);
    for (const { oracle, touched } of archives) {
      for (const line of touched) await oracle.checkPoints(line, 1);
      if (touched.size > 0) await oracle.checkDefault();
      touched.clear();
    }
  }
  for (const { oracle } of archives)
    for (const line of oracle.lines.values()) await oracle.checkPoints(line, 3).then(() => oracle.checkEnd(line));
}

it.each(SEEDS)("keeps every promise with seed %i", async (seed) => {
  const directory = mkdtempSync(join(tmpdir(), `synod-lifetime-${seed}-`));
  const world = new World(seed, directory);
  await live(world).catch((error: Error) => {
    writeFileSync(join(directory, "trace"), world.trace.join("\n"));
    const step = world.trace.findLast((line) => line.startsWith("step"));
    throw new Error(`Seed ${seed}, ${step}: ${error.message}\n${directory} has the archives and a trace.`, {
      cause: error,
    });
  });
  rmSync(directory, { recursive: true });
});

it("does not rely on the full backup of a copy that has run beside it", async ({ onTestFinished }) => {
  const directory = mkdtempSync(join(tmpdir(), "synod-lifetime-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const world = new World(1, directory);
  steps.install(world);
  await steps.settle(world);
  const [{ cluster }] = world.sites as [Site];
  const copy = cluster.copy(0);
  steps.write(world, { cluster: copy, retentionMs: 0 });
  for (let writes = 0; writes < 3; writes++) steps.write(world);
  await world.complete(["copy"]);
  const bytes = copy.backup();
  const about = { timelineNumber: 1, afterSlot: 0, savedMs: world.truth.nowMs, bytes: bytes.length };
  await world.archives[0].oracle.store.put(backupName(parseBackup(bytes), about), bytes);
  await steps.settle(world);
});
