import { mkdtempSync, rmSync } from "node:fs";
import { readdir, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type RecoverOptions, type RecoveryPlan, recoverDirectory } from "../../../src/backup/restore/recover.ts";
import { restoreState } from "../../../src/engine/member/apply/restore-state.ts";
import { encodeValue } from "../../../src/paxos/value.ts";
import { slot } from "../../../src/paxos/ids.ts";
import type { WalRecord } from "../../../src/paxos/records.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import { STORE, StoreState } from "../../../src/store/store-state.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import type { FileSystem, BootstrapRecord, Storage } from "../../../src/engine/storage/interface.ts";
import { openStorage } from "../../../src/engine/storage/open.ts";
import { put } from "../../store/helpers.ts";
import { A, ballot, Recorder } from "../../engine/storage/fixtures.ts";
import { FlippedFiles } from "../../support/flipped-files.ts";
import { listKeys } from "../../store/helpers.ts";
import { ending } from "./ending.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";

const SMALL = { segmentBytes: 8_192 };
const NEW_CLUSTER = "d".repeat(32);
const MEMBERS = ["b", "c"].map((digit) => ({ id: digit.repeat(32) as typeof A, name: digit, address: `${digit}:1` }));
const text = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes);

const DIRECTORY = "/data";
let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "synod-recover-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function open(fileSystem: FileSystem, path: string, recorder = new Recorder()): Promise<Storage> {
  return openStorage({
    fileSystem,
    directory: path,
    memberName: "a",
    listener: recorder,
    options: { ...SMALL, drawMemberId: () => A },
  });
}

const accepted = (at: number, key: string): WalRecord => ({
  type: "accepted",
  slot: slot(at),
  ballot: ballot(3),
  value: encodeValue({ kind: "commands", origin: ballot(3), commands: [put(key, `value of ${key}`)] }),
});

/**
 * A member of three. Its directory has a snapshot of slot 2, slots 3 and 4 known to be chosen, slot 5 only accepted,
 * and slot 7 after a gap.
 */
async function oldDirectory(fileSystem: FileSystem, path: string): Promise<void> {
  const recorder = new Recorder();
  const storage = await open(fileSystem, path, recorder);
  const bootstrap: BootstrapRecord = {
    cluster: "e".repeat(32),
    origin: bootstrappedAt(0),
    configuration: { voters: [{ id: A, name: "a", address: "a:1" }, ...MEMBERS], learners: [], removed: [] },
    configurationSlot: slot(0),
  };
  await storage.saveBootstrap(bootstrap);
  const state = new StoreState();
  for (const at of [1, 2]) state.applySlot(at, [put(`k${at}`, `value of k${at}`)]);
  const handle = {
    ...bootstrap,
    slot: slot(2),
    leaderBallot: ballot(3),
    leaderChanges: 1,
    epochs: [],
    promised: ballot(3),
    checksum: state.checksum,
  };
  storage.append(
    [1, 2, 3, 4, 5, 7].map((at) => accepted(at, `k${at}`)),
    1,
  );
  storage.append(
    [
      { type: "chosen", through: slot(4) },
      { type: "promised", ballot: ballot(9) },
    ],
    7,
  );
  await recorder.reached(8);
  await storage.writeSnapshot(
    handle,
    (async function* () {
      yield* state.snapshot().chunks();
    })(),
  );
  await storage.close();
}

function recovery(fileSystem: FileSystem, path: string, options: Partial<RecoverOptions> = {}) {
  return recoverDirectory({
    fileSystem,
    directory: path,
    drawClusterId: () => NEW_CLUSTER,
    confirm: async () => true,
    storage: SMALL,
    ...options,
  });
}

/** Returns whether the directory is the old or the new one. Throws if it is neither. */
async function look(fileSystem: FileSystem, path: string): Promise<"old" | "new"> {
  const storage = await open(fileSystem, path);
  try {
    if (storage.bootstrap?.cluster === "e".repeat(32)) {
      expect(storage.identity.id).toBe(A);
      expect(storage.recovered).toMatchObject({ chosenThrough: 4, promised: { round: 9 } });
      return "old";
    }
    expect(storage.bootstrap?.cluster).toBe(NEW_CLUSTER);
    expect(storage.identity.id).not.toBe(A);
    expect(storage.bootstrap?.configuration).toEqual({
      voters: [{ id: storage.identity.id, name: "a", address: "a:1" }],
      learners: [],
      removed: [],
    });
    expect(storage.recovered).toMatchObject({
      chosenThrough: 7,
      promised: { round: 9 },
      entries: [],
      snapshot: { slot: 7, cluster: NEW_CLUSTER, leaderBallot: ballot(3) },
    });
    const state = await restoreState(storage, STORE);
    const found = listKeys(state).items.map(({ key, value }) => [text(key), text(value)]);
    expect(found).toEqual(["k1", "k2", "k3", "k4", "k5", "k7"].map((key) => [key, `value of ${key}`]));
    return "new";
  } finally {
    await storage.close();
  }
}

