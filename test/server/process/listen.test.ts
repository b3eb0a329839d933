import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { etcdPlugin } from "../../../src/etcd/process/etcd-plugin.ts";
import { startNode } from "../../../src/etcd/process/start-node.ts";
import { startStore } from "../../../src/server/process/start-store.ts";
import type { StoreService } from "../../../src/server/service/store-service.ts";
import { temporaryDirectory } from "../../etcd/command/machine.ts";
import { bootstrapAlone } from "../../support/bootstrap-alone.ts";

async function startOn(listen: string): Promise<unknown> {
  return startNode({ name: "a", data: temporaryDirectory(), listen, logLevel: "silent" });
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

it.each(["has ended", "is under way"])("a start that fails stops a member whose bootstrap %s", async (bootstrap) => {
  const options = {
    name: "a",
    data: temporaryDirectory(),
    listen: "127.0.0.1:0",
    etcdListen: "192.0.2.77:2379",
    logLevel: "silent",
  } as const;
  const plugin = await etcdPlugin(options);
  let service!: StoreService;
  let bootstrapped!: Promise<unknown>;
  // The member's own port is open by then, and etcd's is not.
  const lookedForCluster = async (): Promise<void> => {
    bootstrapped = bootstrapAlone({ service, url: "http://127.0.0.1:1" });
    if (bootstrap === "has ended") await bootstrapped;
  };
  const started = startStore(options, {
    ...plugin,
    attach(host) {
      ({ service } = host);
      return plugin.attach({ ...host, lookedForCluster });
    },
  });
  await expect(started).rejects.toThrow("Cannot listen on 192.0.2.77");
  await bootstrapped;
  expect(await new Promise((done) => service.member?.read(done))).toMatchObject({ code: "SYNOD_ERR_STOPPING" });
});
