import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterEach, expect, it } from "vitest";
import { LocalCluster } from "../../src/local/local-cluster.ts";
import { findPorts } from "../../src/local/ports.ts";
import { Scratch } from "../../tools/harness/program.ts";

const scratch = new Scratch();
afterEach(() => scratch.clean());

async function open(firstPort: number, folder = scratch.folder()): Promise<LocalCluster> {
  const cluster = new LocalCluster({ folder, nodes: 1, firstPort });
  scratch.onClean(() => cluster.shutdown());
  await cluster.open();
  return cluster;
}

const portOf = (cluster: LocalCluster): number => Number(new URL(cluster.list()[0]?.url ?? "").port);

it("only one local cluster at a time has the usual ports, even while its nodes are down", async () => {
  const [port = 0] = await findPorts("127.0.0.1", [null]);
  const [first, second] = [await open(port), await open(port)];
  expect(portOf(first)).toBe(port);
  expect(portOf(second)).not.toBe(port);
  await Promise.all([first.shutdown(), second.shutdown()]);
  expect(portOf(await open(port, second.folder))).toBe(port);
  expect(portOf(await open(port, first.folder))).not.toBe(port);
});

it("a local cluster avoids a port that another program has", async () => {
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  expect(portOf(await open(port))).not.toBe(port);
});
