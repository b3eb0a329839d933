import { spawnSync } from "node:child_process";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { findTool } from "../../../tools/install/path.ts";
import { findOption } from "../../../src/etcd/command/given-options.ts";
import { nodeOptions } from "../../../src/etcd/command/node-options.ts";
import { isAboutSecurity } from "../../../src/etcd/command/option.ts";
import { readOptions } from "../../../src/etcd/command/read-options.ts";
import { OPTIONS } from "../../../src/etcd/command/option-table.ts";
import { readJwtOption } from "../../../src/etcd/users/jwt-option.ts";
import type { NodeOptions } from "../../../src/etcd/process/start-node.ts";
import { ROOT } from "../../harness/paths.ts";
import { temporaryDirectory } from "./machine.ts";

/** Words in capitals are variables. */
function read(line: string): NodeOptions {
  const { env = [], args = [] } = Object.groupBy(line.match(/\S+/g) ?? [], (word) =>
    /^[A-Z]/.test(word) ? "env" : "args",
  );
  return nodeOptions(readOptions(args, Object.fromEntries(env.map((word) => word.split("=")))));
}

function file(yaml: string): string {
  const path = join(temporaryDirectory(), "etcd.yaml");
  writeFileSync(path, yaml);
  return `--config-file=${path}`;
}

const namesThatAre = (wanted: string): string[] =>
  Object.entries(OPTIONS).flatMap(([name, { treatment }]) => (treatment === wanted ? name : []));

describe("the table", () => {
  test.runIf(findTool("etcd"))("has all options of the real etcd, and knows which are about security", () => {
    const { stdout: help } = spawnSync("etcd", ["--help"], { encoding: "utf8" });
    const flagsIn = (text: string): string[] => text.match(/(?<=^ {2}--)[\w-]+/gm) ?? [];
    expect(flagsIn(help).length).toBeGreaterThan(100);
    expect(flagsIn(help).filter((name) => findOption(name) === undefined)).toEqual([]);
    const security = flagsIn(help.slice(help.indexOf("\nSecurity:"), help.indexOf("\nProfiling")));
    expect(security.length).toBeGreaterThan(25);
    expect(security.filter((name) => !isAboutSecurity(name))).toEqual([]);
  });

  test("calls no option needless that protects a port", () => {
    // With this certificate, etcd's gateway dials its own gRPC port. synod makes no such connection.
    expect(namesThatAre("needless").filter(isAboutSecurity)).toEqual(["client-cert-file", "client-key-file"]);
  });

  test("calls an option honoured only if some code reads it", () => {
    const paths = globSync(join(ROOT, "src/etcd/command/*.ts")).filter((path) => !path.endsWith("table.ts"));
    const code = paths.map((path) => readFileSync(path, "utf8")).join();
    expect(namesThatAre("honoured").filter((name) => !code.includes(`"${name}"`))).toEqual([]);
  });

  test("gives one line for each needless option, and a reason for each refused one", () => {
    for (const [name, { kind, treatment, text, harmless }] of Object.entries(OPTIONS)) {
      const samples = { text: ["x"], boolean: ["true", "false"], integer: ["7"], duration: ["7s"] };
      const value = (typeof kind === "string" ? samples[kind] : kind).find((each) => !harmless.includes(each));
      if (treatment === "needless")
        expect(read(`--${name}=${value}`).warnings).toEqual([expect.stringContaining(text)]);
      if (treatment === "refused") expect(() => read(`--${name}=${value}`)).toThrow(`--${name} is refused. ${text}`);
    }
  });
});

const TWO_URLS = "--name a --initial-cluster a=http://a:80,b=http://[::1]:2,a=http://c:3,";

test.for<[string, Partial<NodeOptions>]>([
  ["", { data: "default.etcd", retention: { ms: Infinity }, etcdProgressMs: 600_000, warnings: [] }],
  ["-name a --pre-vote -name=b", { name: "b", data: "b.etcd", peers: "b=localhost:2380" }],
  ["ETCD_NAME=a ETCD_DATA_DIR= --force-new-cluster=F", { data: "a.etcd" }],
  ["--heartbeat-interval 0x1_00", { timings: { heartbeatMs: 256, electionTimeoutMs: 1_280 } }],
  ["--election-timeout 5000", { etcdMinLeaseTtl: 8 }],
  ["--experimental-watch-progress-notify-interval 1m1.5s", { etcdProgressMs: 61_500 }],
  ["--auto-compaction-retention 2", { retention: { ms: 7_200_000 } }],
  ["--auto-compaction-retention 2 --auto-compaction-mode revision", { retention: { revisions: 2 } }],
  ["--auto-compaction-retention 0 --auto-compaction-mode revision", { retention: { ms: Infinity } }],
  [`${TWO_URLS} --initial-advertise-peer-urls http://a:80,http://c:3`, { peers: "a=a:80,b=[::1]:2" }],
  [`${TWO_URLS} --initial-cluster-state existing`, { peers: "a=a:80,b=[::1]:2" }],
  ["ETCD_PORT=tcp://a:1 ETCD_TLS_SERVICE_HOST=a ETCD_PORT_2379_TCP_ADDR=a ETCD_VERSION=v3", { warnings: [] }],
  ["--initial-cluster default=http://a:1 --initial-advertise-peer-urls http://a:1", { warnings: [] }],
  [
    "--initial-cluster default=http://a:1 --initial-advertise-peer-urls http://b:1",
    { warnings: [expect.stringMatching(/a:1.*b:1/)] },
  ],
  ["ETCD_COLOR=secret", { warnings: ["The variable ETCD_COLOR is unknown, and has no effect."] }],
])("reads '%s'", ([line, options]) => {
  expect(read(line)).toMatchObject(options);
});

