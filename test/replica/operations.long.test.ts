import { globSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { defineMachine, type Machine } from "../../src/replica/index.ts";
import { Program } from "../harness/program.ts";
import { ROOT } from "../../tools/programs.ts";
import { BLOCKS } from "../docs/snippets/blocks.ts";
import { counter } from "./one-log.ts";
import { KEY, plan } from "./replicas.ts";

const GUIDE = BLOCKS.filter(({ page }) => page === "docs/how-to/state-machines.md").map(({ code }) =>
  code.replace("synod-replica", join(ROOT, "src/replica/index.ts")),
);

async function fromGuide(directory: string, index: number): Promise<Machine<unknown, unknown>> {
  const file = join(directory, `${index}.mts`);
  writeFileSync(file, GUIDE[index] ?? "");
  return Object.values(await import(file))[0] as Machine;
}

async function synod({ directory, addressOf }: Awaited<ReturnType<typeof plan>>, ...words: string[]): Promise<string> {
  writeFileSync(join(directory, "current"), KEY);
  const env = { SYNOD_KEY_DIR: directory, SYNOD_ENDPOINT: addressOf("a") };
  const program = new Program([process.execPath, join(ROOT, "bin/synod.mjs"), ...words], env);
  return `${await program.ended}\n${program.output}`;
}

it("the guide's program runs", async () => {
  const { directory, addressOf } = await plan("a");
  writeFileSync(join(directory, "main.mts"), GUIDE.slice(0, 2).join(""));
  const program = new Program(
    [process.execPath, "main.mts"],
    { NAME: "a", PEERS: `a=${addressOf("a")}`, KEY },
    directory,
  );
  expect([await program.ended, program.output]).toEqual([0, expect.stringContaining("[ [ 'ada', 3 ] ]")]);
});

it("the guide's rolling update changes the behaviour once all members have it", async () => {
  const { directory, start, startThree } = await plan("a", "b", "c");
  const [old, next] = [await fromGuide(directory, 0), await fromGuide(directory, 3)];
  const all = await startThree(old);
  let score = 0;
  const steps = [
    [0, next, 1],
    [0, old, 1],
    [0, next, 1],
    [1, next, 1],
    [2, next, 2],
    [0, next, 2],
  ] as const;
  for (const [index, machine, version] of steps) {
    await all[index].close();
    all[index] = await start(machine, "abc".charAt(index));
    await all[index].ready();
    await expect.poll(() => all[index].version).toBe(version);
    for (const replica of all) {
      await expect(replica.execute({ player: "ada", points: -1 })).rejects.toThrow("cannot");
      expect(await replica.execute({ player: "ada", points: 100 })).toBe((score += version === 1 ? 100 : 10));
    }
  }
  await all[1].close();
  await expect(start(old, "b")).rejects.toMatchObject({ code: "SYNOD_ERR_VERSION" });
});

it("a state that differs is repaired once, then raises the alarm, and a rollback ends that", async () => {
  const cluster = await plan("a", "b", "c");
  const adding = (extra: number) =>
    defineMachine({ ...counter, apply: (state, by: number) => void (state.count += by + extra) });
  const [a, , c] = await cluster.startThree(adding(0), adding(1));
  const warning = new Promise((resolve) => c.on("warning", resolve));
  const diverged = { code: "SYNOD_ERR_DIVERGED" };
  await a.execute(1);
  expect(await warning).toMatchObject(diverged);
  expect(await c.query.count()).toBe(1);
  await a.execute(1);
  expect(await c.failed).toMatchObject(diverged);
  await expect(c.ready()).rejects.toMatchObject(diverged);
  expect(await synod(cluster, "status")).toContain("ALARM: the state of c");
  await c.close();
  expect(await (await cluster.start(adding(0), "c")).query.count()).toBe(2);
  expect(await synod(cluster, "status")).not.toContain("ALARM");
});

it("a member that lost its disk returns from the user's snapshot, and a broken restore harms no directory", async () => {
  const { directory, start, startThree } = await plan("a", "b", "c");
  // The bytes in each command only fill the log, so that the members make snapshots.
  const padded = defineMachine({
    initial: { list: [] as string[], index: new Set<string>() },
    apply({ list, index }, [word]: [string, Uint8Array]) {
      index.add(word);
      return list.push(word);
    },
    queries: { all: (state) => state },
    snapshots: {
      *save({ list }) {
        for (let start = 0; start < list.length; start += 10) yield list.slice(start, start + 10);
      },
      restore: (parts) => ({ list: parts.flat(), index: new Set(parts.flat()) }),
    },
  });
  const [a, , c] = await startThree(padded);
  for (let count = 0; count < 70; count++) await a.execute([`word ${count}`, new Uint8Array(1e6)]);
  await expect.poll(() => globSync("[ab]/**/*.snap", { cwd: directory }).length).toBeGreaterThan(1);
  await c.close();
  rmSync(join(directory, "c"), { recursive: true });
  const broken = { ...padded, snapshots: { save: () => [], restore: () => JSON.parse("") } };
  const stuck = await start(broken, "c");
  stuck.on("warning", () => {});
  expect((await stuck.failed).message).toContain("snapshots.restore failed");
  await stuck.close();
  const returned = await start(padded, "c");
  await returned.ready();
  const state = await a.query.all();
  expect(await returned.query.all()).toEqual(state);

  await a.close();
  await expect(start(broken, "a")).rejects.toMatchObject({ code: "SYNOD_ERR_CALLBACK" });
  expect(await (await start(padded, "a")).query.all()).toEqual(state);
});

it("a full state refuses commands, but takes one that shrinks it, also after a restart", async () => {
  const machine = defineMachine({
    initial: [] as Uint8Array[],
    apply: (state, bytes: number) => (bytes === 0 ? (state.length = 0) : state.push(new Uint8Array(bytes))),
  });
  const { start } = await plan("a");
  let replica = await start(machine, "a");
  await replica.execute(45e6);
  await expect(replica.execute(1)).rejects.toMatchObject({ code: "SYNOD_ERR_NO_SPACE" });
  await replica.close();
  replica = await start(machine, "a");
  await replica.ready();
  await replica.execute(0, { shrinks: true });
  expect(await replica.execute(1)).toBe(1);
});

it("many large results reach the callers of every member", async () => {
  const machine = defineMachine({
    ...counter,
    apply: (state, bytes: number) => [++state.count, new Uint8Array(bytes)],
  });
  const all = await (await plan("a", "b", "c")).startThree(machine);
  const calls = all.flatMap((replica) =>
    Array.from({ length: 20 }, () => replica.execute(1e6, { timeoutMs: 120_000 })),
  );
  expect(new Set((await Promise.all(calls)).map(([count]) => count)).size).toBe(60);
  expect(await all[0].query.count()).toBe(60);
});

it("TLS, metrics, synod status and synod member work", async () => {
  const cluster = await plan("a", "b", "c");
  const [a, , c] = await cluster.startThree(counter);
  c.on("warning", () => {});
  const url = `http://${cluster.addressOf("a")}`;
  expect((await fetch(`${url}/v1/members`)).status).toBe(426);
  expect(await (await fetch(`${url}/metrics`)).text()).toMatch(/^synod_\w*leader/m);
  expect(await synod(cluster, "status")).toMatch(/^0\n[^]*leader[^]*\nCluster .*\s*$/);
  expect(await synod(cluster, "member", "remove", "c")).toMatch(/^0\n/);
  expect(await c.failed).toMatchObject({ code: "SYNOD_ERR_LEFT" });
  expect(await a.execute(1)).toBe(1);
});

it("a close in the middle of an entry saves the whole entry", async () => {
  const filling = (size: number) =>
    defineMachine({
      initial: [] as object[],
      apply(state) {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40);
        state.push(Array.from({ length: size }, (_, id) => ({ id })));
      },
      queries: { sizes: (state) => state.map((list) => (list as []).length) },
    });
  const { start } = await plan("a");
  const replica = await start(filling(1_000), "a");
  await replica.execute(null);
  const burst = Promise.allSettled(Array.from({ length: 30 }, () => replica.execute(null)));
  await replica.close();
  await burst;
  expect(await (await start(filling(1), "a")).query.sizes()).toEqual(Array(31).fill(1_000));
});

