import { KubeConfig } from "@kubernetes/client-node";
import { once } from "node:events";
import type { IncomingMessage, RequestListener } from "node:http";
import { connect, type Socket } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { PodTunnel } from "../../../src/controller/kube/pod-tunnel.ts";
import { serve } from "../../support/serve.ts";

/** Returns a function that sends a request into a tunnel through this API server. */
async function tunnelThrough(apiServer: RequestListener): Promise<() => Socket> {
  const config = new KubeConfig();
  config.loadFromClusterAndUser({ name: "c", server: await serve(apiServer), skipTLSVerify: true }, { name: "u" });
  const tunnel = await PodTunnel.open(config, "default", "synod-0", 7400);
  onTestFinished(() => tunnel.close());
  return () => {
    const socket = connect(Number(new URL(tunnel.url).port), "127.0.0.1").on("error", () => {});
    socket.write("hello");
    return socket.resume();
  };
}

it("lets callers share their attempts while port-forwards fail", async () => {
  let forwards = 0;
  const call = await tunnelThrough((_request, response) => response.writeHead(429).end(String((forwards += 1))));
  const refused = () => new Promise((resolve) => call().once("close", resolve));
  for (let calls = 0; calls < 3; calls++) await refused();
  await Promise.all(Array.from({ length: 50 }, refused));
  expect(forwards).toBeLessThan(15);
});

it("ends an attempt when its caller leaves", async () => {
  const { promise, resolve } = Promise.withResolvers<IncomingMessage>();
  const caller = (await tunnelThrough(resolve))();
  const { socket } = await promise;
  caller.destroy();
  await once(socket, "close");
});
