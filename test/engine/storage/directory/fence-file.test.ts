import { expect, it } from "vitest";
import { SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";
import { saveFence, readFence } from "../../../../src/engine/storage/directory/fence-file.ts";
import { commitReset } from "../../../../src/engine/storage/directory/directory-swap.ts";
import { Boot, DIRECTORY } from "../fixtures.ts";

it("keeps the first reason for a permanent fence, because later ones follow from it", async () => {
  const disk = new SimulatedDisk();
  expect(await readFence(disk.fileSystem(), DIRECTORY)).toBeNull();
  await saveFence(disk.fileSystem(), DIRECTORY, { kind: "copied", reason: "the first" });
  await saveFence(disk.fileSystem(), DIRECTORY, { kind: "corrupt", reason: "the second" });
  disk.losePower(0);
  expect(await readFence(disk.fileSystem(), DIRECTORY)).toEqual({ kind: "copied", reason: "the first" });
});

it.each(["forked", "corrupt"] as const)("no corruption changes a %s fence, and a reset ends it", async (kind) => {
  const disk = new SimulatedDisk();
  await (await Boot.start(disk)).storage.close();
  await saveFence(disk.fileSystem(), DIRECTORY, { kind, reason: "why" });
  for (const path of [...disk.paths(), `${DIRECTORY}/pending-swap.json`])
    for (const remains of [new Uint8Array(0), new Uint8Array(80)]) {
      disk.plant(path, remains);
      await expect(Boot.start(disk), path).rejects.toMatchObject({ details: { kind } });
    }
  await commitReset(disk.fileSystem(), DIRECTORY);
  await Boot.start(disk);
  expect(await readFence(disk.fileSystem(), DIRECTORY)).toBeNull();
});
