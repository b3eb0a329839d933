import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Worker } from "node:worker_threads";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { SynodClient } from "../../../src/client/client.ts";
import { type Member, type MemberOptions, startMember } from "../../../src/replica/embedded/index.ts";
import { parseKeys } from "../../../src/security/cluster-key/key.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { fetchWith } from "../../../src/security/credentials/authenticated-fetch.ts";
import { LOCK_FILE } from "../../../src/engine/storage/directory/directory-layout.ts";
import { Program, Scratch } from "../../harness/program.ts";
import { ROOT } from "../../harness/paths.ts";
import { recordSpans } from "../../support/spans.ts";

const PATIENT = { timeoutMs: 120_000 };
const newKey = (): string => randomBytes(32).toString("hex");
const key = newKey();
const scratch = new Scratch();
afterAll(() => scratch.clean());

/** The options and the address of each member of a new cluster. */
async function plan(...names: string[]) {
  const directory = scratch.directory();
  const ports = await freePorts(names.length);
  const addressOf = (name: string): string => `127.0.0.1:${ports[names.indexOf(name)]}`;
  const peers = names.map((name) => `${name}=${addressOf(name)}`).join(",");
  const optionsOf = (name: string): MemberOptions => ({
    name,
    data: join(directory, name),
    peers,
    key,
    logLevel: "silent",
  });
  return { addressOf, optionsOf };
}

/** Runs `code` in another process, where `start()` starts the member. */
function application(options: MemberOptions, code: string): Program {
  const source = `import { startMember } from ${JSON.stringify(join(ROOT, "src/replica/embedded/index.ts"))};
    const start = () => startMember(${JSON.stringify(options)}); ${code}`;
  const program = new Program([process.execPath, "--input-type=module", "-e", source]);
  scratch.onClean(() => (program.child.kill("SIGKILL"), program.ended));
  return program;
}

describe("three embedded members", () => {
  let cluster: Awaited<ReturnType<typeof plan>>;
  let a: Member, b: Member, c: Member;
  let threadOfA: Worker;
  beforeAll(async () => {
    cluster = await plan("a", "b", "c");
    [[threadOfA], a] = await Promise.all([once(process, "worker"), startMember(cluster.optionsOf("a"))]);
    [b, c] = await Promise.all([startMember(cluster.optionsOf("b")), startMember(cluster.optionsOf("c"))]);
  });
  afterAll(() => Promise.all([a, b, c].map((member) => member.close())));

  it("form a cluster and share their state", async () => {
    await a.client.put("color", "green", PATIENT);
    for (const { client } of [b, c]) expect(await client.get("color", PATIENT)).toMatchObject({ value: "green" });
  });

  it("admit no client without the key", async () => {
    expect((await fetch(`http://${cluster.addressOf("a")}/v1/kv/color`)).status).toBe(426);
    await using outsider = new SynodClient({ endpoints: [cluster.addressOf("a")], credentials: { key: newKey() } });
    await expect(outsider.get("color")).rejects.toThrow("did not prove that it has this cluster key");
  });

  it.each<[string, Partial<MemberOptions>]>([
    ["uses this port", { data: scratch.directory() }],
    ["This process already uses the data directory", {}],
    ["options.key must be 64 hex digits", { key: "secret" }],
    ["must include this member, d", { name: "d" }],
    ["at least 192 MiB", { memoryMib: 1 }],
  ])("say why another member cannot start: %s", async (message, change) => {
    await expect(startMember({ ...cluster.optionsOf("a"), ...change })).rejects.toThrow(message);
  });

  it("report a dead thread, and its client continues with the others", async () => {
    const warned = once(process, "warning");
    await threadOfA.terminate();
    expect(await a.failed).toMatchObject({ code: "SYNOD_ERR_INTERNAL" });
    expect(await warned).toEqual([await a.failed]);
    await a.client.put("color", "red", PATIENT);
  });

  it("take that member back in the same process, with a new key beside the old one", async () => {
    await a.close();
    a = await startMember({ ...cluster.optionsOf("a"), key: [newKey(), key] });
    await using direct = new SynodClient({ endpoints: [cluster.addressOf("a")], credentials: { key } });
    expect(await direct.get("color", PATIENT)).toMatchObject({ value: "red" });
  });

  it("report a lost data directory", async () => {
    rmSync(join(cluster.optionsOf("c").data, LOCK_FILE));
    expect(await c.failed).toMatchObject({ code: "SYNOD_ERR_FENCED" });
    await c.client.put("color", "blue", PATIENT);
  });

  it("take that member back with an empty directory", async () => {
    await c.close();
    c = await startMember({ ...cluster.optionsOf("c"), data: scratch.directory(), existing: true });
    await using direct = new SynodClient({ endpoints: [cluster.addressOf("c")], credentials: { key } });
    expect(await direct.get("color", PATIENT)).toMatchObject({ value: "blue" });
  });

  it("report that its old directory was replaced, and take it back after a reset", async () => {
    const fetch = fetchWith({ keys: new KeyRing(parseKeys(key, "the test")) });
    const direct = new MemberClient(`http://${cluster.addressOf("c")}`, { fetch, ...PATIENT });
    const patience = { timeout: PATIENT.timeoutMs, interval: 200 };
    const votes = () => expect.poll(async () => (await direct.status()).health.ready, patience).toBe(true);
    await votes();
    await expect.poll(async () => (await direct.members()).pending, patience).toBe(false);
    await c.close();
    c = await startMember(cluster.optionsOf("c"));
    const { id } = await direct.status();
    expect(await c.failed).toMatchObject({ code: "SYNOD_ERR_LEFT", message: expect.stringContaining(`reset ${id}`) });
    await direct.reset(id);
    await votes();
  });
});

