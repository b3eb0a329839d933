import { expect, it } from "vitest";
import type { SystemCall } from "./strace.ts";
import { TracedDisk } from "./traced-disk.ts";

const WAL = "/data/wal";
const SEGMENT = `${WAL}/0000000001.wal`;

/** Which calls count as changes when a segment is created, gets this byte, and is deleted. */
function changesWith(byte: number): boolean[] {
  const calls = ["openat", "pwrite64", "unlink"].map((name, at): SystemCall => {
    const bytes = name === "pwrite64" ? Uint8Array.of(byte) : new Uint8Array(0);
    return { name, target: SEGMENT, to: null, bytes, offset: 0, beganAt: at, returnedAt: at };
  });
  const disk = new TracedDisk("/data", calls);
  return calls.map((call) => disk.isChange(call));
}

it("a deleted segment needs syncs only if it ever held a batch", () => {
  expect(changesWith(0)).toEqual([false, false, false]);
  expect(changesWith(1)).toEqual([true, true, true]);
});

it("of overlapping syncs, the first to return makes a change durable, unless it began before the change", () => {
  const call = (name: string, target: string, beganAt: number, returnedAt: number): SystemCall => {
    return { name, target, to: null, bytes: new Uint8Array(0), offset: null, beganAt, returnedAt };
  };
  const created = call("openat", SEGMENT, 2, 3);
  const syncs = [call("fsync", WAL, 1, 4), call("fsync", WAL, 5, 8), call("fsync", WAL, 6, 7)];
  expect(new TracedDisk("/data", [created, ...syncs]).syncedAt(created)).toBe(7);
});
