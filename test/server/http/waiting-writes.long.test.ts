import { expect, it } from "vitest";
import { collectGarbage } from "../../../src/server/process/process-memory.ts";
import { eventually, rawSocket, startApi } from "./fixture.ts";

const COPIES = 100;

function heapBytes(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

it("a transaction that waits for the log keeps none of its parsed objects", async () => {
  const { service, port } = await startApi();
  const waiting: unknown[] = [];
  service.write = (_command, done) => void waiting.push(done);
  const nest = (transaction: object): object => ({ then: Array.from({ length: 30 }, () => ({ transaction })) });
  const body = JSON.stringify(nest(nest({ if: [{ key: "k", exists: true }] })));
  const before = heapBytes();
  for (let sent = 1; sent <= COPIES; sent++) {
    const socket = await rawSocket(port);
    socket.write(`POST /v1/transactions HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    await eventually(() => waiting.length === sent, "the write");
  }
  expect((heapBytes() - before) / COPIES).toBeLessThan(3 * body.length);
});
