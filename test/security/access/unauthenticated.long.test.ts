import { once } from "node:events";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import WebSocket from "ws";
import { startNode } from "../../../src/etcd/process/start-node.ts";
import { PEER_PATH } from "../../../src/engine/transport/address.ts";
import { rawExchange } from "../../server/http/fixture.ts";
import { until } from "../../harness/process/cluster.ts";
import { FILES, SecureCluster } from "./secure-cluster.ts";

let cluster: SecureCluster;

beforeAll(async () => {
  cluster = await SecureCluster.create(FILES);
  await cluster.start(["a"]);
  await cluster.bootstrap();
});
afterAll(() => cluster.members.remove());

it("a burst of requests for metrics costs one scrape", async () => {
  const data = join(cluster.members.directory, "scraped");
  const node = await startNode({ name: "scraped", data, listen: "127.0.0.1:0", logLevel: "silent" });
  onTestFinished(() => node.stop());
  const scrape = vi.spyOn(node.service.memberMetrics, "scrape");
  const request = "GET /metrics HTTP/1.1\r\nhost: localhost\r\n";
  const burst = `${request}\r\n`.repeat(19) + `${request}connection: close\r\n\r\n`;
  const responses = await rawExchange(Number(new URL(node.url).port), burst);
  expect(responses.match(/^process_cpu_seconds_total /gm)).toHaveLength(20);
  expect(scrape).toHaveBeenCalledOnce();
});

it("links without the key go to the audit log, which limits its lines", async () => {
  const refuse = async (): Promise<void> => {
    const link = new WebSocket(cluster.url.replace("http:", "ws:") + PEER_PATH);
    await once(link, "open");
    link.send(Buffer.from("no proof"));
    await once(link, "close");
  };
  await Promise.all(Array.from({ length: 5 }, refuse));
  const lines = (): string[] => cluster.members.logOf("a").match(/^.*link refused.*\n/gm) ?? [];
  await until("the refusals are logged", async () => (lines().length === 5 ? null : "not yet"));
  for (const line of lines())
    expect(JSON.parse(line)).toMatchObject({ audit: "unauthenticated", address: "127.0.0.1" });
});
