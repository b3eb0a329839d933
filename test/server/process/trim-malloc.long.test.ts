import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";

const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
const canTrim = header.glibcVersionRuntime !== undefined;

/** Frees 120 of 128 MiB. The buffers that stay keep the allocator's heap from shrinking. */
const PROGRAM = `
  import { collectGarbage } from "${new URL("../../../src/server/process/process-memory.ts", import.meta.url)}";
  const buffers = Array.from({ length: 4096 }, () => Buffer.alloc(32 * 1024, 1));
  const before = process.memoryUsage.rss();
  for (const index of buffers.keys()) if (index % 16 !== 15) buffers[index] = null;
  collectGarbage();
  collectGarbage();
  process.stdout.write(String((before - process.memoryUsage.rss()) / 2 ** 20));`;

function freedMib(...flags: string[]): number {
  const { stdout, stderr } = spawnSync(process.execPath, [...flags, "--input-type=module", "-e", PROGRAM]);
  expect(String(stderr)).toBe("");
  return Number(stdout);
}

it.runIf(canTrim)("a collection returns the holes between live buffers to the system", () => {
  expect(freedMib()).toBeGreaterThan(80);
});

it.runIf(canTrim)("a collection leaves the holes, and does not fail, if Node.js cannot call glibc", () => {
  expect(freedMib("--no-experimental-ffi")).toBeLessThan(80);
});
