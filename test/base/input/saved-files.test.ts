// Every text file and every kind of typed value that synod reads, in the forms in which people save and type them.
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { parseSince, timeOption } from "../../../src/cli/restore-point.ts";
import { parseCount, parseEndpoints, parseHostNames, parseSeconds } from "../../../src/cli/value-parsers.ts";
import { connectionFromEnvironment } from "../../../src/controller/kube/kube-config.ts";
import { nodeOptions } from "../../../src/etcd/command/node-options.ts";
import { readOptions } from "../../../src/etcd/command/read-options.ts";
import { readJwtOption } from "../../../src/etcd/users/jwt-option.ts";
import { readRootPassword } from "../../../src/etcd/users/root-password.ts";
import { parseAccessFile } from "../../../src/security/access/access-file.ts";
import { SecurityFiles } from "../../../src/security/access/tls-and-access-files.ts";
import { readTlsFiles } from "../../../src/security/certificates/tls-settings.ts";
import { readKeyDir } from "../../../src/security/cluster-key/key-directory.ts";
import { endpointsIn, loadCredentials } from "../../../src/security/credentials/credentials.ts";
import { addToken } from "../../../src/security/key-setup.ts";
import { PeerAddresses } from "../../../src/server/process/peer-addresses.ts";
import { kv } from "../../cli/run-synod.ts";
import { start } from "../../client/start.ts";
import { temporaryDirectory } from "../../etcd/command/machine.ts";
import { ROOT } from "../../harness/paths.ts";
import { ACCESS, ca, KEY, TLS_PEM } from "../../security/access/secure-cluster.ts";
import { SAVED_AS } from "./saved-as.ts";

const lines = (value: object) => `${JSON.stringify(value, null, 2)}\n`;
const pem = (text = "") => text.replaceAll("\r", "").trim();
const KEY_DIRECTORY = { "access.json": lines(ACCESS), "tls.pem": TLS_PEM, "ca.crt": ca.cert };
const etcdOptions = (...args: string[]) => nodeOptions(readOptions(args, {}));

/** The files of each reader, and what it makes of them. It gets the path of a name. */
const READERS: Record<string, [Record<string, string>, (path: (name?: string) => string) => unknown]> = {
  "a cluster key": [{ current: `${KEY}\n` }, (path) => readKeyDir(path())],
  "a member's key directory": [
    KEY_DIRECTORY,
    async (path) => {
      const files = await SecurityFiles.read(path());
      const { problems } = files.status();
      if (problems.length > 0) throw new Error(problems.join());
      return files.access;
    },
  ],
  "the key directory of synod secure": [
    { ...KEY_DIRECTORY, "ca.pem": `${ca.key}${ca.cert}` },
    async (path) => {
      await addToken(path(), { name: "new", credentials: path("new"), rules: [{ token: "new", may: "read" }] });
      return [
        pem(readFileSync(path("new/ca.crt"), "utf8")),
        parseAccessFile(readFileSync(path("access.json"), "utf8")).rules,
      ];
    },
  ],
  "a client's credentials": [
    { url: "https://a:1\nhttps://b:2\n", "ca.crt": ca.cert, token: "secret\n" },
    async (path) => {
      const endpoints = parseEndpoints(endpointsIn(path()) ?? "");
      const { ca: trusted, token } = await loadCredentials(path());
      return [endpoints, pem(trusted), token];
    },
  ],
  "etcd's TLS files": [
    { ca: ca.cert, cert: ca.cert, key: ca.key },
    async (path) =>
      Object.values(await readTlsFiles({ ca: path("ca"), cert: path("cert"), key: path("key") }, null)).map(pem),
  ],
  "root's password": [{ password: "grün\n" }, (path) => readRootPassword(path("password"))],
  "the keys for JWTs": [
    { private: ca.key, public: ca.cert },
    async (path) => {
      const fields = ["sign-method=ES256", `priv-key=${path("private")}`, `pub-key=${path("public")}`];
      return (await readJwtOption(fields)).signingKey?.export({ format: "jwk" });
    },
  ],
  "etcd's configuration": [
    { yaml: "name: a\ndata-dir: grün\n" },
    (path) => etcdOptions(`--config-file=${path("yaml")}`).data,
  ],
  "the addresses of peers": [
    { peers: lines({ a: "b:1" }) },
    (path) => new PeerAddresses(path("peers"), String).find({ id: "", name: "a", address: "a:1" } as never),
  ],
  "a kubeconfig": [
    {
      first: "clusters: [{name: k, cluster: {server: 'https://k'}}]\n",
      config: "current-context: c\ncontexts:\n- {name: c, context: {cluster: k, namespace: team}}\n",
    },
    async (path) => {
      onTestFinished(() => void vi.unstubAllEnvs());
      vi.stubEnv("KUBECONFIG", [path("first"), path("config")].join(delimiter));
      return (await connectionFromEnvironment()).namespace;
    },
  ],
  "a transaction": [
    { txn: lines({ then: [{ put: "k", value: "grün" }] }) },
    async (path) => {
      const { client, url } = await start();
      const { code, errors } = await kv(url, ["txn", path("txn")]);
      if (code !== 0) throw new Error(errors);
      return (await client.get("k"))?.value;
    },
  ],
};

