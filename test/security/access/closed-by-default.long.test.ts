// Crosses how a member came to be, what its key directory lacks, each port, and where the anonymous caller is.
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { findTool } from "../../../tools/install/path.ts";
import { until } from "../../harness/process/cluster.ts";
import { SYNOD } from "../../harness/process/separate-members.ts";
import { Program, Scratch } from "../../harness/program.ts";
import { hasNetworks, inNetwork } from "../../support/own-network.ts";

const CALLER = join(import.meta.dirname, "anonymous-caller.ts");
const [MEMBER, REMOTE] = ["10.0.0.1", "10.0.0.2"];
const PLACE = "--name a --address 127.0.0.1:7400";
const BY_KEY = "--key-dir key --endpoint 127.0.0.1:7400";

/** The files to delete from a key directory of `synod secure init`. Null means no key directory at all. */
const LACKS = {
  nothing: [],
  "access.json": ["access.json"],
  "access.json and tls.pem": ["access.json", "tls.pem"],
  "everything, with --without-key": null,
} as const;
type Lack = keyof typeof LACKS;
type Served = "nobody" | "its machine" | "everybody";

const OPEN: readonly Served[] = ["nobody", "its machine", "its machine", "everybody"];
const CLOSED: readonly Served[] = ["nobody", "nobody", "nobody", "nobody"];
/** Which anonymous callers a member serves, for each entry of `LACKS`. */
const TABLE = {
  bootstrap: OPEN,
  restart: CLOSED,
  add: CLOSED,
  restore: CLOSED,
  recover: CLOSED,
  import: OPEN,
  "import with users": CLOSED,
};
type Origin = keyof typeof TABLE;

const scratch = new Scratch();
const running = new Set<Program>();
let directory = "";
let machines: Record<"member" | "other", Program>;

function spawn(command: readonly string[], on = machines.member): Program {
  return new Program(["nsenter", "--net", `--target=${on.child.pid}`, ...command], { no_proxy: "*" }, directory);
}

async function run(command: readonly string[], on?: Program): Promise<string> {
  const program = spawn(command, on);
  expect(await program.ended, `${command.join(" ")}\n${program.output}`).toBe(0);
  return program.output;
}

const synod = (words: string): Promise<string> => run([...SYNOD, ...words.split(" ")]);
const etcdctl = (words: string): Promise<string> => run(["etcdctl", ...words.split(" ")]);
const copy = (from: string, to: string): void =>
  cpSync(join(directory, from), join(directory, to), { recursive: true });

async function start(flags: string): Promise<void> {
  const member = spawn([...SYNOD, "node", "--stop-with-parent", ...flags.split(" ")]);
  running.add(member);
  await member.says(/"synod":"listening"/);
}

/** Starts the member that the callers ask. */
const startAsked = (flags: string): Promise<void> =>
  start(`--name a --listen [::]:7400 --etcd-listen http://[::]:2379 ${flags}`);

function untilReady(page = "7400/readyz"): Promise<void> {
  const ask = (): Program => spawn(["curl", "-sf", `127.0.0.1:${page}`]);
  return until("the member is ready", async () => ((await ask().ended) === 0 ? null : page));
}

async function stopAll(): Promise<void> {
  for (const member of running) member.child.kill();
  await Promise.all([...running].map(({ ended }) => ended));
  running.clear();
}

/** Leaves a data directory with the key `secret` for each origin. All but those of an import come from secured data. */
async function prepare(): Promise<void> {
  await synod("secure init --hosts localhost");
  await startAsked("--data restart --key-dir key --peers a=127.0.0.1:7400");
  await run([
    ...SYNOD,
    "kv",
    "put",
    "secret",
    "served",
    "--credentials",
    "credentials",
    "--endpoint",
    "127.0.0.1:7400",
  ]);
  await synod(`backup save full.backup ${BY_KEY}`);
  await stopAll();
  await synod(`backup restore full.backup --data restore ${PLACE}`);
  copy("restart", "recover");
  await synod("recover --data recover --yes");

  await synod("backup restore full.backup --data first --name first --address 127.0.0.1:7401");
  await start("--name first --data first --key-dir key --listen 127.0.0.1:7401");
  await startAsked("--data add --key-dir key");
  await synod("member add 127.0.0.1:7400 --learner --key-dir key --endpoint 127.0.0.1:7401");
  await synod("member promote a --key-dir key --endpoint 127.0.0.1:7401");
  await synod("member remove first --key-dir key --endpoint 127.0.0.1:7400");
  await stopAll();

  await startAsked("--data open --without-key --peers a=127.0.0.1:7400");
  await untilReady();
  await etcdctl("put secret served");
  await etcdctl("snapshot save open.db");
  for (const words of ["user add root:root", "auth enable", "--user root:root snapshot save users.db"])
    await etcdctl(words);
  await stopAll();
  await synod(`import --from-etcd open.db --data import ${PLACE}`);
  await synod(`import --from-etcd users.db --data users ${PLACE}`);
}

