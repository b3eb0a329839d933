import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type BackupFacts, backupBytes, FIRST_LINE, MAX_HEAD_BYTES } from "../../../src/api/backup-format.ts";
import { BackupReader, type ReadBackup } from "../../../src/backup/files/backup-reader.ts";
import { BACKUP_FORMAT } from "../../../src/base/codec/formats.ts";
import { StoreState } from "../../../src/store/store-state.ts";
import { contents, del, Machine, put } from "../../store/helpers.ts";
import { factsOf } from "./facts.ts";

const machine = new Machine();
for (const command of [put("a", "1"), put("b", "2"), del("a")]) machine.apply(command);
const FACTS = factsOf(machine.state);

/** Chunks are valid until the next step, so each is copied. */
function bytesOf(facts: BackupFacts = FACTS): Buffer {
  const parts = [...backupBytes(facts, machine.state.snapshot().chunks())].map((part) => Buffer.from(part));
  return Buffer.concat(parts);
}

function read(bytes: Uint8Array, pieces: readonly number[] = []): ReadBackup {
  const reader = new BackupReader();
  let at = 0;
  for (const length of [...pieces, Infinity]) {
    reader.push(bytes.subarray(at, at + length));
    at = Math.min(bytes.length, at + length);
  }
  return reader.finish();
}

const BACKUP = bytesOf();

describe("a backup", () => {
  it("restores the state, however its bytes are split", async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(80)), (pieces) => {
        const { facts, state } = read(BACKUP, pieces);
        expect(facts).toEqual(FACTS);
        expect(state.checksum).toBe(machine.state.checksum);
        expect(contents(state)).toEqual(contents(machine.state));
      }),
    );
  });

  it("is read one byte at a time", () => {
    expect(
      read(
        BACKUP,
        Array.from(BACKUP, () => 1),
      ).facts,
    ).toEqual(FACTS);
  });

  it("is refused if a byte was changed or the end is missing", async () => {
    const refused = expect.objectContaining({ code: "SYNOD_ERR_BAD_BACKUP" });
    await fc.assert(
      fc.property(fc.nat(BACKUP.length - 1), fc.integer({ min: 1, max: 255 }), (at, change) => {
        const changed = Buffer.from(BACKUP);
        changed[at] = (changed[at] as number) ^ change;
        expect(() => read(changed)).toThrow(refused);
        expect(() => read(BACKUP.subarray(0, at))).toThrow(refused);
      }),
    );
  });

  it("is refused at once if the file is something else, however long it is", () => {
    expect(() => new BackupReader().push(new Uint8Array(1_000))).toThrow("does not begin like one");
    const endless = Buffer.from(`${FIRST_LINE}${"x".repeat(MAX_HEAD_BYTES)}`);
    expect(() => new BackupReader().push(endless)).toThrow("head is too long");
  });

  it("is refused if its state does not match its header", () => {
    expect(() => read(bytesOf({ ...FACTS, revision: 5 }))).toThrow("another state");
    expect(() => read(bytesOf({ ...FACTS, loggedAtMs: 5 }))).toThrow("another state");
    expect(() => read(bytesOf({ ...FACTS, keys: 2 }))).toThrow("another state");
    expect(() => read(bytesOf({ ...FACTS, slot: 5 }))).toThrow("another state");
    expect(() => read(bytesOf({ ...FACTS, checksum: 5 }))).toThrow("another state");
  });

  it("carries the access rules", () => {
    const rules = Array.from({ length: 500 }, (_, index) => ({ namespace: `team-${index}`, may: "read" }));
    expect(read(bytesOf({ ...FACTS, rules })).facts.rules).toEqual(rules);
  });

  it.each([1, BACKUP_FORMAT + 1, BACKUP_FORMAT * 10])("is refused if it has format %i (check 39)", (format) => {
    const reader = new BackupReader();
    expect(() => {
      for (const byte of Buffer.from(`synod backup ${format}\n`)) reader.push(Uint8Array.of(byte));
    }).toThrow(`This backup has format ${format}, and this release of synod reads only format ${BACKUP_FORMAT}.`);
  });

  it("is refused if its state has a later version (check 39)", () => {
    const newer = new StoreState().resumeAt({ ...new StoreState().position, version: 3 });
    const parts = Array.from(backupBytes(FACTS, newer.snapshot().chunks()), (part) => Buffer.from(part));
    expect(() => read(Buffer.concat(parts))).toThrow("the state has version 3, which this release does not know");
  });
});
