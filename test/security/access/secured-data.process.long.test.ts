import { existsSync, readFileSync } from "node:fs";
import { cp, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { fetchWith, readBody } from "../../../src/security/credentials/authenticated-fetch.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { SYNOD, synod } from "../../harness/process/separate-members.ts";
import { Program } from "../../harness/program.ts";
import { ACCESS, FILES, KEY, keys, secret, SecureCluster } from "./secure-cluster.ts";

async function oneMember(files: Readonly<Record<string, string>>) {
  const cluster = await SecureCluster.create(files);
  const { members, keyDir } = cluster;
  onTestFinished(() => members.remove());
  const ports = await freePorts(1);
  await cluster.start(["a"], {}, ports);
  await cluster.bootstrap();
  let backups = 0;
  return {
    cluster,
    record: join(members.dataDir("a"), "secured.json"),
    /** Kills the member, and starts it without these files. */
    async restartWithout(...names: string[]): Promise<void> {
      await members.kill("a");
      for (const name of names) await rm(join(keyDir, name), { force: true });
      await cluster.start(["a"], {}, ports);
      await cluster.untilAll(({ health }) => health.ready);
    },
    anonymous: async (): Promise<string> =>
      (await fetch(`${cluster.url}/v1/kv/a`, { method: "PUT", body: "1" })).text(),
    problems: async () => (await cluster.admin().status()).security.problems,
    /** The rules in a backup through this URL, or the error. */
    async backedUpRules(url = cluster.url): Promise<unknown> {
      const file = join(members.directory, `${backups++}.backup`);
      const { code, output } = await synod(["backup", "save", file, "--key-dir", keyDir, "--endpoint", url]);
      return code === 0 ? JSON.parse(readFileSync(file, "latin1").split("\n")[1] ?? "").rules : output;
    },
  };
}

it("a running member remembers its last rules, says what it lacks, and is opened only by Accept", async () => {
  const { cluster, restartWithout, anonymous, problems, backedUpRules } = await oneMember({
    "tls.pem": FILES["tls.pem"],
  });
  expect(await anonymous()).toContain("revision");
  await cluster.setAccess({ clients: "Accept" });
  await cluster.setAccess();
  const rules = ACCESS.rules.slice(0, 2);
  await cluster.setAccess({ rules });

  await restartWithout("access.json");
  const missing = /secured, but it has no usable access.json.*Accept/;
  expect(await anonymous()).toMatch(missing);
  expect(await cluster.call(secret("all"), "GET /v1/kv/a")).toMatch(missing);
  expect(await problems()).toEqual([expect.stringMatching(missing)]);
  expect(cluster.members.logOf("a")).toMatch(missing);
  expect(await backedUpRules()).toEqual(rules);

  await cluster.write("access.json", '{"clients": "Accept"');
  await restartWithout();
  expect(await anonymous()).toMatch(missing);
  expect(await backedUpRules()).toEqual(rules);

  await cluster.setAccess({ clients: "Accept" });
  expect(await anonymous()).toContain("revision");
  await restartWithout("tls.pem");
  expect(await anonymous()).toContain("revision");
  expect(await problems()).toEqual([]);
  await cluster.setAccess({ clients: "Accept", rules: [] });
  expect(await backedUpRules()).toBeUndefined();
  await restartWithout("access.json");
  expect(await anonymous()).toContain("revision");
  expect(await backedUpRules()).toBeUndefined();
});

it("a corrupt record keeps the data closed, and is written again from access.json", async () => {
  const { cluster, record, restartWithout, anonymous, backedUpRules } = await oneMember(FILES);
  await writeFile(record, "");
  await restartWithout("access.json");
  expect(await anonymous()).toContain("SYNOD_ERR_TLS_REQUIRED");
  await cluster.setAccess();
  await restartWithout("access.json");
  expect(await backedUpRules()).toEqual(ACCESS.rules);
});

it("rules apply even if their record cannot be written, and the member tries again", async () => {
  const { cluster, record, anonymous, problems } = await oneMember({ "tls.pem": FILES["tls.pem"] });
  await mkdir(`${record}.tmp/in-the-way`, { recursive: true });
  await cluster.setAccess();
  expect(await anonymous()).toContain("SYNOD_ERR_TLS_REQUIRED");
  expect(await problems()).toEqual([expect.stringContaining("Cannot write secured.json")]);
  await rm(`${record}.tmp`, { recursive: true });
  await expect.poll(problems).toEqual([]);
  expect(existsSync(record)).toBe(true);
});

it("a member that never had the cluster's rules gives no backup and no log without them", async () => {
  const { cluster, backedUpRules } = await oneMember(FILES);
  const onlyKey = join(cluster.members.directory, "only-key");
  await mkdir(onlyKey);
  await writeFile(join(onlyKey, "current"), KEY, { mode: 0o600 });
  const b = await cluster.members.add("b", ["--key-dir", onlyKey, "--secure"]);
  expect(await synod(["member", "add", b.address, "--key-dir", onlyKey, "--endpoint", cluster.url])).toMatchObject({
    code: 0,
  });
  const refusal = /SYNOD_ERR_FORBIDDEN.*would lack the access rules/;
  expect(await backedUpRules(b.url)).toMatch(refusal);
  const log = await fetchWith({ keys })(`${b.url}/v1/log`, {});
  expect(String(await readBody(log))).toMatch(refusal);
  expect(await backedUpRules()).toEqual(ACCESS.rules);
});

it("a closed member without rules gives backups only while the cluster has no archive", async () => {
  const { cluster, record, restartWithout, backedUpRules } = await oneMember(FILES);
  await writeFile(record, "");
  await restartWithout("access.json");
  expect(await backedUpRules()).toEqual([]);
  const report = { method: "POST", headers: { "content-type": "application/json" }, body: '{"name":"archive"}' };
  expect((await fetchWith({ keys })(`${cluster.url}/v1/archive`, report)).status).toBe(200);
  expect(await backedUpRules()).toContain("would lack the access rules");
});

it("an archiver leaves a member that was left out when the cluster was secured, and keeps the rules", async () => {
  const { cluster, backedUpRules } = await oneMember({});
  const { members, keyDir } = cluster;
  const onlyKey = join(members.directory, "only-key");
  await cp(keyDir, onlyKey, { recursive: true });
  const b = await members.add("b", ["--key-dir", onlyKey]);
  expect(await synod(["member", "add", b.address, "--key-dir", keyDir, "--endpoint", cluster.url])).toMatchObject({
    code: 0,
  });
  await cluster.write("access.json", JSON.stringify(ACCESS));
  await expect.poll(() => backedUpRules()).toEqual(ACCESS.rules);

  const flags = ["--key-dir", keyDir, "--endpoint", `${b.url},${cluster.url}`];
  const archiver = new Program([...SYNOD, "backup", "run", "archive", ...flags], {}, members.directory);
  onTestFinished(() => void archiver.child.kill("SIGKILL"));
  await archiver.says(/Saved and checked/);
  const restore = `backup restore archive --data d --name d --address d:1 --key-dir ${onlyKey}`;
  expect(await backedUpRules(b.url)).toContain("would lack the access rules");
  expect(await synod(restore.split(" "), {}, members.directory)).toMatchObject({ code: 0 });
  expect(JSON.parse(readFileSync(join(onlyKey, "access.json"), "utf8")).rules).toEqual(ACCESS.rules);
});

it("a closed member without rules does not stop the backups of an open cluster", async () => {
  const { cluster, backedUpRules } = await oneMember({});
  const b = await cluster.members.add("b", ["--key-dir", cluster.keyDir, "--secure"]);
  expect(
    await synod(["member", "add", b.address, "--key-dir", cluster.keyDir, "--endpoint", cluster.url]),
  ).toMatchObject({ code: 0 });
  expect(await backedUpRules()).toBeUndefined();
});

it("a deleted Accept stays in force if it limits client certificates", async () => {
  const { cluster, problems } = await oneMember(FILES);
  await cluster.setAccess({ clients: "Accept", rules: [{ commonName: "app", prefix: "app/", may: "read" }] });
  await rm(join(cluster.keyDir, "access.json"));
  await expect.poll(problems).toEqual(["access.json is missing."]);
  expect((await cluster.admin().status()).security.clients).toBe("Accept");
});
