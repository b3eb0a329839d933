import { expect, it } from "vitest";
import { ByteReader, DecodeError } from "../../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../../src/base/codec/byte-writer.ts";
import { encodeEngineCommand } from "../../../src/engine/state/commands.ts";
import { StateRestorer } from "../../../src/engine/state/restorer.ts";
import type { StateSnapshot } from "../../../src/engine/state/snapshot.ts";
import { add, type Counter, counterMachine } from "../counter.ts";

const machine = counterMachine();
const open = encodeEngineCommand({ type: "openSession" });
const write = (session: number, sequence: number, acknowledged = 0) => add({ session, sequence, acknowledged }, 1);
const bytesOf = (snapshot: StateSnapshot): Buffer => Buffer.concat([...snapshot.chunks()]);

/** Writes, and their repetitions before and after an acknowledgement and the end of a session. */
const LOG = [
  ...[open, open, write(1, 1), write(2, 1), write(1, 1), write(1, 2), write(1, 2), write(1, 3, 2), write(1, 2)],
  ...[encodeEngineCommand({ type: "closeSession", session: 2 }), write(2, 1), write(2, 2), open, write(3, 1)],
  encodeEngineCommand({ type: "setForkAlarm", fork: { id: "1".repeat(32), name: "a" }, raised: true }),
];

function run(state: Counter, through = LOG.length): unknown[] {
  return LOG.slice(state.slot, through).map((command) => state.apply(state.slot + 1, command));
}

function restore(...parts: Uint8Array[]): Counter {
  const restorer = new StateRestorer(machine);
  for (const part of parts) restorer.push(part);
  return restorer.finish();
}

it.each([...LOG.keys()])("a snapshot of slot %i changes no later result, on its member or on another", (slot) => {
  const [plain, taker] = [machine.create(), machine.create()];
  for (const state of [plain, taker]) run(state, slot);
  const snapshot = taker.snapshot();
  const ending = (state: Counter): unknown => [run(state), state.sessions.bytes, bytesOf(state.snapshot())];
  const expected = ending(plain);
  expect(ending(taker)).toEqual(expected);
  expect(ending(restore(bytesOf(snapshot)))).toEqual(expected);
});

it("a snapshot that lacks one of the engine's records is refused", () => {
  const state = machine.create();
  run(state);
  const [bytes, records] = [bytesOf(state.snapshot()), [] as Buffer[]];
  for (const reader = new ByteReader(bytes); reader.remaining > 0;)
    records.push(Buffer.from(new ByteWriter().bytes(reader.bytes()).finish()));
  expect([records.length, restore(...records).checksum]).toEqual([6, state.checksum]);
  // Record 1 is the counter's, whose table always claims one entry.
  for (const lost of [0, 2, 3, 4, 5]) expect(() => restore(...records.toSpliced(lost, 1))).toThrow(DecodeError);
});
