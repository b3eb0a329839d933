import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { METHODS } from "../../../src/etcd/router.ts";
import { until } from "../../harness/process/cluster.ts";
import { ca, FILES, SecureCluster } from "../../security/access/secure-cluster.ts";
import type { GrpcClient } from "../../harness/etcd/grpc-client.ts";
import { grpcAt, HttpClient, PortMember } from "../port/port-member.ts";
import { connect, INVALID_TOKEN, logIn, NO_USER, OWN } from "./users.ts";

const NOT_SET = "14 etcdserver: the root password is not set yet";
const WRONG = "authentication failed";

test("the port of a secure member is never open without its root password", async () => {
  const cluster = await SecureCluster.create(FILES);
  const { members, keyDir } = cluster;
  onTestFinished(() => members.remove());
  const file = join(keyDir, "password");
  const flags = ["--key-dir", keyDir, "--etcd-listen", "https://127.0.0.1:0", "--etcd-root-password-file", file];
  const open = (url = ""): GrpcClient => connect(url, { ca: ca.cert, servername: "localhost" });
  const untilProblem = (text: RegExp) => cluster.untilAll(({ security }) => text.test(security.problems.join()));
  await members.start(["n1"], { flags });
  await cluster.bootstrap();
  const { etcd: url } = await cluster.admin().status();
  const client = open(url);

  for (const { path } of METHODS.filter((method) => !method.path.includes("Health")))
    await expect(client.call(path.replace(/.*\./, "")), path).rejects.toThrow(NOT_SET);
  await untilProblem(/ENOENT.*serves nobody/);
  await cluster.write("password", "\n");
  await expect(logIn(client, "root", "")).rejects.toThrow(NOT_SET);
  await untilProblem(/1 to 72 bytes/);

  await cluster.write("password", "sesame-1\n");
  await untilProblem(/^$/);
  await expect(client.call("KV/Put", OWN)).rejects.toThrow(NO_USER);
  const first = await logIn(client, "root", "sesame-1");
  await client.call("KV/Put", OWN, first);
  // Together they need more memory than unauthenticated clients get.
  const crowd: GrpcClient[] = [];
  while (crowd.length < 400) {
    crowd.push(...Array.from({ length: 20 }, () => open(url)));
    await Promise.all(crowd.slice(-20).map((each) => logIn(each, "root", "sesame-1")));
  }
  await Promise.all(crowd.map((each) => each.call("KV/Range", OWN, first)));
  for (const name of ["Auth/AuthDisable", "Auth/UserChangePassword"])
    await expect(client.call(name, { name: "root", password: "x" }, first)).rejects.toThrow("change it there");
  expect(await cluster.call(first.token, "GET /v1/kv/a")).toMatch(/^401/);

  await cluster.write("password", "sesame-2");
  await until("the new password works", () => logIn(client, "root", "sesame-2").then(() => null, String));
  await expect(logIn(client, "root", "sesame-1")).rejects.toThrow(WRONG);
  await expect(client.call("KV/Put", OWN, first)).rejects.toThrow(INVALID_TOKEN);
  await rm(file);
  await untilProblem(/The last one stays/);
  const second = await logIn(client, "root", "sesame-2");
  expect(members.logOf("n1")).not.toContain("sesame");

  const restartWith = async (password: string): Promise<GrpcClient> => {
    const ports = [Number(new URL(cluster.url).port)];
    await members.stopAll();
    await cluster.write("password", password);
    await members.start(["n1"], { flags, ports });
    await cluster.untilAll(({ leader }) => leader !== null);
    return open((await cluster.admin().status()).etcd);
  };
  await (await restartWith("sesame-2")).call("KV/Put", OWN, second);
  // The state has another password than the file, as after a restore.
  await expect(logIn(await restartWith("sesame-3"), "root", "sesame-2")).rejects.toThrow(WRONG);
  await expect.poll(() => members.logOf("n1")).toContain("has replaced root's password");
});

test("the port does not report ready while its password file is missing", async () => {
  const member = new PortMember();
  const url = `unix://${member.directory}/socket`;
  const started = member.start({ "listen-client-urls": url, "root-password-file": join(member.directory, "password") });
  await member.logged("serves nobody");
  const [http, grpc] = [new HttpClient(url, "http/1.1"), grpcAt(url)];
  const statuses = async (): Promise<number[]> => {
    const pages = await Promise.all(["livez", "readyz", "health"].map((page) => http.ask(`GET /${page}`)));
    return [...pages, await grpc.call("Health/Check")].map(({ status }) => status);
  };
  await expect.poll(async () => (await http.ask("GET /readyz")).body).toContain("root password is not set");
  expect(await statuses()).toEqual([200, 503, 503, 2]);
  expect(await readFile(join(member.directory, "log"), "utf8")).not.toContain("ready to serve");

  member.file("password", "sesame");
  await started;
  expect(await statuses()).toEqual([200, 200, 200, 1]);
});
