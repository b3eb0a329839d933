import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, type TLSSocket } from "node:tls";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createTlsServer, refusalOf } from "../../../src/security/certificates/tls-settings.ts";
import { cousin, intermediate, issue, type Limits, type Link, root, server } from "../../support/chain.ts";

const [SERVER_AUTH, CLIENT_AUTH] = ["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2"];
const HOUR_MS = 3_600_000;
const inHours = (hours: number): Date => new Date(Date.now() + hours * HOUR_MS);

/** Starts a server whose CA file has these certificates. The result tells whether it admits a client. */
async function trusting(...trusted: Link[]): Promise<(client: Link) => Promise<boolean>> {
  const material = { cert: server.cert, key: server.key, ca: trusted.map(({ own }) => own.toString("pem")).join("\n") };
  const listener = createTlsServer(material, {});
  await once(listener.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void listener.close());
  return async ({ cert, key }) => {
    const { port } = listener.address() as AddressInfo;
    const client = connect({ port, host: "127.0.0.1", cert, key, rejectUnauthorized: false }).on("error", () => {});
    onTestFinished(() => void client.destroy());
    const [socket] = (await once(listener, "secureConnection")) as [TLSSocket];
    return (
      refusalOf(
        socket.on("error", () => {}),
        material,
      ) === null
    );
  };
}

it("a server trusts an intermediate CA without its root, and no other CA of that root", async () => {
  const admits = await trusting(intermediate);
  expect([await admits(server), await admits(cousin)]).toEqual([true, false]);
});

it("a certificate in the CA file that is no CA vouches for nobody else", async () => {
  expect(await (await trusting(server))(await issue("forged", "leaf", server))).toBe(false);
});

describe.each<[string, Limits, boolean]>([
  ["is for clients", { usages: [CLIENT_AUTH] }, true],
  ["is only for servers", { usages: [SERVER_AUTH] }, false],
  ["has expired", { notBefore: inHours(-2), notAfter: inHours(-1) }, false],
  ["is not valid yet", { notBefore: inHours(1) }, false],
])("if a certificate %s", (_, limits, isAdmitted) => {
  it.each([
    ["a root CA", undefined],
    ["an intermediate CA", root],
  ])(`and it is %s, its clients are ${isAdmitted ? "admitted" : "refused"}`, async (_name, issuer) => {
    const authority = await issue("limited", "ca", issuer, limits);
    expect(await (await trusting(authority))(await issue("app", "leaf", authority))).toBe(isAdmitted);
  });

  it(`and it is the client's own, the client is ${isAdmitted ? "admitted" : "refused"}`, async () => {
    const [issued, selfSigned] = [
      await issue("app", "leaf", intermediate, limits),
      await issue("app", "leaf", undefined, limits),
    ];
    expect(await (await trusting(intermediate))(issued)).toBe(isAdmitted);
    expect(await (await trusting(selfSigned))(selfSigned)).toBe(isAdmitted);
  });
});

it("an intermediate CA that expires while the server runs is no longer trusted", async () => {
  const authority = await issue("brief", "ca", root, { notAfter: inHours(1) });
  const [admits, client] = [await trusting(authority), await issue("app", "leaf", authority)];
  expect(await admits(client)).toBe(true);
  vi.useFakeTimers({ toFake: ["Date"], now: inHours(2) });
  onTestFinished(() => void vi.useRealTimers());
  expect(await admits(client)).toBe(false);
});
