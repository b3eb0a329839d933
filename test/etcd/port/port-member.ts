import { once } from "node:events";
import { ftruncateSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { connect as connectH2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import type { Readable, Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { expect, onTestFinished } from "vitest";
import { freePorts } from "../../harness/free-ports.ts";
import { nodeOptions } from "../../../src/etcd/command/node-options.ts";
import { readOptions } from "../../../src/etcd/command/read-options.ts";
import { type RunningNode, startNode } from "../../../src/etcd/process/start-node.ts";
import { root, server } from "../../support/chain.ts";
import { GrpcClient } from "../../harness/etcd/grpc-client.ts";

export async function freeAddresses(count: number): Promise<string[]> {
  const ports = await freePorts(count);
  return ports.map((port) => `127.0.0.1:${port}`);
}

/** A member in this process that takes etcd's flags. It ends with the test. */
export class PortMember {
  /** The path of a Unix socket must be short. */
  readonly directory = mkdtempSync("/tmp/synod-port-");
  readonly #log = openSync(join(this.directory, "log"), "a");
  readonly tlsFlags = { "cert-file": this.file("tls.crt", server.cert), "key-file": this.file("tls.key", server.key) };
  #node: RunningNode | undefined;
  #peerUrl: string | undefined;

  constructor() {
    onTestFinished(async () => {
      await this.stop();
      rmSync(this.directory, { recursive: true });
    });
  }

  file(name: string, content: string | Uint8Array): string {
    writeFileSync(join(this.directory, name), content, { mode: 0o600 });
    return join(this.directory, name);
  }

  async start(flags: Record<string, string | number | boolean>): Promise<void> {
    const peer = (this.#peerUrl ??= `http://${(await freeAddresses(1)).join()}`);
    const own = {
      "data-dir": join(this.directory, "data"),
      "listen-peer-urls": peer,
      "initial-advertise-peer-urls": peer,
    };
    const args = Object.entries({ ...own, ...flags }).map(([name, value]) => `--${name}=${value}`);
    ftruncateSync(this.#log);
    this.#node = await startNode({ ...nodeOptions(readOptions(args, {})), logOutput: { fd: this.#log } });
    await this.logged("ready to serve client requests");
  }

  async logged(part: string): Promise<void> {
    await expect.poll(() => readFileSync(join(this.directory, "log"), "utf8"), { timeout: 30_000 }).toContain(part);
  }

  async stop(): Promise<void> {
    await this.#node?.stop();
    this.#node = undefined;
  }
}

/** Connects to a URL with http, https, unix or unixs. */
export function dial(url: string, tls: ConnectionOptions = {}): Socket {
  const [scheme = "", path = ""] = url.split("://");
  const address = scheme.startsWith("unix") ? { path } : { host: "127.0.0.1", port: Number(new URL(url).port) };
  const trust = { ca: root.cert, servername: "localhost" };
  const socket = scheme.endsWith("s") ? connectTls({ ...address, ...trust, ...tls }) : connect(address);
  onTestFinished(() => void socket.destroy());
  return socket.on("error", () => {});
}

/** It offers both protocols, as a proxy does. */
function overH2(url: string, tls: ConnectionOptions): { createConnection(): Socket } {
  return { createConnection: () => dial(url, { ALPNProtocols: ["http/1.1", "h2"], ...tls }) };
}

export function grpcAt(url: string, tls: ConnectionOptions = {}): GrpcClient {
  return new GrpcClient("http://localhost", overH2(url, tls));
}

export const PROTOCOLS = ["http/1.1", "h2"] as const;

/** A list stands for a repeated header. */
type Headers = Record<string, string | string[]> & { readonly host?: string };

interface Answer<Body> {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Body;
}

/** Opens a connection for each request. */
export class HttpClient {
  readonly #url: string;
  readonly #protocol: string;
  readonly #tls: ConnectionOptions;

  constructor(url: string, protocol: string, tls: ConnectionOptions = {}) {
    this.#url = url;
    this.#protocol = protocol;
    this.#tls = tls;
  }

  /** `line` is a method and a path, such as `GET /health`. */
  open(line: string, given: Headers = {}): { input: Writable; answer: Promise<Answer<Readable>> } {
    const [method, path] = line.split(" ");
    const { host = "localhost", ...others } = given;
    if (this.#protocol === "h2") {
      const session = connectH2(`https://${host}`, overH2(this.#url, this.#tls)).on("error", () => {});
      const body = session.request({ ":method": method, ":path": path, ...others }).on("error", () => {});
      const answer = once(body, "response").then(([headers]) => ({ status: headers[":status"], headers, body }));
      return { input: body, answer };
    }
    const createConnection = (): Socket => dial(this.#url, { ALPNProtocols: [this.#protocol], ...this.#tls });
    const input = request({ method, path, headers: { host, ...others }, createConnection }).on("error", () => {});
    const responded = once(input, "response") as Promise<[IncomingMessage]>;
    return {
      input,
      answer: responded.then(([body]) => ({ status: body.statusCode ?? 0, headers: body.headers, body })),
    };
  }

  async ask(line: string, json?: object, headers: Headers = {}): Promise<Answer<string>> {
    const sent = json && JSON.stringify(json);
    const { input, answer } = this.open(line, sent ? { "content-length": `${sent.length}`, ...headers } : headers);
    input.end(sent);
    const { body, ...head } = await answer;
    return { ...head, body: await text(body) };
  }
}
