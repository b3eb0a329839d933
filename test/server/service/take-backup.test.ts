import { describe, expect, it } from "vitest";
import { BackupReader } from "../../../src/backup/files/backup-reader.ts";
import { type BackedUp, takeBackup } from "../../../src/server/service/take-backup.ts";
import { StoreState } from "../../../src/store/store-state.ts";
import { Machine, put } from "../../store/helpers.ts";
import { ABOUT } from "../../backup/files/facts.ts";

function memberWith(keys: number): { -readonly [Field in keyof BackedUp]: BackedUp[Field] } & { machine: Machine } {
  const machine = new Machine();
  for (let key = 0; key < keys; key++) machine.apply(put(`k${key}`, "v".repeat(100_000)));
  return {
    machine,
    state: machine.state,
    status: { refusal: null },
    applier: { midEntry: false },
    memory: { full: false },
  };
}

describe("a backup", () => {
  it("has the state of the moment at which it was taken", async () => {
    const member = memberWith(3);
    const { bytes } = await takeBackup(member, ABOUT);
    const reader = new BackupReader();
    for (const part of bytes) {
      reader.push(part);
      member.machine.apply(put("k0", "later"));
    }
    expect(reader.finish().facts).toMatchObject({ ...ABOUT, keys: 3, revision: 4 });
  });

  it("waits for the rest of an entry, so that the log continues it", async () => {
    const member = { ...memberWith(1), applier: { midEntry: true } };
    const taken = takeBackup(member, ABOUT);
    member.machine.apply(put("rest", "v"));
    member.applier.midEntry = false;
    const reader = new BackupReader();
    for (const part of (await taken).bytes) reader.push(part);
    expect(reader.finish().facts.keys).toBe(2);
  });

  it("ends when a snapshot replaces the state, because there may be no memory for both", async () => {
    const member = memberWith(3);
    const { bytes } = await takeBackup(member, ABOUT);
    const reading = bytes[Symbol.iterator]();
    reading.next();
    member.state = new StoreState();
    expect(() => reading.next()).toThrow("aborted the backup to free memory");
  });

  it("ends when it fills the memory, but not when that was full before", async () => {
    const member = memberWith(3);
    const early = await takeBackup(member, ABOUT);
    const reading = early.bytes[Symbol.iterator]();
    reading.next();
    member.memory = { full: true };
    expect(() => reading.next()).toThrow("aborted the backup to free memory");
    expect([...(await takeBackup(member, ABOUT)).bytes].length).toBeGreaterThan(3);
  });
});