it("synod recover and synod fork export read the last directory with the user's module", async () => {
  const cluster = await plan("a", "b", "c");
  const board = await fromGuide(cluster.directory, 3);
  const old = await cluster.startThree(board);
  await old[0].execute({ player: "ada", points: 3 });
  await Promise.all(old.map((replica) => replica.close()));
  for (const name of "bc") rmSync(join(cluster.directory, name), { recursive: true });
  const data = ["--data", join(cluster.directory, "a")];
  expect(await synod(cluster, "recover", ...data)).toContain("--machine");
  expect(await synod(cluster, "recover", ...data, "--machine", "missing.ts")).toContain("SYNOD_ERR_BAD_REQUEST");
  data.push("--machine", join(cluster.directory, "3.mts"));
  expect(await synod(cluster, "fork", "export", ...data)).toContain("'ada' => 3");
  expect(await synod(cluster, "recover", ...data, "--peers", cluster.peers, "--yes")).toMatch(/^0\n/);
  const [, , c] = await cluster.startThree(board);
  expect(await c.execute({ player: "ada", points: 100 })).toBe(13);
});

it("a slow apply causes a snapshot although the log is small, so that a restart stays short", async () => {
  const slow = defineMachine({
    ...counter,
    apply() {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40);
    },
  });
  const { directory, start } = await plan("a");
  const replica = await start(slow, "a", { memoryMib: 192 });
  await Promise.all(Array.from({ length: 100 }, () => replica.execute(1, { timeoutMs: 60_000 })));
  await expect.poll(() => globSync("**/*.snap", { cwd: directory })).not.toEqual([]);
});

it("the guide's shop keeps copies of its cart", async () => {
  const { directory, start } = await plan("a");
  const shop = await start({ ...(await fromGuide(directory, 2)), queries: { all: (state: unknown) => state } }, "a");
  for (const item of ["tea", "milk"]) await shop.execute(item);
  expect(await shop.query.all()).toMatchObject({ history: [{ items: [] }, { items: ["tea"] }] });
});
