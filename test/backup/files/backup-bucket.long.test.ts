import { randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { pipeline } from "node:stream";
import { TLSSocket } from "node:tls";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { BackupBucket } from "../../../src/backup/files/backup-bucket.ts";
import { isEmptyArchive } from "../../../src/backup/archive/backup-location.ts";
import { createCa, issueServerCertificate } from "../../../src/security/certificates/issue-certificates.ts";
import { serve } from "../../support/serve.ts";
import { readParts } from "../../../src/backup/files/backup-reader.ts";
import { Scratch } from "../../harness/program.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { sampleBackup, serveBackup } from "./backup-source.ts";
import { BUCKET, CREDENTIALS, type Fault, MINIO, S3Server } from "./s3-server.ts";
import { ArchivedCluster, namesIn } from "../archive/archived-cluster.ts";

const BACKUP = sampleBackup();
const NAME = "a.backup";

describe.skipIf(MINIO === null)("backups in a bucket (check 35; skipped if minio is not installed)", () => {
  const scratch = new Scratch();
  let server: S3Server;
  let prefix: string;

  beforeAll(async () => {
    server = await S3Server.start();
    scratch.onClean(() => server.stop());
    server.stubEnvironment();
  });
  beforeEach(() => {
    server.faults = {};
    prefix = `${randomUUID()}/`;
  });
  afterAll(() => scratch.clean());

  const bucket = (idleMs = 120_000) => new BackupBucket(BUCKET, prefix, { attempts: 3, backOffMs: 1, idleMs });
  const always = (fault: Fault): Fault[] => Array.from({ length: 10 }, () => fault);
  const staged = (bytes = BACKUP): string => {
    const file = join(scratch.directory(), "staged");
    writeFileSync(file, bytes);
    return file;
  };

  it("goes through HTTPS_PROXY, and takes a new CA and new keys without a restart", async () => {
    const ca = await createCa("company");
    const { cert, key } = await issueServerCertificate(ca, ["s3.invalid"]);
    const proxy = createServer().on("connect", (_request, socket) => {
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      const tls = new TLSSocket(socket, { isServer: true, cert, key });
      pipeline(tls, connect(Number(new URL(server.endpoint).port), "127.0.0.1"), tls, () => {});
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => {
      proxy.close();
      vi.unstubAllEnvs();
      server.stubEnvironment();
    });
    const directory = scratch.directory();
    vi.stubEnv("SYNOD_BUCKET_CREDENTIALS", directory);
    vi.stubEnv("AWS_ENDPOINT_URL_S3", "https://s3.invalid");
    vi.stubEnv("HTTPS_PROXY", `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
    vi.stubEnv("https_proxy", undefined);
    writeFileSync(join(directory, "AWS_ACCESS_KEY_ID"), CREDENTIALS.accessKeyId);
    writeFileSync(join(directory, "AWS_SECRET_ACCESS_KEY"), "revoked");
    const store = bucket();
    await expect(store.list()).rejects.toThrow("certificate");
    writeFileSync(join(directory, "ca.crt"), ca.cert);
    await expect(store.list()).rejects.toThrow("SignatureDoesNotMatch");
    writeFileSync(join(directory, "AWS_SECRET_ACCESS_KEY"), `${CREDENTIALS.secretAccessKey}\n`);
    // The SDK sends an upload of this size in another way.
    await store.add(NAME, staged(randomBytes(3_000_000)));
    expect([...(await store.list())]).toEqual([[NAME, 3_000_000]]);
  });

  it("records a choice and corruption in empty objects", async () => {
    const [a, b] = [new ArchivedCluster(bucket()), new ArchivedCluster(bucket(), "b")];
    const [, { name = "", bytes = 0 } = {}] = await a.archive("BssBs");
    await b.archive("Bs");
    await expect(a.read()).rejects.toThrow("several timelines");
    for (const { cluster } of [b, a]) {
      expect((await synod(["backup", "choose", bucket().locate(""), "--cluster", cluster, "--yes"])).code).toBe(0);
      expect((await a.read()).facts.cluster).toBe(cluster);
    }
    await server.upload(prefix + name, Buffer.alloc(bytes));
    await a.merge();
    expect(await a.problems()).toContain(`${bucket().locate(name)} is marked as corrupt.`);
  });

  it("saves, lists, checks and restores", async () => {
    const url = bucket().locate(NAME);
    expect((await synod(["backup", "save", url, ...(await serveBackup(BACKUP))])).output).toMatch(
      /^Saved and checked 4/,
    );
    expect((await synod(["backup", "list", bucket().locate("")])).output).toContain(`Separate backup: ${url}`);
    expect((await synod(["backup", "check", url])).output).toContain("is complete. It has 4 keys");
    const member = ["--data", scratch.directory(), "--name", "a", "--address", "a:1"];
    expect((await synod(["backup", "restore", url, ...member])).output).toMatch(/^Created cluster .* from 4 keys/);
  });

  it("keeps only a good upload, and never prints the secret", async () => {
    const save = ["backup", "save", bucket().locate(NAME), ...(await serveBackup(BACKUP))];
    server.faults = { PUT: ["keep half"] };
    expect(await synod(save)).toEqual({ code: 1, output: expect.stringContaining("differs from the upload") });
    const denied = await synod(save, { AWS_SECRET_ACCESS_KEY: "needle-wrong" });
    expect(denied).toEqual({ code: 1, output: expect.stringContaining("HTTP 403 SignatureDoesNotMatch") });
    expect(denied.output).not.toContain("needle");
    expect(await namesIn(bucket())).toEqual([]);
  });

  it("fails, and ends no process, if a retry cannot open its file", async () => {
    const file = staged();
    server.faults = { PUT: always(500) };
    const adding = new BackupBucket(BUCKET, prefix, { attempts: 10, backOffMs: 50, idleMs: 120_000 }).add(NAME, file);
    await expect.poll(() => server.faults["PUT"]?.length, { interval: 1, timeout: 60_000 }).toBeLessThan(10);
    rmSync(file);
    await expect(adding).rejects.toThrow("ENOENT");
  });

  it("replays and prunes an archive of more than one page", { timeout: 300_000 }, async () => {
    const a = new ArchivedCluster(bucket());
    await a.archive(`B${"s".repeat(1_010)}Bss`);
    server.faults = { GET: [500, "cut response"], DELETE: ["lose response"] };
    expect((await a.read({ revision: 2_020 })).revision).toBe(2_020);
    expect(await a.keep(0)).toBe(1_011);
    expect((await a.read()).state.checksum).toBe(a.state.checksum);
  });

  it("takes no wrong bucket, refusal, parent directory or other server for an empty archive", async () => {
    const url = bucket().locate("");
    expect(await isEmptyArchive(url)).toBe(true);
    await expect(isEmptyArchive("s3://misspelled/a")).rejects.toThrow("NoSuchBucket");
    server.faults = { GET: [403] };
    await expect(isEmptyArchive(url)).rejects.toThrow("HTTP 403");
    await bucket().put("demo/a.backup", BACKUP);
    expect(await isEmptyArchive(url)).toBe(false);
    onTestFinished(() => server.stubEnvironment());
    vi.stubEnv("AWS_ENDPOINT_URL_S3", await serve((_, response) => response.end("<html><p>Welcome</p></html>")));
    await expect(isEmptyArchive(url)).rejects.toThrow("is no list");
  });

  it("never overwrites or deletes another backup of the same name", async () => {
    await bucket().add(NAME, staged());
    await expect(bucket().add(NAME, staged(sampleBackup({ cluster: "d".repeat(32) })))).rejects.toThrow(
      "a.backup exists",
    );
    expect((await bucket().read(NAME, readParts)).facts.cluster).toBe("c".repeat(32));
  });

  it.each([
    [403, 1, /HTTP 403/],
    [500, 3, /after 3 attempts.*HTTP 500/],
    [503, 3, /after 3 attempts.*HTTP 503/],
    ["reset", 3, /after 3 attempts.*(ECONNRESET|EPIPE)/],
  ] as const)("gives up on %s after %i attempts, and says why", async (fault, attempts, reason) => {
    server.faults = { PUT: always(fault) };
    const failure = { code: "SYNOD_ERR_BUCKET", message: expect.stringMatching(reason) };
    await expect(bucket().add(NAME, staged())).rejects.toMatchObject(failure);
    expect(server.faults["PUT"]).toHaveLength(10 - attempts);
    expect(await namesIn(bucket())).toEqual([]);
  });

  it("survives passing faults, and recognizes its own upload after a lost response", async () => {
    server.faults = { PUT: [503, "lose response"], GET: ["cut response", 500] };
    await bucket().add(NAME, staged());
    expect(server.faults).toEqual({ PUT: [], GET: [] });
    expect(await namesIn(bucket())).toEqual([NAME]);
  });

  it("repeats an upload after S3's own timeout, which has the status 400", async () => {
    onTestFinished(() => server.stubEnvironment());
    let uploads = 0;
    const impatient = await serve((request, response) => {
      request.resume().on("end", () => {
        if (++uploads > 1) response.end();
        else response.writeHead(400).end("<Error><Code>RequestTimeout</Code></Error>");
      });
    });
    vi.stubEnv("AWS_ENDPOINT_URL_S3", impatient);
    await bucket().put(NAME, Uint8Array.of(1));
    expect(uploads).toBe(2);
  });

  it("lets a segment take longer than the timeout while its bytes move", async () => {
    onTestFinished(() => server.stubEnvironment());
    const slowLink = await serve((request, response) => {
      request.on("data", (part: Buffer) => request.pause() && pause(part.length / 10_000).then(() => request.resume()));
      request.on("end", () => response.end());
    });
    vi.stubEnv("AWS_ENDPOINT_URL_S3", slowLink);
    await expect(bucket(4_000).put("a.segment", Buffer.alloc(50_000_000))).resolves.toBeUndefined();
  });

  it("gives up on a server that hangs, before or during its response", async () => {
    await bucket().add(NAME, staged());
    server.faults = { PUT: always("hang"), GET: always("stall response") };
    await expect(bucket(200).add("b.backup", staged())).rejects.toThrow("after 3 attempts: no response for 200 ms");
    await expect(bucket(200).read(NAME, readParts)).rejects.toThrow("after 3 attempts: no response for 200 ms");
  });
});
