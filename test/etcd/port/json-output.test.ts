import { Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { CountedRequest, CountedResponse } from "../../../src/net/memory-accounting/http-messages.ts";
import { MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";
import { JsonOutput } from "../../../src/etcd/port/json-output.ts";
import { encode } from "../../../src/etcd/proto/schema.ts";
import { WATCH_METHOD } from "../../../src/etcd/watch/watch-stream.ts";

test("a response that waits in a pipeline may no longer exceed the memory for clients", () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const [accounting, socket] = [new MemoryAccounting(2 ** 20), new Socket()];
  // Node assigns the socket to a response only when the earlier ones have ended.
  const response = new CountedResponse(new CountedRequest(socket));
  const output = new JsonOutput(WATCH_METHOD, response, accounting.of(socket), () => {});
  const huge = encode(WATCH_METHOD.response, { events: [{ kv: { value: Buffer.alloc(accounting.limit) } }] });
  expect(output.write([huge])).toBe(true);
  vi.runOnlyPendingTimers();
  expect([output.write([huge]), accounting.overdrawnBy === undefined]).toEqual([false, true]);
});
