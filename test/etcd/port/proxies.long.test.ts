import { execFile, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { promisify } from "node:util";
import { expect, onTestFailed, onTestFinished, test } from "vitest";
import { findTool } from "../../../tools/install/path.ts";
import { intermediate } from "../../support/chain.ts";
import { freeAddresses, HttpClient, PortMember, PROTOCOLS } from "./port-member.ts";
import { PROXIES } from "./proxies.ts";

function start(program: string, args: readonly string[]): Readable {
  const child = spawn(program, args);
  let errors = "";
  child.stderr.on("data", (chunk) => (errors += chunk));
  onTestFailed(() => console.error(errors));
  onTestFinished(() => void child.kill("SIGKILL"));
  return child.stdout;
}

function linesOf(stream: Readable): () => Promise<string> {
  const lines = createInterface(stream)[Symbol.asyncIterator]();
  return async () => (await lines.next()).value as string;
}

async function useEtcdctl(url: string, ca: string): Promise<void> {
  const flags = ["--endpoints", url, "--cacert", ca, "--dial-timeout=30s", "--command-timeout=30s"];
  const etcdctl = (line: string) => promisify(execFile)("etcdctl", [...flags, ...line.split(" ")]);
  const next = linesOf(start("etcdctl", [...flags, "watch", "--rev=1", "greeting"]));
  for (const value of ["hello", "again"]) {
    await etcdctl(`put greeting ${value}`);
    expect([await next(), await next(), await next()]).toEqual(["PUT", "greeting", value]);
  }
  await etcdctl("endpoint health");
  await expect(etcdctl("get greeting --rev=99")).rejects.toThrow("future revision");
}

async function useHttp(client: HttpClient): Promise<void> {
  for (const page of ["health", "livez", "readyz", "version", "metrics"])
    expect((await client.ask(`GET /${page}`)).status, page).toBe(200);
  const key = btoa("a");
  const watch = client.open("POST /v3/watch");
  watch.input.end(JSON.stringify({ create_request: { key } }));
  const next = linesOf((await watch.answer).body);
  expect(await next()).toContain('"created":true');
  for (const value of [btoa("small"), btoa("x".repeat(500_000))]) {
    expect((await client.ask("POST /v3/kv/put", { key, value })).status).toBe(200);
    expect((await next()).includes(value)).toBe(true);
    expect((await client.ask("POST /v3/kv/range", { key })).body.includes(value)).toBe(true);
  }
}

for (const [program, configure] of Object.entries(PROXIES)) {
  const isMissing = [program, "etcdctl"].some((tool) => findTool(tool) === null);
  test.skipIf(isMissing)(`etcdctl, the gateway and the pages work behind ${program} with TLS`, async () => {
    const member = new PortMember();
    const [front = "", back = ""] = await freeAddresses(2);
    const ca = member.file("ca.crt", intermediate.cert);
    await member.start({ ...member.tlsFlags, "trusted-ca-file": ca, "listen-client-urls": `https://${back}` });
    start(program, configure(member, front, back)).resume();
    const url = `https://${front}`;
    const probe = new HttpClient(url, "http/1.1");
    await expect.poll(() => probe.ask("GET /health"), { timeout: 30_000 }).toMatchObject({ status: 200 });
    await useEtcdctl(url, ca);
    for (const protocol of PROTOCOLS) await useHttp(new HttpClient(url, protocol));
  });
}