/** Starts a member of that origin. `access` is the text for its `access.json`, if that differs from the usual one. */
async function startRow(origin: Origin, lack: Lack, access?: string): Promise<void> {
  rmSync(join(directory, "row"), { recursive: true, force: true });
  copy("key", "row/key");
  for (const file of LACKS[lack] ?? []) rmSync(join(directory, "row/key", file));
  if (access !== undefined) writeFileSync(join(directory, "row/key/access.json"), access);
  if (origin !== "bootstrap") copy(origin === "import with users" ? "users" : origin, "row/data");
  const key = LACKS[lack] === null ? "--without-key" : "--key-dir row/key";
  await startAsked(`--data row/data --peers a=127.0.0.1:7400 ${key}`);
  await untilReady();
  const asOwner = [
    "env",
    ...(LACKS[lack] === null ? [] : ["SYNOD_KEY_DIR=key"]),
    "SYNOD_ENDPOINT=127.0.0.1:7400",
    ...SYNOD,
  ];
  if (origin === "bootstrap") await run([...asOwner, "kv", "put", "secret", "served"]);
  if (LACKS[lack] !== null) expect(await run([...asOwner, "kv", "get", "secret"])).toContain("served");
}

async function expectServed(served: Served, etcdHasUsers = false): Promise<void> {
  const ask = async (host: string, on?: Program) => JSON.parse(await run([process.execPath, CALLER, host], on));
  const ports = (isServed: boolean) => {
    const [own, etcd] = [isServed, isServed && !etcdHasUsers].map((each) => (each ? "served" : "refused"));
    return { http: own, webSocket: own, gateway: etcd, grpc: etcd, probes: "served" };
  };
  const [loopback, ownAddress, other] = await Promise.all([ask("127.0.0.1"), ask(MEMBER), ask(MEMBER, machines.other)]);
  expect({ loopback, ownAddress, other }).toEqual({
    loopback: ports(served !== "nobody"),
    ownAddress: ports(served !== "nobody"),
    other: ports(served === "everybody"),
  });
}

describe.runIf(hasNetworks() && findTool("etcdctl") !== null)("anonymous callers (needs root and etcdctl)", () => {
  beforeAll(async () => {
    directory = scratch.directory();
    const [member, other] = [0, 1].map(() => new Program(inNetwork("echo up", ["cat"]))) as [Program, Program];
    machines = { member, other };
    scratch.onClean(async () => [member, other].map(({ child }) => child.kill()));
    await Promise.all([member.says(/up/), other.says(/up/)]);
    await run(`ip link add wire type veth peer name wire netns ${other.child.pid}`.split(" "));
    await run(["sh", "-c", `ip address add ${MEMBER}/24 dev wire && ip link set wire up`]);
    await run(["sh", "-c", `ip address add ${REMOTE}/24 dev wire && ip link set wire up`], other);
    await prepare();
  });
  afterEach(stopAll);
  afterAll(() => stopAll().finally(() => scratch.clean()));

  const rows = Object.entries(TABLE).flatMap(([origin, served]) =>
    Object.keys(LACKS).map((lack, at) => [origin, lack, served[at]] as [Origin, Lack, Served]),
  );
  it.each(rows)("after %s, a member that lacks %s serves %s", async (origin, lack, served) => {
    await startRow(origin, lack);
    await expectServed(served);
  });

  it.each(["restart", "restore", "import with users"] as const)("after %s, Accept opens the data", async (origin) => {
    await startRow(origin, "access.json and tls.pem", '{"clients":"Accept","rules":[]}');
    await expectServed("everybody", origin === "import with users");
  });

  it("a user logs in from another machine, but cannot use the port once authentication is disabled", async () => {
    await startRow("import with users", "access.json and tls.pem");
    const remote = (words: string) => spawn(`etcdctl --endpoints ${MEMBER}:2379 ${words}`.split(" "), machines.other);
    const watch = remote("--user root:root watch secret --rev 1");
    await watch.says(/served/);
    await etcdctl("--user root:root auth disable");
    await etcdctl("put secret leaked");
    await watch.ended;
    expect(watch.output).not.toContain("leaked");
    for (const words of ["put secret 1", "member list", "user add thief:thief", "snapshot save stolen.db"]) {
      const refused = remote(words);
      expect(await refused.ended, words).not.toBe(0);
      expect(refused.output).toContain("synod secure init");
    }
  });

  it("`synod etcd` serves everybody, as etcd does, but keeps secured data closed", async () => {
    const urls = `--listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://${MEMBER}:2379`;
    for (const [origin, outcome] of [
      ["import", "served"],
      ["restore", "refused"],
    ] as const) {
      copy(origin, `etcd-${origin}`);
      running.add(spawn([...SYNOD, ...`etcd --name a --data-dir etcd-${origin} ${urls}`.split(" ")]));
      await untilReady("2379/health");
      const found = JSON.parse(await run([process.execPath, CALLER, MEMBER], machines.other));
      expect(found).toMatchObject({ gateway: outcome, grpc: outcome });
      await stopAll();
    }
  });
});
