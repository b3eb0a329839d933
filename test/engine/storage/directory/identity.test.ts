import { beforeAll, describe, expect, it } from "vitest";
import { DIRECTORY, BOOTSTRAP, Boot, Recorder } from "../fixtures.ts";
import { addNextVersion, NEXT_VERSION } from "../../../support/next-release/next-version.ts";
import { writeIdentity } from "../../../../src/engine/storage/directory/identity-file.ts";
import { openStorage } from "../../../../src/engine/storage/open.ts";
import { SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";

it("creates a member id for each new directory and keeps it", async () => {
  const [one, two] = [new SimulatedDisk(), new SimulatedDisk()];
  const first = (await Boot.start(one)).storage.identity;
  expect(first).toEqual({ name: "one", id: expect.stringMatching(/^[0-9a-f]{32}$/) });
  expect((await Boot.start(two)).storage.identity.id).not.toBe(first.id);
  one.losePower(0);
  expect((await Boot.start(one)).storage.identity).toEqual(first);
});

it("refuses the directory of a member with another name", async () => {
  const disk = new SimulatedDisk();
  await (await Boot.start(disk)).storage.close();
  const open = openStorage({
    fileSystem: disk.fileSystem(),
    directory: DIRECTORY,
    memberName: "two",
    listener: new Recorder(),
  });
  await expect(open).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
});

it("refuses to open a directory twice, and opens it again after it was closed", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await expect(Boot.start(disk)).rejects.toMatchObject({ code: "SYNOD_ERR_DIRECTORY_LOCKED" });
  await boot.storage.close();
  await boot.storage.close();
  await Boot.start(disk);
});

it("stores the bootstrap record durably, and then accepts only the same one", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk, {}, { bootstrapped: false });
  expect(boot.storage.bootstrap).toBeNull();
  await boot.storage.saveBootstrap(BOOTSTRAP);
  disk.losePower(0);
  const { storage } = await Boot.start(disk);
  expect(storage.bootstrap).toEqual(BOOTSTRAP);
  await storage.saveBootstrap(structuredClone(BOOTSTRAP));
  await expect(storage.saveBootstrap({ ...BOOTSTRAP, cluster: "d".repeat(32) })).rejects.toMatchObject({
    code: "SYNOD_ERR_ALREADY_BOOTSTRAPPED",
  });
  expect(storage.bootstrap).toEqual(BOOTSTRAP);
});

it("accepts one of two different bootstrap records that arrive at the same time", async () => {
  const { storage } = await Boot.start(new SimulatedDisk(), {}, { bootstrapped: false });
  const results = await Promise.allSettled([
    storage.saveBootstrap(BOOTSTRAP),
    storage.saveBootstrap({ ...BOOTSTRAP, cluster: "d".repeat(32) }),
  ]);
  expect(results.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
});

describe("the state version of a directory", () => {
  beforeAll(() => addNextVersion());

  it("starts at 1, rises durably, and never falls", async () => {
    const disk = new SimulatedDisk();
    const { storage } = await Boot.start(disk);
    expect(storage.stateVersion).toBe(1);
    await storage.allowVersion(2);
    await storage.allowVersion(1);
    disk.losePower(0);
    const again = (await Boot.start(disk)).storage;
    expect([again.stateVersion, again.identity]).toEqual([2, storage.identity]);
  });

  it("that is too new for the release is refused, and the directory is not fenced", async () => {
    const disk = new SimulatedDisk();
    const { storage } = await Boot.start(disk);
    await storage.close();
    const later = { identity: storage.identity, machine: "store", stateVersion: NEXT_VERSION + 1 };
    await writeIdentity(disk.fileSystem(), DIRECTORY, later);
    await expect(Boot.start(disk)).rejects.toMatchObject({ code: "SYNOD_ERR_VERSION" });
    await writeIdentity(disk.fileSystem(), DIRECTORY, { ...later, stateVersion: NEXT_VERSION });
    await Boot.start(disk);
  });
});
