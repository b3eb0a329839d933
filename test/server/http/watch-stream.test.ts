import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { expect, it } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";
import { WatchStream } from "../../../src/server/http/watch-stream.ts";
import { keysWithPrefix } from "../../../src/store/key-range.ts";
import { startApi } from "./fixture.ts";

it("a watch writes nothing after its end, while its response is still unsent", async () => {
  const { service } = await startApi();
  const socket = new Socket();
  // Like a pipelined response, this one has no socket yet, so it keeps all that is written.
  const response = new ServerResponse(new IncomingMessage(socket));
  const errors: Error[] = [];
  response.on("error", (error) => errors.push(error));
  const range = keysWithPrefix(new Uint8Array(0));
  const options = { ...range, from: null, previous: false, cluster: null, format: "lines" } as const;
  const stream = new WatchStream(response, new MemoryAccounting(2 ** 30).of(socket), service, options, () => {});
  stream.begin();
  // At a shutdown, first the HTTP server ends a watch, and then the member does.
  stream.ended(new SynodError("SYNOD_ERR_STOPPING"));
  expect(stream.take({ changes: [], next: { revision: 1, skip: 0 } })).toBe(false);
  stream.ended(new SynodError("SYNOD_ERR_STOPPING"));
  await new Promise(setImmediate);
  expect(errors).toEqual([]);
});