test.for([
  ["--nme a", "Did you mean name?"],
  ["--constructor a", "is unknown"],
  ["--client-cert-auth false", "is not a valid flag"],
  ["--name", "needs a value"],
  ["--name --client-cert-auth", "needs a value"],
  ["ETCD_CLIENT_CERT_AUTH=yes", "must be true or false"],
  ["ETCD_CLIENT_CERT_AUHT=true", "Did you mean ETCD_CLIENT_CERT_AUTH?"],
  ["ETCD_NAME=a --name a", "ETCD_NAME conflicts with --name"],
  ["--election-timeout 1s", "must be a whole number"],
  ["--watch-progress-notify-interval 5", "must be a time"],
  ["--auto-compaction-retention 1d", "must be a number or a time"],
  ["--initial-cluster default=localhost:2380", "needs URLs"],
  [TWO_URLS, "Give each member its own --name"],
  ["--listen-peer-urls unix://a:1,http://a:1", "Unix sockets, or none"],
  ["--initial-cluster default=unix://a:1", "Unix sockets, or none"],
  ["--listen-peer-urls unix://a:1 --peer-auto-tls", "must use unixs"],
  ["--listen-peer-urls unixs://a:1", "needs --peer-cert-file"],
  ["ETCD_ROOT_PASSWORD=", "is empty"],
  ["ETCD_ROOT_PASSWORD_FILE=", "is empty"],
  ["--root-password=", "is empty"],
  ["ALLOW_NONE_AUTHENTICATION=no", "Set ETCD_ROOT_PASSWORD"],
  ["ETCD_START_FROM_SNAPSHOT=yes", "synod import"],
] as const)("refuses %s", ([line, message]) => {
  expect(() => read(line)).toThrow(message);
});

test.for(["root-password", "root-password-file"] as const)("%s in the file is neither skipped nor rewritten", (key) => {
  expect(() => read(file(`${key}: ""`))).toThrow("is empty");
  for (const value of ["", "null", "[a, b]"])
    expect(() => read(file(`${key}: ${value}`)), value).toThrow("must be a text in quotes");
  for (const value of ["1.10", "0x10", "True"])
    expect(readOptions([file(`${key}: ${value}`)], {}).text(key)).toBe(value);
});

test("an error does not quote the second half of a password", () => {
  expect(() => read("--root-password open sesame")).toThrow(/^Argument 3 is not a valid flag(?!.*sesame)/);
});

test.for(["", "\n"])("the secret for JWTs cannot be %j", async (secret) => {
  const path = join(temporaryDirectory(), "secret");
  writeFileSync(path, secret);
  await expect(readJwtOption(["sign-method=HS256", `priv-key=${path}`])).rejects.toThrow("missing or empty");
});

describe("a configuration file", () => {
  test("replaces flags and variables, and the log says so", () => {
    const options = read(`${file("name: a\nwatch-progress-notify-interval: 5000000000")} --name b ETCD_DATA_DIR=c`);
    expect(options).toMatchObject({ name: "a", data: "a.etcd", etcdProgressMs: 5_000, warnings: { length: 2 } });
  });

  test("drops no flag or variable about security", () => {
    expect(() => read(`${file("")} --client-cert-auth`)).toThrow("Move it into");
    expect(read(`${file("")} ETCD_ROOT_PASSWORD=secret`)).toMatchObject({ etcdRootPassword: "secret" });
  });

  test.for([
    ["client-transport-security: { client-cert-auht: true }", "Did you mean client-cert-auth?"],
    ["client-transport-security: { allowed-cn: [a] }", "is unknown"],
    ["peer-transport-scurity: { auto-tls: true }", "is unknown"],
    ["peer-transport-security: [auto-tls]", "must have keys"],
    ["ciher-suites: [a]", "Did you mean cipher-suites?"],
    ["client-transport-security: { auto-tls: yes }\nauto-tls: no", "conflicts"],
    ["name: a\n---\nauto-tls: true", "several YAML documents"],
    ["name: [", "Cannot read"],
  ] as const)("is refused with %j", ([yaml, message]) => {
    expect(() => read(file(yaml))).toThrow(message);
  });

  test("may end a list at the start of a line, as etcd's sample does", () => {
    expect(read(file("cors: [\n  http://a\n]\nname: b"))).toEqual(read(file("cors: [http://a]\nname: b")));
  });
});
