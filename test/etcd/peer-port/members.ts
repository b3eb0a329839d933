import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import http, { type IncomingMessage } from "node:http";
import https, { type RequestOptions } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, onTestFinished } from "vitest";
import { freePorts } from "../../harness/free-ports.ts";
import { nodeOptions } from "../../../src/etcd/command/node-options.ts";
import { readOptions } from "../../../src/etcd/command/read-options.ts";
import { type NodeOptions, startNode } from "../../../src/etcd/process/start-node.ts";
import { CA, PEER } from "./authority.ts";

export type Flags = Readonly<Record<string, string>>;
export const PATIENCE = { timeout: 30_000 };

export function directory(): string {
  const path = mkdtempSync(join(tmpdir(), "synod-peer-port-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return path;
}

export function file(content: string | Buffer): string {
  const path = join(directory(), randomUUID());
  writeFileSync(path, content, { mode: 0o600 });
  return path;
}

export function certified({ cert, key } = PEER) {
  return { "peer-cert-file": file(cert), "peer-key-file": file(key), "peer-trusted-ca-file": file(CA.cert) };
}

export async function freeUrl(scheme = "https"): Promise<string> {
  return `${scheme}://127.0.0.1:${(await freePorts(1))[0]}`;
}

/** Starts a member of `synod etcd` in this process. It ends with the test. */
export async function start(peerUrl: string, flags: Flags, options: Partial<NodeOptions> = {}) {
  const clientUrl = flags["listen-client-urls"] ?? (await freeUrl("http"));
  const all = {
    name: "a",
    "data-dir": directory(),
    "listen-client-urls": clientUrl,
    "advertise-client-urls": clientUrl,
    "listen-peer-urls": peerUrl,
    "initial-advertise-peer-urls": peerUrl,
    ...flags,
  };
  const args = Object.entries(all).map(([name, value]) => `--${name}=${value}`);
  const logFile = file("");
  const fd = openSync(logFile, "a");
  const node = await startNode({ ...nodeOptions(readOptions(args, {})), ...options, logOutput: { fd } });
  onTestFinished(() => node.stop().finally(() => closeSync(fd)));
  return {
    ...node,
    flags: all,
    log: () => readFileSync(logFile, "utf8"),
    ready: () => expect.poll(() => node.service.health().ready, PATIENCE).toBe(true),
    etcd: async (path: string, body: object = {}): Promise<unknown> => {
      const response = await fetch(`${clientUrl}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
      if (response.status !== 200) throw new Error(await response.text());
      return response.json();
    },
  };
}

/** The status and the body of the response, or the code of the error. It trusts any server. */
export async function ask(url: string, options: RequestOptions = {}, body?: string): Promise<string> {
  const { request } = url.startsWith("https:") ? https : http;
  const sent = request(url, { agent: false, rejectUnauthorized: false, ...options }).end(body);
  try {
    const [response] = (await Promise.race([once(sent, "response"), once(sent, "upgrade")])) as [IncomingMessage];
    const isComplete = response.headers["content-length"] !== undefined;
    return `${response.statusCode} ${isComplete ? await text(response) : ""}`;
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code);
  } finally {
    sent.on("error", () => {}).socket?.destroy();
  }
}

export const UPGRADE = {
  connection: "upgrade",
  upgrade: "websocket",
  "sec-websocket-version": "13",
  "sec-websocket-key": Buffer.alloc(16).toString("base64"),
};
