import { expect, it } from "vitest";
import { inTemporaryFolder } from "../../../../tools/programs.ts";
import { NodeFileSystem } from "../../../../src/engine/storage/disk/file-system.ts";
import { openStorage } from "../../../../src/engine/storage/open.ts";
import { Recorder } from "../fixtures.ts";

it.runIf(process.getuid?.() === 0)("names the folder if the user may not write there (needs root)", () =>
  inTemporaryFolder(async (folder) => {
    process.seteuid?.(65_532);
    try {
      const opened = openStorage({
        fileSystem: new NodeFileSystem(),
        folder,
        memberName: "a",
        listener: new Recorder(),
      });
      await expect(opened).rejects.toMatchObject({
        code: "SYNOD_ERR_DISK",
        message: expect.stringMatching(`cannot write to the data folder ${folder}`) as string,
      });
    } finally {
      process.seteuid?.(0);
    }
  }),
);
