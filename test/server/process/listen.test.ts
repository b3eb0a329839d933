import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { startNode } from "../../../src/etcd/process/start-node.ts";

async function startOn(listen: string): Promise<unknown> {
  const data = await mkdtemp(join(tmpdir(), "synod-listen-"));
  onTestFinished(() => rm(data, { recursive: true }));
  return startNode({ name: "a", data, listen, logLevel: "silent" });
}

it("a member that finds its port taken says which port, and what to do", async () => {
  const other = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void other.close());
  await once(other, "listening");
  const { port } = other.address() as AddressInfo;
  await expect(startOn(`127.0.0.1:${port}`)).rejects.toMatchObject({
    code: "SYNOD_ERR_BAD_REQUEST",
    message: `Cannot listen on 127.0.0.1, port ${port}: another process uses this port. Stop that process, or choose another port.`,
  });
});

it.each([
  ["an address of another machine", "192.0.2.77:7400", /192\.0\.2\.77.*does not have that address/],
  ["a name without an address", "nobody.invalid:7400", /nobody\.invalid.*no address is known/],
])("a member that cannot listen on %s says why", async (_what, listen, message) => {
  await expect(startOn(listen)).rejects.toMatchObject({
    code: "SYNOD_ERR_BAD_REQUEST",
    message: expect.stringMatching(message),
  });
});
