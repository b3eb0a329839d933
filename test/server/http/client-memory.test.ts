import { describe, expect, it } from "vitest";
import { MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";
import { errorOf, eventually, rawExchange, rawSocket, startApi } from "./fixture.ts";

const KIB = 1024;
const MIB = 1024 * KIB;

describe("clients that use up the memory of a member", () => {
  it("are refused before their request is read, and small requests still work", async () => {
    const { port, url } = await startApi({ accounting: new MemoryAccounting(2.5 * MIB) });
    const unfinished = await rawSocket(port);
    unfinished.write(`PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: ${MIB}\r\n\r\n${"x".repeat(MIB - 1)}`);
    await eventually(
      async () => (await fetch(`${url}/v1/kv/b`, { method: "PUT", body: "x".repeat(MIB) })).status === 503,
      "the body counts",
    );
    const refused = await errorOf(fetch(`${url}/v1/kv/b`, { method: "PUT", body: "x".repeat(MIB) }));
    expect(refused.body).toMatchObject({ code: "SYNOD_ERR_BUSY", retryable: true });
    expect((await fetch(`${url}/v1/kv/b`, { method: "PUT", body: "x" })).status).toBe(200);
    unfinished.write("x");
    await eventually(async () => (await fetch(`${url}/v1/kv/a`)).status === 200, "the first body arrives");
    expect((await fetch(`${url}/v1/kv/b`, { method: "PUT", body: "x".repeat(MIB) })).status).toBe(200);
  });

  it("get a short refusal instead of a page that is too large", async () => {
    const { port, service } = await startApi({ accounting: new MemoryAccounting(MIB) });
    for (let key = 0; key < 8; key++) service.change([`k${key}`], "v".repeat(100 * KIB));
    const request = (query: string): string => `GET /v1/kv?prefix=k${query} HTTP/1.1\r\nHost: x\r\n`;
    const answers = await rawExchange(
      port,
      `${request("")}\r\n`.repeat(9),
      `${request("&limit=1")}Connection: close\r\n\r\n`,
    );
    expect(answers.match(/HTTP\/1.1 200/g)).toHaveLength(1);
    expect(answers.match(/SYNOD_ERR_BUSY/g)).toHaveLength(9);
  });
});
