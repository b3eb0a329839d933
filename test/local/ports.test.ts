import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { LocalCluster } from "../../src/local/local-cluster.ts";
import { findPorts } from "../../src/local/ports.ts";
import { tryPorts } from "../../src/server/process/try-ports.ts";
import { freePorts } from "../harness/free-ports.ts";
import { Scratch } from "../harness/program.ts";

const scratch = new Scratch();
afterEach(() => scratch.clean());

async function open(firstPort: number, directory = scratch.directory()): Promise<LocalCluster> {
  const cluster = new LocalCluster({ directory, nodes: 1, firstPort });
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
  expect(portOf(await open(port, second.directory))).toBe(port);
  expect(portOf(await open(port, first.directory))).not.toBe(port);
});

it("a local cluster avoids a port that another program has", async () => {
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  expect(portOf(await open(port))).not.toBe(port);
});

// Each holds the first port while it looks for another one.
it.each([
  ["a local cluster", (port: number) => findPorts("127.0.0.1", [port, null])],
  [
    "a new member",
    (port: number) =>
      tryPorts(
        [
          { host: "127.0.0.1", port },
          { host: "localhost", port: 0 },
        ],
        join(scratch.directory(), "new"),
      ),
  ],
])("%s does not wait for a client that connects while it tries its ports", async (_, probe) => {
  const [port = 0] = await freePorts(1);
  const probed = probe(port);
  const client = connect(port, "127.0.0.1").on("error", () => {});
  await Promise.all([probed, new Promise((closed) => client.on("close", closed))]);
});
