import { expect, it } from "vitest";
import { MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";
import { rawExchange, startApi } from "./fixture.ts";

it.each(["content-length: 1000", "transfer-encoding: chunked"])(
  "a public route refuses a body with %s, and does not wait for it",
  async (header) => {
    const { port } = await startApi();
    const response = await rawExchange(port, `GET /healthz HTTP/1.1\r\nhost: localhost\r\n${header}\r\n\r\n`);
    expect(response).toMatch(/^HTTP\/1.1 400 .*takes no body/s);
  },
);

it("responses to unauthenticated clients may use only a small part of the memory for clients", async () => {
  const { url, service } = await startApi({ accounting: new MemoryAccounting(16 * 1024 * 1024) });
  const statusWith = async (bytes: number): Promise<number> => {
    service.metrics = async () => ({ contentType: "text/plain", text: "#".repeat(bytes) });
    const response = await fetch(`${url}/metrics`);
    await response.text();
    return response.status;
  };
  expect([await statusWith(100_000), await statusWith(5_000_000)]).toEqual([200, 503]);
});
