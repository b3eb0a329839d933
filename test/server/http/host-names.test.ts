import { describe, expect, it } from "vitest";
import { HostNames } from "../../../src/server/http/host-names.ts";
import { PEER_PATH } from "../../../src/engine/transport/address.ts";
import { searchDomainsIn } from "../../../src/net/resolver-files.ts";
import { rawExchange, startApi } from "./fixture.ts";

const LOCAL = { allowed: [], searchDomains: [], members: () => [{ name: "n1", address: "127.0.0.1:7400" }] };
const POD = "synod-0.synod-members.prod.svc";

function kubernetes(address: string, search = "prod.svc.corp.test svc.corp.test corp.test"): HostNames {
  const members = (): { name: string; address: string }[] => [{ name: "synod-0", address }];
  return new HostNames({ allowed: ["kv.example.com"], searchDomains: searchDomainsIn(`search ${search}\n`), members });
}

describe("the host names of a member", () => {
  it.each([
    "127.0.0.1:7400",
    "10.1.2.3",
    "[::1]:7400",
    "[fd00::1]",
    "localhost:31500",
    "LocalHost",
    "n1.localhost:80",
    "n1:7400",
  ])("include addresses, localhost and the members' names: %s", (host) => {
    expect(new HostNames(LOCAL).allows(host)).toBe(true);
  });

  it.each([
    "evil.example:7400",
    "localhost.evil.example",
    "127.0.0.1.evil.example",
    "n1.evil.example",
    "1.2.3.4.5",
    "n2",
  ])("do not include others: %s", (host) => {
    expect(new HostNames(LOCAL).allows(host)).toBe(false);
  });

  it.each([
    ["a whole address", `${POD}.corp.test:7400`],
    ["an address without the domain", `${POD}:7400`],
  ])("include those of the Services on Kubernetes, in all forms, if members have %s", (_what, address) => {
    const names = kubernetes(address);
    for (const service of ["synod", "synod-leader", "synod-members", "synod-0.synod-members"])
      for (const ending of ["", ".prod", ".prod.svc", ".prod.svc.corp.test", ".prod.svc.corp.test."])
        expect(names.allows(`${service}${ending}:7400`), service + ending).toBe(true);
    expect(names.allows("kv.example.com")).toBe(true);
    for (const other of ["synod.evil.example", "synod.prod.svc.evil.example", "synod.test", "other.example.com"])
      expect(names.allows(other), other).toBe(false);
  });

  it("can be all names, if the operator says so", () => {
    expect(new HostNames({ ...LOCAL, allowed: ["*"] }).allows("evil.example")).toBe(true);
  });
});

describe("a web page that points its own name at a member", () => {
  const allowsHost = (header: string | undefined): boolean => new HostNames(LOCAL).allows(header);
  const page = "Host: evil.example:7400\r\nOrigin: http://evil.example:7400\r\nConnection: close\r\n";
  const upgrade = `${page.replace("close", "upgrade")}Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n`;

  it.each([
    ["read", `GET /v1/kv/a HTTP/1.1\r\n${page}\r\n`],
    ["read through a whole URL", `GET http://evil.example:7400/v1/kv/a HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n`],
    ["write", `PUT /v1/kv/a HTTP/1.1\r\n${page}Content-Length: 1\r\n\r\nx`],
    ["follow events", `GET /v1/events HTTP/1.1\r\n${page}\r\n`],
    ["open a WebSocket", `GET /v1/client HTTP/1.1\r\n${upgrade}\r\n`],
  ])("cannot %s", async (_what, request) => {
    const { port, service } = await startApi({ allowsHost });
    const answer = await rawExchange(port, request);
    expect(answer).toMatch(/^HTTP\/1.1 421 .*SYNOD_ERR_HOST_NAME/s);
    expect(service.requests).toBe(0);
  });

  it("cannot pretend to be a peer", async () => {
    const { port } = await startApi({ allowsHost, peers: { path: PEER_PATH, accept: () => expect.unreachable() } });
    expect(await rawExchange(port, `GET ${PEER_PATH} HTTP/1.1\r\n${upgrade}\r\n`)).toMatch(/^HTTP\/1.1 404 /);
  });

  it("gets answers only from probes, which kubelets send to any name", async () => {
    const { port } = await startApi({ allowsHost });
    for (const path of ["/healthz", "/readyz", "/metrics"])
      expect(await rawExchange(port, `GET ${path} HTTP/1.1\r\n${page}\r\n`)).toMatch(/^HTTP\/1.1 200 /);
  });
});
