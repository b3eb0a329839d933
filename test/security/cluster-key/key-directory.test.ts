import { mkdtemp, rename, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { readKeyDir } from "../../../src/security/cluster-key/key-directory.ts";
import { key, keyText } from "./keys.ts";

let directory = "";

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "synod-keys-"));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
});

const put = (name: string, text: string): Promise<void> => writeFile(join(directory, name), text);

describe("a key directory", () => {
  it("contains the current key and, during a rotation, the previous one", async () => {
    await put("current", keyText(1));
    expect(await readKeyDir(directory)).toEqual([key(1)]);
    await put("previous", `${keyText(2)}\n`);
    expect(await readKeyDir(directory)).toEqual([key(1), key(2)]);
  });

  it.each([
    ["no current key", {}, /has no file "current"/],
    ["no key but the previous", { previous: keyText(1) }, /has no file "current"/],
    ["an empty file", { current: "" }, /does not contain a key/],
    ["half a key", { current: keyText(1).slice(1) }, /does not contain a key/],
    ["a previous key that is none", { current: keyText(1), previous: "x" }, /previous does not contain a key/],
  ])("with %s is refused with a code", async (_, files, message) => {
    for (const [name, text] of Object.entries(files)) await put(name, text);
    await expect(readKeyDir(directory)).rejects.toMatchObject({
      code: "SYNOD_ERR_BAD_REQUEST",
      message: expect.stringMatching(message),
    });
  });

  it("is read through the symbolic links of a mounted Secret", async () => {
    const secret = async (name: string, text: string): Promise<void> => {
      const { mkdir } = await import("node:fs/promises");
      await mkdir(join(directory, name));
      await writeFile(join(directory, name, "current"), text);
      await symlink(name, join(directory, "..data.new"));
      await rename(join(directory, "..data.new"), join(directory, "..data"));
    };
    await secret("..1", keyText(1));
    await symlink("..data/current", join(directory, "current"));
    expect(await readKeyDir(directory)).toEqual([key(1)]);
    await secret("..2", keyText(2));
    expect(await readKeyDir(directory)).toEqual([key(2)]);
  });
});
