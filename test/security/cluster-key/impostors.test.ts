import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { acceptTls } from "../../support/accept-tls.ts";
import { selfSigned } from "../../../src/security/certificates/self-signed.ts";
import { PROOF_HEADER, PROOF_PATH } from "../../../src/security/cluster-key/call-proof.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { AdminClient } from "../../../src/client/admin/admin.ts";
import { download } from "../../../src/client/admin/download.ts";
import { followStream } from "../../../src/client/admin/event-stream.ts";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import { openSocket } from "../../../src/client/open-socket.ts";
import { MemberCalls } from "../../../src/controller/member-api/member-calls.ts";
import { fetchByName } from "../../../src/server/process/peer-transport.ts";
import { NameLookup } from "../../../src/net/name-lookup.ts";
import { startKeyedApi } from "../../server/http/key-gate.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { key, keyText } from "./keys.ts";

const keys = new KeyRing([key(1)]);
const timeoutMs = 60_000;
const ID = "1".repeat(32);

interface Impostor {
  readonly url: string;
  /** The path and the proof of each request that has arrived. */
  readonly heard: { readonly path: string; readonly proof: string }[];
}

/** A listener without the key. It answers everything with `status`, and sends a caller's proof back as its own. */
async function startImpostor(speaksTls: boolean, status: number): Promise<Impostor> {
  const heard: Impostor["heard"] = [];
  const server = createServer(({ url: path = "", headers }, response) => {
    const proof = String(headers[PROOF_HEADER]);
    heard.push({ path, proof });
    response.writeHead(status, { [PROOF_HEADER]: proof }).end();
  });
  if (speaksTls) acceptTls(server, selfSigned());
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, heard };
}

/** Every way in which a process with the key calls a member. */
const CALLERS: Readonly<Record<string, (url: string) => Promise<unknown>>> = {
  "a read": (url) => new MemberClient(url, { keys, timeoutMs }).status(),
  "a change": (url) => new MemberClient(url, { keys, timeoutMs }).remove(ID),
  "a change with retries": (url) => new AdminClient(() => url, { keys }).reset(ID),
  "a backup": (url) => download({ url: new URL("/v1/backup", url), keys, timeoutMs }).next(),
  "a WebSocket": (url) =>
    new Promise((resolve, reject) => {
      const socket = openSocket(url.replace("http", "ws"), { keys }, reject, { handshakeTimeout: timeoutMs });
      socket.on("open", resolve).on("error", reject);
      onTestFinished(() => socket.terminate());
    }),
  "the controller": (url) => new MemberCalls({ current: keyText(1), previous: null }).changes(url).remove(ID),
  "the controller without its Secret": async (url) => new MemberCalls(null).status(url),
  "a member": (url) => fetchByName(new NameLookup(), keys)(`${url}/v1/bootstrap`, { method: "POST" }),
};

describe.each([
  ["without TLS", false, 200],
  ["that does not know the proof's route", true, 404],
  ["that claims to have another key", true, 401],
  ["that sends the proof back", true, 204],
])("a listener %s", (_, speaksTls, status) => {
  const requests = ({ heard }: Impostor): unknown => heard.filter(({ path }) => path !== PROOF_PATH);

  it.each(Object.entries(CALLERS))("gets no request from %s", async (_name, call) => {
    const impostor = await startImpostor(speaksTls, status);
    await expect(call(impostor.url)).rejects.toMatchObject({ code: "SYNOD_ERR_UNTRUSTED" });
    expect(requests(impostor)).toEqual([]);
  });

  it("gets no request for an event stream", async () => {
    const impostor = await startImpostor(speaksTls, status);
    await followStream({ url: impostor.url, keys, signal: new AbortController().signal, onEvent: () => {} });
    expect(requests(impostor)).toEqual([]);
  });
});

it("a listener without the key gets nothing from the command line that a member accepts", async () => {
  const directory = await mkdtemp(join(tmpdir(), "synod-impostor-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, "current"), keyText(1), { mode: 0o600 });
  const { url, heard } = await startImpostor(true, 404);
  const added = await synod(["member", "add", "h:1", "--endpoint", url, "--key-dir", directory], {});
  expect(added).toMatchObject({ code: 1, output: expect.stringContaining("did not prove") });
  expect(heard.map(({ path }) => path)).toEqual([PROOF_PATH]);
  const member = await startKeyedApi(keys);
  const headers = { [PROOF_HEADER]: heard[0]?.proof ?? "" };
  expect((await fetch(member.url + PROOF_PATH, { headers })).status).toBe(401);
});