describe.each(Object.entries(READERS))("%s", (_, [files, read]) => {
  async function readSaved(save: (text: string) => Buffer): Promise<unknown> {
    const directory = temporaryDirectory();
    for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), save(text));
    return read((name = "") => join(directory, name));
  }

  it("gives the result of a clean file, however it was saved", async () => {
    const results: Record<string, unknown> = {};
    for (const [way, save] of Object.entries(SAVED_AS)) results[way] = await readSaved(save);
    expect(results["a clean file"]).toBeTruthy();
    expect(results).toEqual(Object.fromEntries(Object.keys(SAVED_AS).map((way) => [way, results["a clean file"]])));
  });

  it("is refused with the line of an invalid byte", async () => {
    const latin1 = (text: string) => Buffer.concat([Buffer.from("\n\xfc\n", "latin1"), Buffer.from(text)]);
    await expect(readSaved(latin1)).rejects.toThrow("is not valid UTF-8 in line 2");
  });
});

it("only the files that no user writes are decoded in another way", () => {
  const decodes = /readFile(Sync)?\(.*"(utf8|latin1)"\)/;
  const others = globSync("src/**/*.ts", { cwd: ROOT }).filter((path) =>
    readFileSync(join(ROOT, path), "utf8")
      .split("\n")
      .some((line) => decodes.test(line) && !/\/proc\/|package\.json|IDENTITY_FILE|NAMESPACE_FILE/.test(line)),
  );
  expect(others.sort()).toEqual([
    "src/base/system/source-traces.ts",
    "src/kv/apply/directory-copy.ts",
    "src/local/json-file.ts",
    "src/net/resolver-files.ts",
    "src/server/metrics/cpu-throttling.ts",
  ]);
});

it("a CA file without a certificate is named at once", async () => {
  const directory = temporaryDirectory();
  for (const name of ["ca.crt", "token"]) writeFileSync(join(directory, name), "secret");
  await expect(loadCredentials(directory)).rejects.toThrow(/ca\.crt has no certificate/);
});

it.each([
  ['{"rules": [\n  {},\n]}', "line 3, column 1"],
  ['{"rules": [],\n}', "line 2, column 1"],
  ['{\n  // who\n  "rules": []}', "line 2, column 3"],
  ['{\n  "clients": Require}', "line 2, column 14"],
  ['{\n  "clients": “Require”}', "line 2, column 14"],
])("the JSON %j is refused with the place of its mistake", (text, place) => {
  expect(() => parseAccessFile(text)).toThrow(`access.json is invalid: The JSON is malformed at ${place}.`);
});

describe("etcd's options", () => {
  function fromYaml(yaml: string) {
    const path = join(temporaryDirectory(), "etcd.yaml");
    writeFileSync(path, yaml);
    return readOptions([`--config-file=${path}`], {});
  }

  it.each(["01", "3.10", "1e3", "0x1F", "no", "True", "2026-01-31", "1_000"])("keep the text %s as typed", (text) => {
    const given = fromYaml(`name: ${text}\ndata-dir: ${text}\nroot-password: ${text}`);
    expect([given.text("name"), given.text("data-dir"), given.text("root-password")]).toEqual([text, text, text]);
  });

  it("have YAML's numbers, booleans and merge keys", () => {
    const given = fromYaml(`
      quota-backend-bytes: 8_000_000_000
      grpc-keepalive-min-time: 5000000000
      strict-reconfig-check: off
      client-transport-security: &tls { cert-file: both.crt, key-file: client.key }
      peer-transport-security: { <<: *tls, key-file: peer.key }`);
    expect(Object.fromEntries(Array.from(given.entries, ([name, { value }]) => [name, value]))).toMatchObject({
      "quota-backend-bytes": 8e9,
      "grpc-keepalive-min-time": 5_000,
      "strict-reconfig-check": false,
      "peer-cert-file": "both.crt",
      "peer-key-file": "peer.key",
    });
  });

  it.each([[[]], [["--initial-advertise-peer-urls=http://a:2380"]]])("refuse one name for all members: %j", (own) => {
    const list = "--initial-cluster=db=http://a:2380,db=http://b:2380,db=http://c:2380";
    expect(() => etcdOptions("--name=db", list, ...own)).toThrow("Give each member its own --name");
  });
});

it.each([
  "2026-01-31T12:00:00Z",
  "2026-01-31t12:00z",
  "2026-01-31T21:00:00+0900",
  "2026-01-31T21:00:00+09",
  "2026-01-31 17:30:00+05:30",
  "2026-01-31 04:00:00 -0800",
  "2026-01-31 12:00:00 UTC",
  "2026-01-31T12:00:00,000000000+00:00",
  "2026-01-31T13:00:00.0000000+01:00",
])("the time %s is read", (text) => {
  const noon = Date.UTC(2026, 0, 31, 12);
  expect([parseSince(text), Date.parse(timeOption().parseArg?.(text, "") ?? "")]).toEqual([noon, noon]);
});

it.each([
  [
    parseSince,
    ["2026-01-31 12:00", "2026-02-30T12:00Z", "01/02/2026 12:00Z", "2026-01-31T12:00+9", "2026-01-31 12:00 CST"],
  ],
  [parseSeconds, ["1,5", "1.5M", "1 5", "5s\r", "“5s”", "–5"]],
  [parseCount, ["1,000", "1.000", "1e3", "0x10", "7\r"]],
  [parseEndpoints, ["“a:1”", "a:1;b:2"]],
  [parseHostNames, ["a;b", "“a”"]],
])("%o refuses what it could misread", (parse, texts) => {
  for (const text of texts) expect(() => parse(text), text).toThrow(/^(It |Give )/);
});
