import { chmod, mkdir, mkdtemp, readFile, rename, rm, symlink, writeFile } from "node:fs/promises";
import { request as plainRequest } from "node:http";
import { request as tlsRequest } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text as readText } from "node:stream/consumers";
import { afterAll, describe, expect, it, vi } from "vitest";
import { ACCESS_FILE, CA_FILE, TLS_FILE } from "../../../src/security/access/access-file.ts";
import {
  createCa,
  issueClientCertificate,
  issueServerCertificate,
} from "../../../src/security/certificates/issue-certificates.ts";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import { LogOutput } from "../../../src/server/process/log-output.ts";
import { type NodeOptions, type RunningNode, startNode } from "../../../src/etcd/process/start-node.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import { twoStepWriter } from "../../../src/engine/storage/disk/two-step-writer.ts";
import { STEP_TIMEOUT_MS, until } from "../../harness/process/cluster.ts";
import { ACCESS, ca, KEY, keys, TLS_PEM } from "./secure-cluster.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";

const server = await issueServerCertificate(ca, ["localhost"]);
const client = await issueClientCertificate(ca, "client");
const otherCa = await createCa("other");
const forged = await issueClientCertificate(otherCa, "client");

/** The files of a member, by their path in its directory. */
type Files = Readonly<Record<string, string>>;

const KEYS: Files = { "key/current": KEY, "key/previous": "5b".repeat(32) };
const RULES: Files = { ...KEYS, [`key/${ACCESS_FILE}`]: JSON.stringify(ACCESS) };
/** Half of this bundle still has a whole certificate, but not the one that the client needs. */
const BUNDLE = [(await createCa("first")).cert, (await createCa("second")).cert, ca.cert].join("\n");
const CERTIFICATES: Files = { ...KEYS, [`key/${TLS_FILE}`]: TLS_PEM, [`key/${CA_FILE}`]: BUNDLE };
const ETCD_FILES: Files = { "etcd.crt": server.cert, "etcd.key": server.key, "etcd-ca.crt": BUNDLE };

/** Every security file, each in a member that has no other file to fall back on. */
const TARGETS: readonly (readonly [path: string, files: Files])[] = [
  ["key", RULES],
  ...Object.keys(RULES).map((path) => [path, RULES] as const),
  [`key/${TLS_FILE}`, CERTIFICATES],
  [`key/${CA_FILE}`, CERTIFICATES],
  ...Object.keys(ETCD_FILES).map((path) => [path, ETCD_FILES] as const),
];

/** Each function creates a corrupt version of `text` at `path`. */
const CORRUPTIONS: Readonly<Record<string, (path: string, text: string) => Promise<unknown>>> = {
  empty: (path) => writeFile(path, ""),
  "cut in half": (path, text) => writeFile(path, text.slice(0, text.length / 2)),
  garbage: (path) => writeFile(path, Buffer.alloc(300, "\xff\x00{-", "latin1")),
  "a directory": (path) => mkdir(path),
  "a dangling link": (path) => symlink(`${path}.gone`, path),
  "a link to itself": (path) => symlink(path, path),
  // Root reads a file whatever its mode.
  ...(process.getuid?.() === 0 ? {} : { unreadable: (path, text) => writeFile(path, text).then(() => chmod(path, 0)) }),
};

const root = await mkdtemp(join(tmpdir(), "synod-corrupt-"));
afterAll(() => rm(root, { recursive: true, force: true }));
/** The spy's own record is cleared whenever a test begins, although others still run. */
const logged: string[] = [];
vi.spyOn(LogOutput.prototype, "write").mockImplementation((line) => void logged.push(line));
let members = 0;

/** Small segments and no thread for the disk make a start cheap. */
const SMALL_DISK = {
  storage: { segmentBytes: 64 * 1024 },
  fileSystem: Object.assign(new NodeFileSystem(), { durableWriter: () => twoStepWriter }),
};

/** A cluster of one member that serves both ports. */
class Member {
  readonly name = `m${++members}`;
  readonly #files: Files;
  #node: RunningNode | null = null;

  constructor(files: Files) {
    this.#files = files;
  }

