import { expect, it } from "vitest";
import { readDirectory } from "../../../../src/engine/member/disk/read-directory.ts";
import { STORE } from "../../../../src/store/store-state.ts";
import { storedMember } from "./stored-member.ts";
import { listKeys } from "../../../store/helpers.ts";
import { CASES, CORRUPTIONS, FILES } from "../../storage/corruptions.ts";
import { DIRECTORY } from "../../storage/fixtures.ts";

it.each(CASES)("a salvage admits every loss and changes nothing if the %s is %s", async (file, kind) => {
  const disk = (await storedMember()).disk.clone();
  await CORRUPTIONS[kind](disk, FILES[file](disk));
  disk.trace.length = 0;
  const reading = readDirectory(disk.fileSystem(), DIRECTORY, STORE);
  if (file === "snapshot" && kind !== "flipped")
    return expect(reading).rejects.toThrow(/cannot be salvaged. The snapshot of slot 2 is lost/);
  const { state, handle, missing, walCorrupt } = await reading;
  const keys = listKeys(state).items.map(({ key }) => new TextDecoder().decode(key));
  const claimed = Array.from({ length: handle.slot }, (_, index) => index + 1).filter(
    (at) => !missing.some((lost) => lost === at),
  );
  expect(keys).toEqual(claimed.map((at) => `k${at}`));
  const hasEntries = /(oldest|middle|newest) segment/.test(file);
  expect(keys.length).toBeGreaterThanOrEqual(hasEntries ? (kind === "flipped" ? 8 : 6) : 9);
  if (hasEntries) expect(walCorrupt).toBe(true);
  expect(disk.count((call) => !/^(open|read|size|close|list)/.test(call.kind))).toBe(0);
});

it("a salvage corrects one flipped bit in a snapshot, but not two", async () => {
  const disk = (await storedMember()).disk.clone();
  const path = FILES.snapshot(disk);
  const bytes = disk.contents(path);
  const intact = listKeys((await readDirectory(disk.fileSystem(), DIRECTORY, STORE)).state).items;
  const readWith = (at: number, mask: number) => {
    disk.plant(path, bytes.with(at, (bytes[at] as number) ^ mask));
    return readDirectory(disk.fileSystem(), DIRECTORY, STORE);
  };
  for (let at = bytes.length - 1; at >= 0; at = at > 12 ? Math.max(12, at - 211) : at - 1) {
    const { state, corruption } = await readWith(at, 1 << (at % 8));
    expect([listKeys(state).items, corruption.at(-1)]).toEqual([intact, expect.stringContaining("corrected")]);
  }
  await expect(readWith(1_500, 3)).rejects.toMatchObject({ code: "SYNOD_ERR_CORRUPT" });
});

it("a salvage reads a segment page by page if the disk fails to read all of it", async () => {
  const disk = (await storedMember()).disk.clone();
  const segment = FILES["middle segment"](disk);
  disk.fail = (call) => call.kind === "read" && call.path === segment && disk.trace.at(-2)?.kind === "size";
  expect(await readDirectory(disk.fileSystem(), DIRECTORY, STORE)).toMatchObject({ walCorrupt: true, missing: [] });
});

it("a salvage does not give up a segment that it merely has no permission to read", async () => {
  const disk = (await storedMember()).disk.clone();
  const [files, segment] = [disk.fileSystem(), FILES["middle segment"](disk)];
  const denied = Object.assign(new Error("permission denied"), { code: "EACCES" });
  const open: typeof files.open = (path, mode) => (path === segment ? Promise.reject(denied) : files.open(path, mode));
  await expect(readDirectory({ ...files, open }, DIRECTORY, STORE)).rejects.toBe(denied);
});
