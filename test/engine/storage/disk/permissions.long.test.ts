import { expect, it } from "vitest";
import { inTemporaryDirectory } from "../../../../tools/programs.ts";
import { NodeFileSystem } from "../../../../src/engine/storage/disk/file-system.ts";
import { openStorage } from "../../../../src/engine/storage/open.ts";
import { Recorder } from "../fixtures.ts";

it.runIf(process.getuid?.() === 0)("names the directory if the user may not write there (needs root)", () =>
  inTemporaryDirectory(async (directory) => {
    process.seteuid?.(65_532);
    try {
      const opened = openStorage({
        fileSystem: new NodeFileSystem(),
        directory,
        memberName: "a",
        listener: new Recorder(),
      });
      await expect(opened).rejects.toMatchObject({
        code: "SYNOD_ERR_DISK",
        message: expect.stringMatching(`cannot write to the data directory ${directory}`) as string,
      });
    } finally {
      process.seteuid?.(0);
    }
  }),
);