  async create(): Promise<void> {
    await mkdir(this.#path("key"), { recursive: true });
    for (const [path, text] of Object.entries(this.#files)) await writeFile(this.#path(path), text, { mode: 0o600 });
    const admin = new MemberClient(await this.start(), {
      keys: this.#files === ETCD_FILES ? null : keys,
      timeoutMs: STEP_TIMEOUT_MS,
    });
    const { id } = await admin.identity();
    const configuration = { voters: [{ id, name: this.name, address: "127.0.0.1:1" }], learners: [], removed: [] };
    await admin.bootstrap(id, {
      cluster: "c".repeat(32),
      origin: bootstrappedAt(0),
      configuration,
      configurationSlot: 0,
    });
  }

  async start(): Promise<string> {
    const security: Partial<NodeOptions> =
      this.#files === ETCD_FILES
        ? {
            etcdCertFile: this.#path("etcd.crt"),
            etcdKeyFile: this.#path("etcd.key"),
            etcdTrustedCaFile: this.#path("etcd-ca.crt"),
          }
        : { keyDir: this.#path("key") };
    const ports = { listen: "127.0.0.1:0", etcdListen: "127.0.0.1:0" };
    this.#node = await startNode({ name: this.name, data: this.#path("data"), ...ports, ...security, ...SMALL_DISK });
    return this.#node.url;
  }

  async stop(): Promise<void> {
    await this.#node?.stop();
  }

  async corrupt(path: string, create: (typeof CORRUPTIONS)[string]): Promise<void> {
    const text = await readFile(this.#path(path), "utf8").catch(() => KEY);
    await rename(this.#path(path), this.#path("intact"));
    await create(this.#path(path), text);
  }

  /** The number of warnings about security files. */
  get warnings(): number {
    const own = logged.filter((line) => line.includes(`"memberName":"${this.name}"`));
    return own.filter((line) => /"level":40.*(security file|key directory|TLS files)/.test(line)).length;
  }

  /** The callers that the member serves. */
  async admitted(): Promise<string[]> {
    const { url, service } = this.#node as RunningNode;
    const etcd = `//127.0.0.1:${new URL(String(service.status().etcd)).port}/v3/kv/range`;
    const range = JSON.stringify({ key: "YQ==", serializable: true });
    const callers = {
      "plain client": isServed(`${url}/v1/status`),
      "client without a token": isServed(`${url.replace("http", "https")}/v1/status`),
      "administrator without the key": isServed(`${url}/v1/peers`, JSON.stringify({ peers: [] })),
      "plain etcd client": isServed(`http:${etcd}`, range),
      "etcd client without a certificate": isServed(`https:${etcd}`, range),
      "etcd client of another CA": isServed(`https:${etcd}`, range, forged),
      "etcd client": isServed(`https:${etcd}`, range, client),
    };
    const served = await Promise.all(Object.values(callers));
    return Object.keys(callers).filter((_, index) => served[index]);
  }

  #path(path: string): string {
    return join(root, this.name, path);
  }
}

const DENIAL = /SYNOD_ERR_(TLS_REQUIRED|UNAUTHENTICATED|UNTRUSTED|FORBIDDEN)|permission denied|for clients/;

/** False if the member closes the connection or denies access. */
function isServed(url: string, body?: string, certificate: object = {}): Promise<boolean> {
  const send = url.startsWith("https") ? tlsRequest : plainRequest;
  const method = body === undefined ? "GET" : "POST";
  const options = { method, headers: { "content-type": "application/json" }, agent: false, rejectUnauthorized: false };
  return new Promise((resolve) => {
    send(url, { ...options, ...certificate }, (response) => {
      resolve(readText(response).then((answer) => !DENIAL.test(answer)));
    })
      .on("error", () => resolve(false))
      .end(body);
  });
}

// Each case waits a second for the reload.
vi.setConfig({ maxConcurrency: TARGETS.length });

describe.each(Object.entries(CORRUPTIONS))("a security file that is %s", (_, corruption) => {
  it.concurrent.each(TARGETS)("admits nobody new, at a reload and at the start: %s", async (path, files) => {
    const member = new Member(files);
    try {
      await member.create();
      const intact = await member.admitted();
      expect(intact.filter((caller) => caller.includes("etcd"))).toEqual(files === RULES ? [] : ["etcd client"]);
      const { warnings } = member;
      await member.corrupt(path, corruption);
      await until("the member warns", async () => (member.warnings > warnings ? null : "it has not"));
      expect(await member.admitted()).toEqual(intact);
      await member.stop();
      const refusal: unknown = await member.start().catch((error: unknown) => error);
      if (typeof refusal === "string") expect(intact).toEqual(expect.arrayContaining(await member.admitted()));
      else expect(refusal).toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
    } finally {
      await member.stop();
    }
  });
});
