import { expect, it } from "vitest";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { BackupReader } from "../../../src/backup/files/backup-reader.ts";
import { download } from "../../../src/client/admin/download.ts";
import { fetchWith, readBody } from "../../../src/security/credentials/authenticated-fetch.ts";
import { key } from "../../security/cluster-key/keys.ts";
import { FakeService } from "./fake-service.ts";
import { errorOf, eventually, rawSocket, startApi } from "./fixture.ts";
import { startKeyedApi } from "./key-gate.ts";

const REQUEST = "GET /v1/backup HTTP/1.1\r\nhost: x\r\n\r\n";

/** A state that does not fit into the buffers of a connection. */
function largeService(): FakeService {
  const service = new FakeService();
  for (let index = 0; index < 20; index++) service.change([`k${index}`], "v".repeat(1024 * 1024));
  return service;
}

it("answers with a backup of the whole state, and then frees what it kept for it", async () => {
  const { url, service } = await startApi({}, largeService());
  const reader = new BackupReader();
  const startMs = performance.now();
  for await (const part of download({ url: new URL("/v1/backup", url), keys: null, timeoutMs: 60_000 }))
    reader.push(part);
  // The member paces the stream: 20 MiB take at least 625 ms on any machine.
  expect(performance.now() - startMs).toBeGreaterThan(600);
  expect(reader.finish().state.checksum).toBe(service.state.checksum);
  await eventually(() => service.releasedBackups === 1, "the backup is released");
});

it("requires the cluster's key", async () => {
  const ring = new KeyRing([key(1)]);
  const { url } = await startKeyedApi(ring);
  expect(await errorOf(fetch(`${url}/v1/backup`))).toMatchObject({ status: 401 });
  const answer = await fetchWith({ keys: ring })(`${url}/v1/backup`, {});
  expect([answer.status, String(await readBody(answer)).startsWith("synod backup ")]).toEqual([200, true]);
});

it("writes one backup at a time, and frees it when the client leaves", async () => {
  const { url, port, service } = await startApi({}, largeService());
  const socket = await rawSocket(port);
  socket.pause().write(REQUEST);
  await eventually(async () => {
    const answer = await fetch(`${url}/v1/backup`);
    if (answer.status !== 200) return true;
    await answer.arrayBuffer();
    return false;
  }, "a second client is refused");
  expect(await errorOf(fetch(`${url}/v1/backup`))).toMatchObject({ status: 503, body: { code: "SYNOD_ERR_BUSY" } });
  const released = service.releasedBackups;
  socket.destroy();
  await eventually(() => service.releasedBackups === released + 1, "the backup is released");
  expect((await fetch(`${url}/v1/backup`)).status).toBe(200);
});

it.each([
  { chunkMs: 50, backupMs: 60_000 },
  { chunkMs: 60_000, backupMs: 50 },
])("cuts off a client that is too slow: %o", async (times) => {
  const service = largeService();
  const { port } = await startApi({ backupTimes: times }, service);
  const socket = await rawSocket(port);
  socket.pause().write(REQUEST);
  await eventually(() => service.releasedBackups === 1, "the backup is released");
});
