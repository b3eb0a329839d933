import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { S3 } from "@aws-sdk/client-s3";
import { vi } from "vitest";
import { freePorts } from "../../harness/free-ports.ts";
import { Program } from "../../harness/program.ts";
import { findTool } from "../../../tools/install/path.ts";

export const MINIO = findTool("minio");
export const BUCKET = "backups";
export const CREDENTIALS = { accessKeyId: "tester", secretAccessKey: "needle-s3-secret" };

/** A fault for one request. A number is the HTTP status of an error. */
export type Fault = number | "reset" | "hang" | "keep half" | "lose response" | "cut response" | "stall response";

/** A real S3 server, MinIO, behind a proxy that injects faults. */
export class S3Server {
  /** The faults for the next requests of each method. Each request takes one, unless it is for a name's claim. */
  faults: Record<string, Fault[]> = {};
  /** Answers each read of an object with 403, as without the permission s3:GetObject. */
  refusesReads = false;
  /** The requests that MinIO has answered. A listing has the method LIST. */
  readonly answered: { readonly method: string; readonly path: string; readonly status: number }[] = [];
  readonly #proxy = createServer((incoming, response) => {
    this.#serve(incoming, response).catch(() => response.destroy());
  });
  readonly #directory: string;
  readonly #url: string;
  readonly #minio: Program;
  readonly #direct: S3;

  private constructor(directory: string, address: string) {
    this.#directory = directory;
    this.#url = `http://${address}`;
    this.#minio = new Program([MINIO ?? "minio", "server", join(directory, "data"), "--quiet", "--address", address], {
      HOME: directory,
      MINIO_ROOT_USER: CREDENTIALS.accessKeyId,
      MINIO_ROOT_PASSWORD: CREDENTIALS.secretAccessKey,
      MINIO_BROWSER: "off",
      MINIO_UPDATE: "off",
    });
    this.#direct = new S3({ endpoint: this.#url, region: "us-east-1", credentials: CREDENTIALS, forcePathStyle: true });
  }

  /** `host` is the address at which clients reach the proxy. */
  static async start(host = "127.0.0.1"): Promise<S3Server> {
    const [port] = await freePorts(1);
    const server = new S3Server(await mkdtemp(join(tmpdir(), "synod-s3-")), `127.0.0.1:${port}`);
    try {
      await vi.waitFor(() => server.#direct.listBuckets(), { timeout: 120_000, interval: 200 });
      await server.#direct.createBucket({ Bucket: BUCKET });
      await once(server.#proxy.listen(0, host), "listening");
      return server;
    } catch (error) {
      await server.stop();
      throw new Error(`MinIO did not start:\n${server.#minio.output}`, { cause: error });
    }
  }

  get endpoint(): string {
    const { address, port } = this.#proxy.address() as AddressInfo;
    return `http://${address}:${port}`;
  }

  /** Points this process and its children at the server. */
  stubEnvironment(): void {
    vi.stubEnv("AWS_ENDPOINT_URL_S3", this.endpoint);
    vi.stubEnv("AWS_ACCESS_KEY_ID", CREDENTIALS.accessKeyId);
    vi.stubEnv("AWS_SECRET_ACCESS_KEY", CREDENTIALS.secretAccessKey);
    vi.stubEnv("AWS_REGION", "us-east-1");
    for (const name of ["AWS_PROFILE", "AWS_SESSION_TOKEN"]) vi.stubEnv(name, undefined);
  }

  /** Variables with credentials that may only list and read. */
  readOnlyEnvironment(): Record<string, string> {
    const Statement = [{ Effect: "Allow", Action: ["s3:ListBucket", "s3:GetObject"], Resource: ["arn:aws:s3:::*"] }];
    const Policy = JSON.stringify({ Version: "2012-10-17", Statement });
    const form = new URLSearchParams({ Action: "AssumeRole", Version: "2011-06-15", Policy });
    const signed = [
      "--aws-sigv4",
      "aws:amz:us-east-1:sts",
      "--user",
      `${CREDENTIALS.accessKeyId}:${CREDENTIALS.secretAccessKey}`,
    ];
    const answer = String(execFileSync("curl", ["-fsS", "--noproxy", "*", ...signed, "-d", String(form), this.#url]));
    const field = (name: string): string => answer.match(`<${name}>(.*?)<`)?.[1] ?? "";
    return {
      AWS_ACCESS_KEY_ID: field("AccessKeyId"),
      AWS_SECRET_ACCESS_KEY: field("SecretAccessKey"),
      AWS_SESSION_TOKEN: field("SessionToken"),
    };
  }

  async upload(name: string, bytes: Buffer): Promise<void> {
    await this.#direct.putObject({ Bucket: BUCKET, Key: name, Body: bytes });
  }

  async stop(): Promise<void> {
    this.#proxy.close().closeAllConnections();
    this.#minio.child.kill("SIGKILL");
    await this.#minio.ended;
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { method = "", headers } = incoming;
    const url = new URL(incoming.url ?? "", this.#url);
    const isRead = method === "GET" && !url.searchParams.has("list-type");
    const faults = url.pathname.includes(".claim-") ? [] : this.faults[method];
    const fault = this.refusesReads && isRead ? 403 : faults?.shift();
    if (fault === "reset") return incoming.once("data", () => incoming.socket.resetAndDestroy());
    const body = await buffer(incoming);
    if (fault === "hang") return undefined;
    if (typeof fault === "number")
      return response.writeHead(fault).end("<Error><Code>Injected</Code><Message>The proxy says no.</Message></Error>");
    if (fault === "keep half") {
      await this.#direct.putObject({ Bucket: BUCKET, Key: url.pathname.slice(BUCKET.length + 2), Body: half(body) });
      return response.end();
    }
    const upstream = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(url, { method, headers, agent: false }, resolve).on("error", reject);
      // MinIO can refuse an upload before its body, and close the connection.
      if (headers.expect === undefined) sent.end(body);
      else sent.once("continue", () => sent.end(body));
    });
    const result = await buffer(upstream);
    const status = upstream.statusCode ?? 500;
    this.answered.push({ method: url.searchParams.has("list-type") ? "LIST" : method, path: url.pathname, status });
    if (fault === "lose response") return response.destroy();
    response.writeHead(status, upstream.headers);
    if (fault === undefined) return response.end(result);
    return response.write(half(result), () => fault === "cut response" && response.destroy());
  }
}

function half(bytes: Buffer): Buffer {
  return bytes.subarray(0, bytes.length >> 1);
}
