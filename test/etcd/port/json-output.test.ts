import { Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { CountedRequest, CountedResponse } from "../../../src/net/ledger/http-messages.ts";
import { Ledger } from "../../../src/net/ledger/ledger.ts";
import { JsonOutput } from "../../../src/etcd/port/json-output.ts";
import { encode } from "../../../src/etcd/proto/schema.ts";
import { WATCH_METHOD } from "../../../src/etcd/watch/watch-stream.ts";

test("a response that waits in a pipeline may no longer exceed the ledger", () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const [ledger, socket] = [new Ledger(2 ** 20), new Socket()];
  // Node assigns the socket to a response only when the earlier ones have ended.
  const response = new CountedResponse(new CountedRequest(socket));
  const output = new JsonOutput(WATCH_METHOD, response, ledger.of(socket), () => {});
  const huge = encode(WATCH_METHOD.response, { events: [{ kv: { value: Buffer.alloc(ledger.limit) } }] });
  expect(output.write([huge])).toBe(true);
  vi.runOnlyPendingTimers();
  expect([output.write([huge]), ledger.overdrawnBy === undefined]).toEqual([false, true]);
});