it("a member starts again with a new id after a reset", async () => {
  const { optionsOf, addressOf } = await plan("a", "b");
  await using member = await startMember(optionsOf("a"));
  const { id } = await member.client.status(PATIENT);
  const fetch = fetchWith({ keys: new KeyRing(parseKeys(key, "the test")) });
  await new MemberClient(`http://${addressOf("a")}`, { fetch, ...PATIENT }).reset(id);
  await expect.poll(async () => (await member.client.status()).id).not.toBe(id);
});

// A cluster of two needs both members for each step. So this holds on a busy machine too, where elections can happen.
it("a member links, votes and logs while its application's thread is blocked", async () => {
  const { optionsOf } = await plan("a", "b");
  const blocked = application(
    { ...optionsOf("a"), logLevel: "info" },
    `await start(); console.log("blocked"); Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);`,
  );
  await blocked.says(/^blocked$/m);
  await using other = await startMember(optionsOf("b"));
  await other.client.put("color", "green", PATIENT);
  await blocked.says(/link up/);
});

it("a member leaves its application's process as it was, prints nothing, and lets it end", async () => {
  const { optionsOf } = await plan("a");
  const program = application(
    { ...optionsOf("a"), logLevel: "warn" },
    `const { runInNewContext } = await import("node:vm");
    const { getHeapStatistics } = await import("node:v8");
    const { deepStrictEqual } = await import("node:assert");
    const look = () => [
      process.eventNames(), { ...process.env }, getHeapStatistics().heap_size_limit, runInNewContext("typeof gc"),
    ];
    const before = look();
    const member = await start();
    // A member with a process of its own would force a collection under this pressure.
    const ballast = [];
    for (let step = 0; step < 10; step += 1) {
      ballast.push(Buffer.alloc(30e6, 1));
      await member.client.put("color", "green", ${JSON.stringify(PATIENT)});
    }
    deepStrictEqual(look(), before);
    await member.close();
    console.log("still here");`,
  );
  expect([await program.ended, program.output]).toEqual([0, "still here\n"]);
});

it("a member that is closed inside a lock serves that function to its end, and then stops", async () => {
  const { optionsOf } = await plan("a");
  const program = application(
    optionsOf("a"),
    `const member = await start();
    await member.client.withLock("job", async ({ client }) => {
      void member.close();
      await client.withLock("inner", (inner) => inner.client.put("last", "words"));
      console.log("written");
    });`,
  );
  expect([await program.ended, program.output]).toEqual([0, "written\n"]);
});

it("a member's client records spans", async () => {
  const { tracer, paths } = recordSpans();
  await using member = await startMember({ ...(await plan("a")).optionsOf("a"), tracer });
  await member.client.get("a", PATIENT);
  expect(paths()).toEqual(["synod.get"]);
});
