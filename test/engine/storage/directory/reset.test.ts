import { describe, expect, it } from "vitest";
import { SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";
import { saveFence } from "../../../../src/engine/storage/directory/fence-file.ts";
import { commitReset } from "../../../../src/engine/storage/directory/directory-swap.ts";
import { accepted, chosen, DIRECTORY, BOOTSTRAP, Boot, promised, snapshotHandle, stream, text } from "../fixtures.ts";

/** A directory with everything that a member can store, and the id of that member. */
async function usedDirectory(fenced: boolean): Promise<{ disk: SimulatedDisk; memberId: string }> {
  const disk = new SimulatedDisk(7);
  const boot = await Boot.start(disk);
  await boot.storage.saveBootstrap(BOOTSTRAP);
  await boot.keep(
    promised(3),
    accepted(1, 3, "a"),
    accepted(2, 3, "b"),
    chosen(2),
    ...[3, 4, 5].map((at) => accepted(at, 3, new Uint8Array(5_000))),
  );
  await boot.storage.writeSnapshot(snapshotHandle(2), stream(text("the state")));
  const { id: memberId } = boot.storage.identity;
  await boot.storage.close();
  if (fenced) await saveFence(disk.fileSystem(), DIRECTORY, { kind: "corrupt", reason: "test" });
  return { disk, memberId };
}

/** Opens the directory: it must belong to the old member with all its data, or to a new member without any. */
async function ownerOf(disk: SimulatedDisk, memberId: string): Promise<"old" | "new"> {
  const boot = await Boot.start(disk, {}, { bootstrapped: false });
  const { identity, bootstrap, recovered } = boot.storage;
  await boot.storage.close();
  if (identity.id === memberId) {
    expect(bootstrap).toEqual(BOOTSTRAP);
    expect(recovered).toMatchObject({ promised: { round: 3 }, snapshot: { slot: 2 } });
    expect(recovered.entries.map(({ slot }) => slot)).toEqual([3, 4, 5]);
    return "old";
  }
  expect(bootstrap).toBeNull();
  expect(recovered).toMatchObject({
    promised: { round: 0 },
    ownRound: 0,
    snapshot: null,
    entries: [],
    chosenThrough: 0,
  });
  return "new";
}

describe("a directory that was reset", () => {
  it.each([
    ["healthy", false],
    ["fenced", true],
  ] as const)("belongs to a new member after the next start, if the old one was %s", async (_, fenced) => {
    const { disk, memberId } = await usedDirectory(fenced);
    await commitReset(disk.fileSystem(), DIRECTORY);
    expect(await ownerOf(disk, memberId)).toBe("new");
    expect(disk.paths().filter((path) => /pending|fence|replaced/.test(path))).toEqual([]);
  });

  it("keeps the files that the member did not write", async () => {
    const { disk, memberId } = await usedDirectory(false);
    const mine = ["notes.tmp", "wal/app.log", "snapshots/photo.png"].map((name) => `${DIRECTORY}/${name}`);
    for (const path of mine) disk.plant(path, text("keep"));
    await commitReset(disk.fileSystem(), DIRECTORY);
    expect(await ownerOf(disk, memberId)).toBe("new");
    expect(disk.paths()).toEqual(expect.arrayContaining(mine));
  });

  it.each(["kill", "losePower"] as const)(
    "belongs to either the old or a new member, wherever the reset is interrupted (%s)",
    async (end) => {
      const { disk: original, memberId } = await usedDirectory(false);
      const found = { old: 0, new: 0 };
      for (let calls = 1, over = false; !over; calls++) {
        const disk = original.clone();
        const crashed = disk.crashAfter(calls).then(() => false);
        const done = (async (): Promise<boolean> => {
          await commitReset(disk.fileSystem(), DIRECTORY);
          // The next boot deletes the data, and may crash in the middle of that.
          await (await Boot.start(disk, {}, { bootstrapped: false })).storage.close();
          return true;
        })();
        over = await Promise.race([done, crashed]);
        disk[end]();
        const owner = await ownerOf(disk, memberId);
        found[owner] += 1;
        // Once the reset is committed, the old member never comes back.
        if (over || found.new > 1) expect(owner).toBe("new");
      }
      expect(found.old).toBeGreaterThan(2);
      expect(found.new).toBeGreaterThan(15);
    },
  );
});
