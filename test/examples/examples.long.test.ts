import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { SynodClient } from "../../src/client/client.ts";
import { findTool } from "../../tools/install/path.ts";
import { freePorts } from "../harness/free-ports.ts";
import { type Cluster, startCluster } from "../../src/local/testing/index.ts";
import { Scratch } from "../harness/program.ts";
import { commandsOf, REPOSITORY, Terminal } from "./commands.ts";

let cluster: Cluster;
const scratch = new Scratch();
const terminals: Terminal[] = [];

beforeAll(async () => {
  cluster = await startCluster({ members: 3 });
});
afterEach(async () => {
  for (const terminal of terminals) terminal.kill("SIGKILL");
  await Promise.all(terminals.splice(0).map(({ ended }) => ended));
  await scratch.clean();
});
afterAll(() => cluster.close());

/** Types a command into a new terminal. */
function type(command: string, env: Record<string, string> = {}): Terminal {
  const terminal = new Terminal(command, { SYNOD_ENDPOINT: cluster.endpoints.join(","), ...env });
  terminals.push(terminal);
  return terminal;
}

const only = (example: string): string => commandsOf(example)[0] as string;
const tokenIn = ({ output }: Terminal): number => Number(/the token (\d+)/.exec(output)?.[1]);

it("every example says how to run it on Kubernetes", () => {
  const examples = readdirSync(join(REPOSITORY, "examples"), { withFileTypes: true }).filter((it) => it.isDirectory());
  expect(examples.length).toBeGreaterThan(0);
  for (const { name } of examples) {
    // These need packages that the image of synod does not have.
    if (["billing-service", "reload-nginx", "scheduled-job"].includes(name)) continue;
    expect(commandsOf(name)).toContain(`kubectl apply -k examples/${name}`);
    expect(existsSync(join(REPOSITORY, "examples", name, "kustomization.yaml"))).toBe(true);
  }
});

// The examples run together, because they mostly wait for a TTL.
it.each(["SIGINT", "SIGKILL"] as const)(
  "elect-a-leader, run-on-the-leader: another process leads after %s",
  async (signal) => {
    const takeOver = async (example: string): Promise<void> => {
      const first = type(only(example));
      await first.says(/the token \d+/);
      const second = type(only(example));
      first.kill(signal);
      await second.says(/the token \d+/);
      expect(tokenIn(second), example).toBeGreaterThan(tokenIn(first));
      // Otherwise the next test would wait for the TTL.
      second.kill("SIGINT");
      await second.ended;
    };
    await Promise.all(["elect-a-leader", "run-on-the-leader"].map(takeOver));
  },
);

it("embedded: another copy continues to count when the leader stops", async () => {
  const [setUp = "", start = ""] = commandsOf("embedded");
  const ports = await freePorts(3);
  const PEERS = setUp.replace(/.*PEERS=/, "").replaceAll(/:\d+/g, () => `:${ports.pop()}`);
  const env = { PEERS, KEY: "5e".repeat(32), DATA: scratch.directory() };
  const copies = ["a", "b", "c"].map((name) => type(start.replace("NAME=a", `NAME=${name}`), env));
  const leaderOf = (some: Terminal[]) => Promise.any(some.map((copy) => copy.says(/counts \d+\./).then(() => copy)));
  const firstCount = ({ output }: Terminal): number => Number(/counts (\d+)/.exec(output)?.[1]);
  const first = await leaderOf(copies);
  first.kill("SIGINT");
  await first.ended;
  expect(first.output).not.toContain("SynodError");
  expect(firstCount(await leaderOf(copies.filter((copy) => copy !== first)))).toBeGreaterThan(firstCount(first));
});

it("leader-sidecar: the application leads while it answers", async () => {
  const [sidecarPort, port] = (await freePorts(2)).map(String) as [string, string];
  const [elect = "", application = "", ask = ""] = commandsOf("leader-sidecar").map((command) =>
    command.replace("7070", sidecarPort).replace("8080", port),
  );
  const sidecar = type(elect);
  await sidecar.says(/not healthy/);
  const first = type(application, { PORT: port, SIDECAR: `http://127.0.0.1:${sidecarPort}/` });
  await first.says(/sends the invoices/);
  const asked = type(ask);
  expect(await asked.ended).toBe(0);
  expect(asked.output).toMatch(/"leads":true/);
  first.kill("SIGKILL");
  await sidecar.says(/no longer leads/);
});

