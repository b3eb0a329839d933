import { cp, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { Status } from "../../../src/api/types.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { until } from "../../harness/process/cluster.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { ACCESS, FILES, KEY, secret, SecureCluster } from "./secure-cluster.ts";

const NAMES = ["a", "b", "c", "d"] as const;
type Name = (typeof NAMES)[number];

const ACCEPT = { ...FILES, "access.json": JSON.stringify({ ...ACCESS, clients: "Accept" }) };
const refusalOf = (name: Name): RegExp => new RegExp(`${name} would serve all data.*access.json and tls.pem`);

/** Four machines, each with a key directory of its own. The first three are listed in `--peers`. */
async function machines() {
  const cluster = await SecureCluster.create(FILES);
  const { members } = cluster;
  onTestFinished(() => members.remove());
  const ports = await freePorts(NAMES.length);
  const addressOf = (name: Name): string => `127.0.0.1:${ports[NAMES.indexOf(name)]}`;
  const keyDirOf = (name: Name): string => join(members.directory, `key-${name}`);
  const peers = `--peers=${NAMES.slice(0, 3).map((name) => `${name}=${addressOf(name)}`)}`;
  const untilStatus = (name: Name, holds: (status: Status) => boolean): Promise<void> =>
    until(`the status of ${name} is as expected`, async () => {
      const status = await cluster.admin(`http://${addressOf(name)}`).status();
      return holds(status) ? null : JSON.stringify(status);
    });
  const untilReady = (name: Name): Promise<void> => untilStatus(name, ({ health }) => health.ready);
  return {
    cluster,
    peers,
    addressOf,
    untilReady,
    /** Starts a member without data, with the cluster key and these files. */
    async startEmpty(name: Name, files: Readonly<Record<string, string>>, ...flags: string[]): Promise<void> {
      if (members.reachable().some((node) => node.name === name)) await members.kill(name);
      for (const path of [members.dataDir(name), keyDirOf(name)]) await rm(path, { recursive: true, force: true });
      await mkdir(keyDirOf(name));
      for (const [file, text] of Object.entries({ current: KEY, ...files }))
        await writeFile(join(keyDirOf(name), file), text);
      await members.start([name], {
        ports: [ports[NAMES.indexOf(name)] as number],
        flags: [`--key-dir=${keyDirOf(name)}`, ...flags],
      });
    },
    copyKeyDir: (name: Name) => cp(cluster.keyDir, keyDirOf(name), { recursive: true }),
    async untilWaiting(name: Name, reason: RegExp): Promise<void> {
      await untilStatus(name, ({ waiting = "" }) => reason.test(waiting));
      await expect.poll(() => members.logOf(name)).toMatch(reason);
    },
    member: (...args: string[]) =>
      synod(["member", ...args, `--endpoint=${addressOf("a")}`, `--key-dir=${cluster.keyDir}`]),
    /** The error code that an anonymous read gets. */
    async anonymous(name: Name): Promise<string> {
      const response = await fetch(`http://${addressOf(name)}/v1/kv/secret?consistency=local`);
      return ((await response.json()) as { code: string }).code;
    },
  };
}

it("no way into a secured cluster admits a member that would serve anonymous clients", async () => {
  const { cluster, peers, addressOf, untilReady, startEmpty, copyKeyDir, untilWaiting, member, anonymous } =
    await machines();

  // The first bootstrap.
  await Promise.all([startEmpty("a", FILES, peers), startEmpty("b", FILES, peers), startEmpty("c", {}, peers)]);
  for (const name of ["a", "c"] as const) await untilWaiting(name, refusalOf("c"));
  expect(await anonymous("c")).toBe("SYNOD_ERR_NOT_BOOTSTRAPPED");
  await copyKeyDir("c");
  for (const name of ["a", "b", "c"] as const) await untilReady(name);
  await cluster.client(secret("all"), [`https://${addressOf("a")}`]).put("secret", "1");

  // `member add` and `member replace`.
  for (const files of [{}, ACCEPT]) {
    await startEmpty("d", files);
    for (const command of [["add"], ["add", "--learner"], ["replace", "c"]]) {
      const refused = { code: 1, output: expect.stringMatching(refusalOf("d")) };
      expect(await member(...command, addressOf("d"))).toEqual(refused);
    }
    expect(await anonymous("d")).toBe("SYNOD_ERR_NOT_BOOTSTRAPPED");
  }
  expect((await cluster.admin().members()).members.map(({ name }) => name)).toEqual(["a", "b", "c"]);

  // A member that has lost its disk, and replaces its old self.
  await startEmpty("c", ACCEPT, peers);
  await untilWaiting("c", refusalOf("c"));
  expect(await anonymous("c")).toBe("SYNOD_ERR_NOT_BOOTSTRAPPED");
  await copyKeyDir("c");
  await untilReady("c");

  await startEmpty("d", FILES, "--secure");
  expect(await member("add", addressOf("d"))).toMatchObject({ code: 0 });
  for (const name of NAMES) expect(await anonymous(name)).toBe("SYNOD_ERR_TLS_REQUIRED");
});

it("a cluster that is half way through being secured can add a secured member, and move its members", async () => {
  const { cluster, addressOf, untilReady, startEmpty, copyKeyDir, member } = await machines();
  await startEmpty("a", ACCEPT, `--peers=a=${addressOf("a")}`);
  await untilReady("a");
  await Promise.all([startEmpty("b", {}), startEmpty("c", FILES)]);
  for (const name of ["b", "c"] as const) expect(await member("add", addressOf(name))).toMatchObject({ code: 0 });
  await copyKeyDir("a");
  await until("a requires authentication", async () => {
    const { clients } = (await cluster.admin().status()).security;
    return clients === "Require" ? null : clients;
  });
  const urls = (["a", "b", "c"] as const).map((name) => `http://${addressOf(name).replace("127.0.0.1", "localhost")}`);
  expect(await synod(["member", "move", `--key-dir=${cluster.keyDir}`, ...urls])).toMatchObject({ code: 0 });
  expect((await cluster.admin().members()).members.map(({ address }) => `http://${address}`)).toEqual(urls);
});
