import { once } from "node:events";
import { Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { parseInSlices, waitForSeat } from "../../../src/server/http/parse-in-slices.ts";
import { LIMITS } from "../../../src/base/limits.ts";
import { collectGarbage } from "../../../src/server/process/process-memory.ts";
import { taskQueueOf } from "../../../src/net/scheduler/task-queue.ts";
import type { Steps } from "../../../src/store/steps.ts";

function* endless(): Steps<never> {
  for (;;) yield;
}

/** Starts to parse a body that never ends, for a client of its own. */
function send(client: string): { socket: Socket; body: WeakRef<object>; outcome: Promise<unknown> } {
  const [socket, body] = [new Socket(), {}];
  const { promise: outcome, resolve } = Promise.withResolvers<unknown>();
  taskQueueOf(socket).identify(client);
  parseInSlices(socket, body, endless, resolve);
  return { socket, body: new WeakRef(body), outcome };
}

it("a body that waits for a seat is dropped as soon as its client has gone", async () => {
  const seated = Array.from({ length: LIMITS.runningReads.value }, (_, index) => send(`client ${index}`));
  for (const { socket } of seated) await taskQueueOf(socket).call(() => {});
  const late = send("late");
  await taskQueueOf(late.socket).call(() => {});
  await once(late.socket.destroy(), "close");
  await nextTurn();
  collectGarbage();
  const kept = late.body.deref();
  for (const { socket } of seated) socket.destroy();
  expect(kept).toBeUndefined();
  for (const { outcome } of [...seated, late]) expect(await outcome).toMatchObject({ code: "SYNOD_ERR_BUSY" });
});

it("a neighbour's work does not wait until a flood of long bodies is parsed", async () => {
  const order: string[] = [];
  function* parse(): Steps<void> {
    yield* waitForSeat(LIMITS.transactionBodyBytes.value);
    order.push("body");
  }
  const flood = Array.from({ length: 40 }, () => new Promise((done) => parseInSlices(new Socket(), null, parse, done)));
  const neighbour = taskQueueOf(new Socket());
  neighbour.identify("neighbour");
  await Promise.all([...flood, neighbour.call(() => order.push("neighbour"))]);
  expect(order.indexOf("neighbour")).toBeLessThanOrEqual(LIMITS.runningReads.value);
});
