import { expect, it } from "vitest";
import type { Service } from "../../../src/api/service.ts";
import type { AdmittedClient } from "../../../src/server/gate/access-control.ts";
import { FakeService, openGate } from "./fake-service.ts";
import { rawExchange, startApi } from "./fixture.ts";

/** Longer than the scheduler lets clients work in one turn. */
const SLOW_MS = 10;
const BURST = 8;

it.for(["watches", "usage", "leases", "leases/1"])("a burst of GET /v1/%s lets timers run", async (path) => {
  let [inTurn, most] = [0, 0];
  const slow = {
    toJSON: () => {
      most = Math.max(most, ++inTurn);
      setTimeout(() => (inTurn = 0));
      for (const endMs = performance.now() + SLOW_MS; performance.now() < endMs;);
    },
  } as never;
  const lease = { id: 1n, ttlMs: slow, remainingMs: 0 };
  const answer = { type: "lease", revision: 1, lease, leases: [lease], keys: [], more: false } as const;
  const read: Service["read"] = (_query, _consistency, done, job) => job?.taskQueue.defer(() => done(answer));
  const gate = openGate(Object.assign(new FakeService(), { read }));
  const lists = { load: () => [slow], openWatches: () => ({ clients: [slow], more: false }) };
  const { port } = await startApi({
    gate: { ...gate, admit: (request) => ({ ...(gate.admit(request) as AdmittedClient), ...lists }) },
  });
  const head = `GET /v1/${path} HTTP/1.1\r\nHost: localhost\r\n`;
  const answers = await rawExchange(port, `${head}\r\n`.repeat(BURST - 1) + `${head}Connection: close\r\n\r\n`);
  expect(answers.match(/200 OK/g)).toHaveLength(BURST);
  expect(most).toBe(1);
});