const real = new NodeFileSystem();

describe("recovering a member's directory", () => {
  it("reports what it keeps and what may be lost, and changes nothing without confirmation", async () => {
    await oldDirectory(real, directory);
    const plans: RecoveryPlan[] = [];
    expect(
      await recovery(real, directory, {
        confirm: async (plan) => {
          plans.push(plan);
          return false;
        },
      }),
    ).toBeNull();
    expect(plans).toEqual([
      {
        member: "a",
        fence: null,
        corruption: [],
        walCorrupt: false,
        cluster: "e".repeat(32),
        others: MEMBERS,
        slot: 7,
        revision: 7,
        keys: 6,
        archived: false,
        knownChosen: 4,
        missing: [6],
      },
    ]);
    expect(await look(real, directory)).toBe("old");
  });

  it("creates a new cluster with all the data, and keeps the old contents", async () => {
    await oldDirectory(real, directory);
    const recovered = await recovery(real, directory);
    expect(recovered).toMatchObject({ cluster: NEW_CLUSTER, kept: "replaced-aaaaaaaa" });
    expect(await look(real, directory)).toBe("new");
    expect((await readdir(join(directory, "replaced-aaaaaaaa"))).sort()).toEqual([
      "bootstrap.json",
      "identity.json",

      "progress.json",
      "snapshots",
      "wal",
    ]);
  });

  it("hands out no revision and no session id that the old cluster can have handed out", async () => {
    await oldDirectory(real, directory);
    await recovery(real, directory);
    const storage = await open(real, directory);
    const state = await restoreState(storage, STORE);
    await storage.close();
    expect(state.revision).toBeGreaterThan(10 ** 12);
    expect(state.apply(state.slot + 1, encodeCommand({ type: "openSession" }))).toMatchObject({
      type: "sessionOpened",
      session: expect.toSatisfy((id: number) => id > 10 ** 12) as number,
    });
  });

  it("can be repeated on the new directory", async () => {
    await oldDirectory(real, directory);
    await recovery(real, directory);
    expect(await recovery(real, directory, { drawClusterId: () => "f".repeat(32) })).toMatchObject({
      cluster: "f".repeat(32),
    });
  });

  it("is refused for a directory that is in use, was never bootstrapped, or does not name its cluster", async () => {
    const storage = await open(real, directory);
    await expect(recovery(real, directory)).rejects.toMatchObject({ code: "SYNOD_ERR_DIRECTORY_LOCKED" });
    await storage.close();
    await expect(recovery(real, directory)).rejects.toMatchObject({ code: "SYNOD_ERR_NOT_BOOTSTRAPPED" });
    await expect(recovery(real, join(directory, "nothing"))).rejects.toMatchObject({
      code: "SYNOD_ERR_NOT_BOOTSTRAPPED",
    });
    await writeFile(join(directory, "bootstrap.json"), "{}");
    await expect(recovery(real, directory)).rejects.toMatchObject({ code: "SYNOD_ERR_CORRUPT" });
  });

  it("leaves either the old directory or the new one, wherever it is interrupted", async () => {
    const original = new FlippedFiles(new Map());
    await oldDirectory(original.fileSystem(), DIRECTORY);
    const found = { old: 0, new: 0 };
    for (let last = 0, over = false; !over; last++) {
      const files = original.copy();
      const { fileSystem, made } = ending(files, last);
      await recovery(fileSystem, DIRECTORY).catch((error: Error) =>
        expect(error.message).toBe("the process has ended"),
      );
      over = made() <= last;
      const state = await look(files.fileSystem(), DIRECTORY);
      found[state] += 1;
      if (over) expect(state).toBe("new");
      if (state === "new") continue;
      await recovery(files.fileSystem(), DIRECTORY);
      expect(await look(files.fileSystem(), DIRECTORY)).toBe("new");
    }
    expect(found.old).toBeGreaterThan(30);
    expect(found.new).toBeGreaterThan(15);
  });
});
