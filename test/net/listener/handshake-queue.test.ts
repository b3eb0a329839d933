import { Socket } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { MemoryAccounting, SMALL_SERVER_BYTES } from "../../../src/net/memory-accounting/accounting.ts";
import { HandshakeQueue } from "../../../src/net/listener/handshake-queue.ts";

const socketFrom = (value: string): Socket => Object.defineProperty(new Socket(), "remoteAddress", { value });

/** Three connections of a crowd and one of a peer wait behind a handshake that has taken all room. */
function fullQueue(maxWaitMs: number): { begun: string[]; makeRoom: () => void } {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const accounting = new MemoryAccounting(SMALL_SERVER_BYTES);
  const stalled = accounting.of(socketFrom("crowd"));
  stalled.charge(accounting.unauthenticatedLimit * 0.75);
  const queue = new HandshakeQueue(accounting, maxWaitMs);
  const begun: string[] = [];
  for (const address of ["crowd", "crowd", "crowd", "peer"]) queue.add(socketFrom(address), () => begun.push(address));
  return { begun, makeRoom: () => stalled.close() };
}

it("handshakes wait for room, and then addresses alternate", () => {
  const { begun, makeRoom } = fullQueue(Infinity);
  vi.advanceTimersByTime(1_500);
  expect(begun).toEqual([]);
  makeRoom();
  vi.advanceTimersByTime(10);
  expect(begun).toEqual(["crowd", "peer", "crowd", "crowd"]);
});

it("without room, each address begins one handshake after the longest wait", () => {
  const { begun } = fullQueue(1_000);
  vi.advanceTimersByTime(990);
  expect(begun).toEqual([]);
  vi.advanceTimersByTime(20);
  expect(begun).toEqual(["crowd", "peer"]);
});
