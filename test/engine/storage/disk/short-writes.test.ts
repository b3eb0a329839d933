import fs from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { NodeFileSystem } from "../../../../src/engine/storage/disk/file-system.ts";

type Write = (fd: number, bytes: Uint8Array, from: number, length: number, at: number, done: () => void) => void;

it("continues a write of which the kernel took only a part", async () => {
  const directory = await mkdtemp(join(tmpdir(), "synod-files-"));
  // No real file system does this on demand.
  const write = fs.write as Write;
  const spy = vi
    .spyOn(fs as { write: Write }, "write")
    .mockImplementation((fd, bytes, from, length, at, done) =>
      write(fd, bytes, from, length > 3 && from === 0 ? 3 : length, at, done),
    );
  syncBuiltinESMExports();
  onTestFinished(async () => {
    spy.mockRestore();
    syncBuiltinESMExports();
    await rm(directory, { recursive: true });
  });
  const file = await new NodeFileSystem().open(join(directory, "one"), "create");
  await file.write(Uint8Array.of(1, 2, 3, 4, 5), 4);
  await file.close();
  expect(spy).toHaveBeenCalledTimes(2);
  expect([...(await readFile(join(directory, "one")))]).toEqual([0, 0, 0, 0, 1, 2, 3, 4, 5]);
});
