import { expect, it } from "vitest";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { saveFence, readFence } from "../../../src/storage/folder/fence-file.ts";
import { FOLDER } from "../fixtures.ts";

it("keeps the first reason for a permanent fence, because later ones follow from it", async () => {
  const disk = new SimulatedDisk();
  expect(await readFence(disk.fileSystem(), FOLDER)).toBeNull();
  await saveFence(disk.fileSystem(), FOLDER, { kind: "copied", reason: "the first" });
  await saveFence(disk.fileSystem(), FOLDER, { kind: "corrupt", reason: "the second" });
  disk.losePower(0);
  expect(await readFence(disk.fileSystem(), FOLDER)).toEqual({ kind: "copied", reason: "the first" });
});
