import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { newBootstrapRecord } from "../../../src/engine/cluster/bootstrap-record.ts";
import { limitReached } from "../../../src/base/limit-reached.ts";
import { SynodClient } from "../../../src/index.ts";
import { HOST } from "../../../src/local/ports.ts";
import { freePorts } from "../../harness/free-ports.ts";
import type { MemberOptions } from "../../../src/server/process/node-options.ts";
import { startStore } from "../../../src/server/process/start-store.ts";
import { MAIN } from "../../harness/paths.ts";
import { Program } from "../../harness/program.ts";
import { count, type CountingMember, KEY, startCounter } from "./counting-member.ts";
import { fetchWith } from "../../../src/security/credentials/authenticated-fetch.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { parseKeys } from "../../../src/security/cluster-key/key.ts";

const PATIENCE = { timeout: 60_000 };
const CODE = "SYNOD_ERR_OTHER_MACHINE";

function directory(): string {
  const path = mkdtempSync(join(tmpdir(), "synod-machine-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

async function peersOf(...names: string[]): Promise<string> {
  const ports = await freePorts(names.length);
  return names.map((name, index) => `${name}=${HOST}:${ports[index]}`).join();
}

async function start(name: string, options: Partial<MemberOptions> = {}, machine?: string): Promise<CountingMember> {
  const listen = options.peers === undefined && { listen: `${HOST}:0` };
  const member = await startCounter({ name, data: directory(), ...listen, ...options }, machine);
  onTestFinished(() => member.stop());
  return member;
}

async function ready(...members: CountingMember[]): Promise<void> {
  await expect.poll(() => members.every(({ service }) => service.health().ready), PATIENCE).toBe(true);
}

async function bootstrap(...members: CountingMember[]): Promise<void> {
  const voters = members.map(({ service, url }) => ({ ...service.identity(), address: new URL(url).host }));
  const record = newBootstrapRecord({ cluster: "c".repeat(32), voters, nowMs: 0 });
  for (const { service } of members) await service.bootstrap(record, service.identity().id);
}

async function alone(options: Partial<MemberOptions> = {}): Promise<CountingMember> {
  const member = await start("a", options);
  await bootstrap(member);
  await ready(member);
  return member;
}

async function run(args: string[], env: Record<string, string> = {}) {
  const program = new Program([process.execPath, ...args], env);
  onTestFinished(() => void program.child.kill("SIGKILL"));
  return { exit: await program.ended, output: program.output };
}

const synod = async (...args: string[]) => (await run([MAIN, ...args])).output;
const metricsOf = async ({ url }: CountingMember) => (await fetch(`${url}/metrics`)).text();

function keyDir(): string {
  const path = directory();
  writeFileSync(join(path, "current"), KEY, { mode: 0o600 });
  return path;
}

it("counters in one thread bootstrap a cluster, replace a lost disk, and obey synod's commands", async () => {
  const peers = await peersOf("a", "b", "c");
  const [a, b, c] = await Promise.all([start("a", { peers }), start("b", { peers }), start("c", { peers })]);
  await ready(a, b, c);
  for (const [index, member] of [a, b, c].entries()) expect(await count(member)).toMatchObject({ count: index + 1 });
  expect(await synod("status", "--endpoint", a.url)).toMatch(/^a .* 2\/2 .*\nb .* 2\/2 .*\nc .* 2\/2 /m);
  expect(await metricsOf(a)).toContain("synod_configuration_voters 3");
  expect(await metricsOf(a)).not.toMatch(/synod_(keys|revision|leases|watches)/);
  await c.stop();

  const outsider = await start("c", { peers }, "other");
  await expect.poll(() => outsider.service.status().waiting, PATIENCE).toContain('a runs the state machine "counter"');
  await outsider.stop();

  const empty = await start("c", { peers });
  await ready(empty);
  expect(await count(empty)).toMatchObject({ count: 4 });
  await synod("member", "remove", "b", "--endpoint", a.url, "--key-dir", keyDir());
  expect((await synod("member", "list", "--endpoint", a.url)).match(/^[abc](?= )/gm)).toEqual(["a", "c"]);
});

it("members of two machines bootstrap no cluster, and get no link after a forced bootstrap", async () => {
  const peers = await peersOf("a", "b");
  const [a, b] = await Promise.all([start("a", { peers }), start("b", { peers }, "other")]);
  await expect.poll(() => a.service.status().waiting, PATIENCE).toContain('b runs the state machine "other"');
  await bootstrap(a, b);
  await expect.poll(() => a.service.status().peers[0]?.refused, PATIENCE).toContain("state machine");
});

it("a cluster does not add a member of another machine", async () => {
  const [a, b] = await Promise.all([alone(), start("b", {}, "other")]);
  await expect(a.service.membership.add({ address: new URL(b.url).host }, {})).rejects.toMatchObject({ code: CODE });
  expect(a.service.configuration.learners).toEqual([]);
});

it("only its own machine can start or recover a directory", async () => {
  const data = directory();
  const first = await alone({ data });
  await count(first);
  await expect(start("a", { data })).rejects.toMatchObject({
    code: "SYNOD_ERR_DIRECTORY_LOCKED",
    message: expect.stringContaining("This process already"),
  });
  await first.stop();
  await expect(startStore({ name: "a", data, listen: `${HOST}:0` })).rejects.toMatchObject({ code: CODE });
  expect(await synod("recover", "--data", data, "--yes")).toContain(CODE);
  const again = await start("a", { data });
  await ready(again);
  expect(await count(again)).toMatchObject({ count: 2 });
});

it("every call of the store is refused, and reaches no log", async () => {
  const member = await alone();
  const calls = [
    "GET kv/k",
    "PUT kv/k v",
    "DELETE kv/k",
    "GET leases",
    'POST leases {"ttlMs":5000}',
    "GET watch?key=k",
  ];
  for (const call of calls) {
    const [method = "", path, body = null] = call.split(" ");
    expect(await (await fetch(`${member.url}/v1/${path}`, { method, body })).json(), call).toMatchObject({
      code: CODE,
    });
  }
  const backup = ["backup", "save", join(directory(), "backup"), "--key-dir", keyDir()];
  for (const args of [["kv", "put", "k", "v"], ["kv", "get", "k"], backup])
    expect(await synod(...args, "--endpoint", member.url), args[0]).toContain(CODE);
  const client = new SynodClient({ endpoints: [member.url] });
  onTestFinished(() => client.close());
  await expect(client.put("k", "v")).rejects.toMatchObject({ code: CODE });
  await expect(client.watch({ prefix: "k" })[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: CODE });
  expect(await count(member)).toMatchObject({ count: 1 });
});

it("a member counts only the limits that its own work reaches", async () => {
  const [a, b] = await Promise.all([alone(), alone()]);
  limitReached("keyBytes");
  await fetch(`${a.url}/v1/status`, { headers: { large: "x".repeat(100_000) } }).catch(() => {});
  const overTls = fetchWith({ keys: new KeyRing(parseKeys(KEY, "key")) });
  await overTls(`${a.url}/v1/leases`, { method: "POST", body: Buffer.from('{"ttlMs":-1}') });
  const refusals = [];
  while (refusals.length === 0) b.service.barrier("linearizable", (error) => error && refusals.push(error));
  const reached = async (member: CountingMember) => (await metricsOf(member)).match(/(?<=limit=")\w+(?="\} [1-9])/g);
  expect([await reached(a), await reached(b)]).toEqual([["headBytes", "ttlMs"], ["pendingReads"]]);
});

it("members leave their application's process as it was, and let it end", async () => {
  const program = `
    import { setTimeout as pause } from "node:timers/promises";
    import { cachedDataVersionTag } from "node:v8";
    import { count, startCounter } from "${new URL("counting-member.ts", import.meta.url)}";
    let collections = 0;
    globalThis.gc = () => collections++;
    const traits = () => String([collections, cachedDataVersionTag(), process.eventNames().map(String), process.cwd()]);
    const before = traits();
    const start = (name, peers) => startCounter({ name, peers, data: "${directory()}/" + name, memoryMib: 192 });
    const pair = await Promise.all(["a", "b"].map((name) => start(name, "${await peersOf("a", "b")}")));
    const waiting = await start("c", "${await peersOf("c", "d")}");
    await start("e", "e=" + new URL(waiting.url).host).catch(() => {});
    // A member with its own process would force collections at this growth.
    const held = [];
    while (held.length < 16) held.push(await pause(50, Buffer.alloc(2 ** 23, 1)));
    while (!pair[0].service.health().ready) await pause(50);
    await count(pair[0]);
    const isSame = traits() === before;
    await Promise.all([...pair, waiting].map((member) => member.stop()));
    console.log(String(isSame));`;
  const agent = join(directory(), "agent.cjs");
  writeFileSync(agent, 'require("node:fs").writeSync(1, "agent\\n");');
  const ended = await run(["--input-type=module", "--eval", program], {
    NODE_OPTIONS: `--require=${agent}`,
  });
  expect(ended).toEqual({ exit: 0, output: "agent\ntrue\n" });
});
