import { mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { type AccessFile, fileFingerprint, sha256 } from "../../../src/security/access/access-file.ts";
import { parseKey } from "../../../src/security/cluster-key/key.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { createCa, issueServerCertificate } from "../../../src/security/certificates/issue-certificates.ts";
import { joinPem } from "../../../src/security/certificates/pem.ts";
import { SynodClient } from "../../../src/client/client.ts";
import type { TokenCredentials } from "../../../src/security/credentials/credentials.ts";
import { fetchWith, readBody, type FetchOptions } from "../../../src/security/credentials/authenticated-fetch.ts";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import type { Status } from "../../../src/api/types.ts";
import { STEP_TIMEOUT_MS, until } from "../../harness/process/cluster.ts";
import { SeparateMembers } from "../../harness/process/separate-members.ts";
import { AUDIENCE, Issuer, ISSUER } from "./issuer.ts";

export const KEY = "7a".repeat(32);
export const keys = new KeyRing([parseKey(KEY, "the test")]);
export const issuer = new Issuer("first");
export const ca = await createCa("demo");
export const TLS_PEM = joinPem(await issueServerCertificate(ca, ["localhost"]));

/** The static token with this name. */
export const secret = (name: string): string => `secret-of-${name}`;

export const ACCESS: AccessFile = {
  clients: "Require",
  audience: AUDIENCE,
  issuer: ISSUER,
  tokenKeys: { keys: [issuer.jwk] },
  tokens: ["all", "locks", "jobs", "reader", "backup", "small", "nobody"].map((name) => ({
    name,
    sha256: sha256(secret(name)),
  })),
  rules: [
    { namespace: "shop", may: "write" },
    { token: "all", may: "write" },
    { token: "locks", prefix: "locks/", may: "write" },
    { token: "jobs", prefix: "jobs/", may: "write" },
    { token: "reader", prefix: "locks/", may: "read" },
    { token: "small", prefix: "small/", may: "write", maxBytes: 1_000, maxLeases: 1, maxWatches: 1 },
    { token: "backup", may: "backup" },
  ],
};

/** No test here is about failover, and a busy machine must not cause an election. */
const PATIENT = ["--election-timeout-ms", "1500"];

/** Member processes that share one key directory, as pods share a Secret. */
export class SecureCluster {
  readonly members: SeparateMembers;
  readonly keyDir: string;

  private constructor(members: SeparateMembers) {
    this.members = members;
    this.keyDir = join(members.directory, "key");
  }

  /** Writes the key directory. Call `members.remove` when you are done. */
  static async create(files: Readonly<Record<string, string>>): Promise<SecureCluster> {
    const cluster = new SecureCluster(await SeparateMembers.create());
    await mkdir(cluster.keyDir);
    for (const [name, text] of Object.entries({ current: KEY, ...files })) await cluster.write(name, text);
    return cluster;
  }

  get url(): string {
    return this.members.urls[0] as string;
  }

  async start(
    names: readonly string[],
    env: Readonly<Record<string, string>> = {},
    ports?: readonly number[],
  ): Promise<void> {
    await this.members.start(names, {
      flags: ["--key-dir", this.keyDir, ...PATIENT],
      env,
      ...(ports && { ports }),
    });
  }

  async bootstrap(): Promise<void> {
    await this.members.bootstrap(keys);
    await this.untilAll(({ leader, peers }) => leader !== null && peers.every(({ link }) => link === "up"));
  }

  async write(name: string, text: string): Promise<void> {
    await writeFile(join(this.keyDir, "next"), text);
    await rename(join(this.keyDir, "next"), join(this.keyDir, name));
  }

  /** Resolves when all members use `ACCESS` with these changes. */
  async setAccess(changes: Partial<AccessFile> = {}): Promise<void> {
    const text = JSON.stringify({ ...ACCESS, ...changes });
    await this.write("access.json", text);
    await this.untilAll(({ security }) => security.access === fileFingerprint(text));
  }

  async setTls(text: string): Promise<void> {
    await this.write("tls.pem", text);
    await this.untilAll(({ security }) => security.tls === fileFingerprint(text));
  }

  admin(url = this.url): MemberClient {
    return new MemberClient(url, { keys, timeoutMs: STEP_TIMEOUT_MS });
  }

  async untilAll(holds: (status: Status) => boolean): Promise<void> {
    for (const url of this.members.urls) {
      await until("the status is as expected", async () => {
        const status = await this.admin(url).status();
        return holds(status) ? null : JSON.stringify(status);
      });
    }
  }

  /** Sends a request such as `GET /v1/status` over TLS. Returns the status and the body, as in `200 {…}`. */
  async call(token: string | undefined, request: string, init: FetchOptions = {}): Promise<string> {
    const [method = "", path] = request.split(" ");
    const response = await fetchWith({ ca: ca.cert, token })(this.url + path, { method, ...init });
    return `${response.status} ${String(await readBody(response))}`;
  }

  /** A client that is closed when the test ends. With null, it has no credentials. */
  client(token: TokenCredentials["token"] | null, endpoints = this.members.urls): SynodClient {
    const credentials = token === null ? undefined : { ca: ca.cert, token };
    const client = new SynodClient({ endpoints, credentials, timeoutMs: STEP_TIMEOUT_MS });
    onTestFinished(() => client.close());
    return client;
  }
}

export const FILES = { "tls.pem": TLS_PEM, "ca.crt": ca.cert, "access.json": JSON.stringify(ACCESS) };
