import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { withCluster } from "../harness/process/cluster.ts";
import { call, put } from "../harness/process/http.ts";

const FILES = 256;
/** Larger than half a segment, so that every second write opens a file. */
const VALUE = "v".repeat(70_000);

async function connectSilently(url: string): Promise<Socket> {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname);
  socket.on("error", () => {});
  onTestFinished(() => void socket.destroy());
  await Promise.race([once(socket, "connect"), once(socket, "close")]);
  return socket;
}

it("members whose clients open more connections than the file limit allows keep voting, and answer probes", () =>
  withCluster({ nodes: 3, disk: "real", wrapper: limitFiles(FILES) }, async (cluster) => {
    for (const url of cluster.urls)
      for (let opened = 0; opened < 2 * FILES; opened += 64)
        await Promise.all(Array.from({ length: 64 }, () => connectSilently(url)));
    for (const url of cluster.urls) {
      expect((await call(`${url}/healthz`)).status).toBe(200);
      for (let number = 0; number < 4; number++) expect((await put(url, `k${number}`, VALUE)).status).toBe(200);
      expect((await call(`${url}/metrics`)).body).toMatch(/^synod_limits_reached_total\{limit="connections"\} [1-9]/m);
    }
    for (const name of cluster.names) expect((await cluster.status(name)).fence).toBe(null);
  }));

function limitFiles(files: number): string[] {
  return ["bash", "-c", `ulimit -n ${files}; exec "$@"`, "bash"];
}
