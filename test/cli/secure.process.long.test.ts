import { chownSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { X509Certificate } from "node:crypto";
import { expect, it, onTestFinished } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { SeparateMembers, synod } from "../harness/process/separate-members.ts";
import { KEY, TLS_PEM } from "../security/access/secure-cluster.ts";

async function inEmptyDirectory() {
  const members = await SeparateMembers.create();
  onTestFinished(() => members.remove());
  const { directory } = members;
  const type = (words: string) => synod(words.split(" "), {}, directory);
  const paths = () =>
    readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((path) => path.includes("/"));
  const read = (path: string): string => readFileSync(join(directory, path), "utf8");
  return {
    members,
    type,
    read,
    pathOf: (path: string) => join(directory, path),
    files: () => Object.fromEntries(paths().map((path) => [path, read(path)])),
    succeeds: async (words: string): Promise<string> => {
      const { code, output } = await type(words);
      expect(code, output).toBe(0);
      return output;
    },
  };
}

it("makes a secured cluster, adds a token for a prefix, and renews the certificate, all without a restart", async () => {
  const { members, type, succeeds, read, pathOf, files } = await inEmptyDirectory();
  await succeeds("secure init --hosts 127.0.0.2,[fd00::1],kv.example.com");
  for (const path of Object.keys(files())) expect(statSync(pathOf(path)).mode & 0o777, path).toBe(0o600);
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  await members.launch("a", address, { nodeOptions: ["--key-dir", pathOf("key"), "--peers", `a=${address}`] });
  const as = (client: string, words: string): string => `${words} --credentials ${client} --endpoint ${address}`;
  await succeeds(as("credentials", "kv put config/a 1"));
  await succeeds(as("credentials", "backup save full.backup"));
  expect(await succeeds(as("credentials", "status"))).not.toContain("reports");
  expect((await type(`kv get config/a --endpoint ${address}`)).output).toContain("SYNOD_ERR_TLS_REQUIRED");

  await succeeds("secure add-token worker locks/");
  await expect.poll(async () => (await type(as("worker", "kv put locks/a 1"))).code).toBe(0);
  expect((await type(as("worker", "kv get config/a"))).output).toContain("SYNOD_ERR_FORBIDDEN");

  const certificate = () => new X509Certificate(read("key/tls.pem"));
  const inUse = async () => JSON.parse(await succeeds(as("worker", "status --json"))).security.tls;
  const [old, oldInUse] = [certificate(), await inUse()];
  await succeeds("secure renew");
  expect(certificate().serialNumber).not.toBe(old.serialNumber);
  expect(certificate().subjectAltName).toBe(old.subjectAltName);
  await expect.poll(inUse).not.toBe(oldInUse);
  await succeeds("secure renew --hosts other.example.com");
  expect(["other.example.com", "kv.example.com"].map((host) => certificate().checkHost(host))).toEqual([
    "other.example.com",
    "kv.example.com",
  ]);
});

it("keeps the key, Accept and the rules of a key directory, and gives a restored rule its token", async () => {
  const { succeeds, read, pathOf } = await inEmptyDirectory();
  const rule = { token: "reader", prefix: "config/", may: "read" };
  mkdirSync(pathOf("key"));
  writeFileSync(pathOf("key/current"), KEY);
  writeFileSync(pathOf("key/access.json"), JSON.stringify({ clients: "Accept", rules: [rule] }));
  await succeeds("secure init --hosts a");
  expect(await succeeds("secure add-token reader")).toContain("says Accept");
  expect(read("key/current")).toBe(KEY);
  expect(JSON.parse(read("key/access.json"))).toMatchObject({
    clients: "Accept",
    tokens: [{ name: "admin" }, { name: "reader" }],
    rules: [rule, { token: "admin", may: "write" }, { token: "admin", may: "backup" }],
  });
});

it("refuses wrong input, and changes no file", async () => {
  const { type, succeeds, files, pathOf } = await inEmptyDirectory();
  await succeeds("secure init --hosts a");
  if (process.getuid?.() === 0) chownSync(pathOf("key"), 65_532, 65_532);
  await succeeds("secure add-token worker a/");
  expect(statSync(pathOf("key/access.json")).uid).toBe(statSync(pathOf("key")).uid);
  const before = files();
  for (const [words, why] of Object.entries({
    "init --hosts a --credentials other": "ca.pem already exists",
    "init --hosts a --key-dir other": "token already exists",
    "init --hosts a --key-dir other --credentials other": "directory of their own",
    "init --hosts a:7400 --key-dir other": "without ports",
    "init --hosts fe80::1%eth0 --key-dir other": "name each host",
    "init --hosts * --key-dir other": "name each host",
    "add-token worker b/ --credentials other": "already has a token named worker",
    "add-token other b/ --credentials worker": "token already exists",
    "add-token other": "give a prefix",
    "add-token other --may read": "give a prefix",
    "add-token other ": "prefix must not be empty",
    "add-token other b/ --may backup": "cannot have a prefix",
    "add-token other b/ --key-dir worker": "worker has no access.json",
    "renew --key-dir other": "other has no ca.pem",
  })) {
    const { code, output } = await type(`secure ${words}`);
    expect(output, words).toContain(why);
    expect(code, words).not.toBe(0);
  }
  expect(files()).toEqual(before);
});

it.each(["ca.pem", "no ca.pem"])(
  "adds a token beside a certificate from another CA and %s, but never replaces it",
  async (kind) => {
    const { type, succeeds, pathOf, read } = await inEmptyDirectory();
    await succeeds("secure init --hosts a");
    writeFileSync(pathOf("key/tls.pem"), TLS_PEM);
    if (kind === "no ca.pem") rmSync(pathOf("key/ca.pem"));
    expect(await succeeds("secure add-token worker a/")).toContain("Put the CA of your tls.pem there too");
    expect(readdirSync(pathOf("worker"))).toEqual(["token"]);
    expect(await type("secure renew")).toEqual({ code: 1, output: expect.stringContaining("where it was issued") });
    expect(read("key/tls.pem")).toBe(TLS_PEM);
  },
);