it("billing-service: replicas share their counter and configuration, and the test of the failover passes", async () => {
  const [start = "", configure = "", test = ""] = commandsOf("billing-service");
  expect(await type(configure).ended).toBe(0);
  for (const visits of [1, 2]) {
    const replica = type(start);
    await replica.says(/serves \S+\n/);
    const answer = await fetch(/serves (\S+)/.exec(replica.output)?.[1] as string);
    const replicas = expect.toSatisfy((all: object) => Object.keys(all).length === visits);
    expect(await answer.json()).toEqual({ visits, config: { "config/every-ms": 200 }, replicas });
  }
  const tested = type(test);
  expect(await tested.ended, tested.output).toBe(0);
});

it("scheduled-job: another replica repeats the tick of one that died", async () => {
  const first = type(only("scheduled-job"));
  await first.says(/attempt 1/);
  first.kill("SIGKILL");
  await type(only("scheduled-job")).says(new RegExp(`${/report of \S+/.exec(first.output)?.[0]} attempt 2`));
});

it("share-work: a replica delivers a job", async () => {
  const [start = "", put = ""] = commandsOf("share-work");
  expect(await type(put).ended).toBe(0);
  await type(start).says(/delivers jobs\/a\/1/);
});

it("run-once: one of three processes makes the backup", async () => {
  const started = [1, 2, 3].map(() => type(only("run-once")));
  expect(await Promise.all(started.map(({ ended }) => ended))).toEqual([0, 0, 0]);
  expect(started.filter(({ output }) => output.includes("has finished the backup"))).toHaveLength(1);
  expect(started.filter(({ output }) => output.includes("nothing to do"))).toHaveLength(2);
});

it("follow-configuration: sees each change, also after the leader of the cluster has died", async () => {
  const [follow = "", put = ""] = commandsOf("follow-configuration");
  expect(await type(put).ended).toBe(0);
  const follower = type(follow);
  await follower.says(/green/);
  const name = await cluster.leader();
  await cluster.kill(name);
  await cluster.leader();
  expect(await type(put.replace("green", "red")).ended).toBe(0);
  await follower.says(/red/);
  await cluster.restart(name);
});

const NGINX = findTool("nginx");

it.skipIf(NGINX === null)("reload-nginx: serves each good configuration (needs nginx)", async () => {
  const [home, config, [port]] = [scratch.directory(), scratch.directory(), await freePorts(1)];
  const [apply = "", watch = "", stop = ""] = commandsOf("reload-nginx").map((line) => line.replaceAll("$HOME", home));
  const site = readFileSync(join(REPOSITORY, "examples/reload-nginx/config/site.conf"), "utf8").replace(
    "8080",
    `${port}`,
  );
  const deploy = async (text: string): Promise<void> => {
    writeFileSync(join(config, "site.conf"), text);
    expect(await type(apply.replace("examples/reload-nginx/config", config)).ended).toBe(0);
  };
  const served = () =>
    fetch(`http://127.0.0.1:${port}`, { headers: { connection: "close" } }).then((answer) => answer.text());
  await deploy(site);
  const watcher = type(watch, { PATH: dirname(`${NGINX}`) + delimiter + process.env["PATH"] });
  try {
    await expect.poll(served).toBe("hello\n");
    await deploy("broken");
    await watcher.says(/has failed/);
    expect(await served()).toBe("hello\n");
    await deploy(site.replace("hello", "bye"));
    await expect.poll(served).toBe("bye\n");
  } finally {
    expect(await type(stop).ended).toBe(0);
  }
});

it("register-instances: an instance that dies vanishes", async () => {
  const [first, second] = [type(only("register-instances")), type(only("register-instances"))];
  const here = /instances\/\S+ is here[^]*instances\/\S+ is here/;
  await Promise.all([first.says(here), second.says(here)]);
  first.kill("SIGKILL");
  await second.says(/is gone/);
  // After a clean stop, nobody has to wait for the TTL.
  second.kill("SIGINT");
  await second.ended;
  await using client = new SynodClient({ endpoints: cluster.endpoints });
  expect(await client.range("instances/")).toMatchObject({ count: 0 });
});

it("change-several-keys: no money is lost or made", async () => {
  const started = [1, 2].map(() => type(only("change-several-keys")));
  expect(await Promise.all(started.map(({ ended }) => ended))).toEqual([0, 0]);
  for (const { output } of started) {
    const balances = [...output.matchAll(/has (\d+)\./g)].map(([, balance]) => Number(balance));
    expect(balances).toHaveLength(2);
    expect(balances.reduce((sum, balance) => sum + balance)).toBe(200);
  }
});

it("read-in-pages: later changes do not show in the pages", async () => {
  const reader = type(only("read-in-pages"));
  expect(await reader.ended).toBe(0);
  expect(reader.output).toMatch(/There were 1000 orders\. Now there are 999\./);
});
