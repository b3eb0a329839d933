import { describe, expect, test } from "vitest";
import { SnapshotCheck } from "../../../src/engine/state/snapshot-check.ts";
import { STORE } from "../../../src/store/store-state.ts";
import { bytesOfSnapshot, Machine, put } from "../../store/helpers.ts";

const machine = new Machine();
for (let key = 0; key < 50; key++) machine.apply(put(`key ${key}`, "v".repeat(100)));
const { checksum } = machine.state;
const bytes = bytesOfSnapshot(machine.state.snapshot());

function check(pieces: readonly Uint8Array[], expected = checksum): void {
  const snapshot = new SnapshotCheck(STORE);
  for (const piece of pieces) snapshot.push(piece);
  snapshot.finish(expected);
}

describe("the check of a snapshot that arrives", () => {
  test("accepts a complete one in pieces of any size", () => {
    for (const size of [1, 7, 1_000, bytes.length]) {
      const pieces = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
        bytes.subarray(at * size, (at + 1) * size),
      );
      expect(() => check(pieces)).not.toThrow();
    }
  });

  test("refuses one that is incomplete, has trailing bytes, or belongs to another state", () => {
    for (const missing of [1, 10, bytes.length - 60, bytes.length])
      expect(() => check([bytes.subarray(0, bytes.length - missing)])).toThrow("incomplete");
    expect(() => check([bytes, Uint8Array.of(1, 0, 0, 0, 5)])).toThrow("after the snapshot's end");
    expect(() => check([bytes], checksum + 1)).toThrow("does not match the expected state");
  });

  test("refuses a format that this release does not know, before anything else is read", () => {
    const newer = bytes.slice();
    newer[9] = 99;
    expect(() => check([newer.subarray(0, 200)])).toThrow("the state has version 99");
    expect(() => check([bytes.subarray(60)])).toThrow();
  });
});
