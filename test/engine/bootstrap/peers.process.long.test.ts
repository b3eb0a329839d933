import { mkdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { SynodClient } from "../../../src/client/client.ts";
import { BOOTSTRAP_FILE } from "../../../src/engine/storage/directory/directory-layout.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { listedMembers, PATIENCE } from "./listed-members.ts";

async function running(names?: string[]) {
  const members = await listedMembers(names);
  await members.start();
  const cluster = await members.formed();
  await using client = new SynodClient({ endpoints: [members.url("a")] });
  await client.put("greeting", "hello");
  return { members, cluster };
}

async function greetingAt(url: string): Promise<string | undefined> {
  await using client = new SynodClient({ endpoints: [url] });
  return (await client.get("greeting"))?.value;
}

/** Kills a bootstrap in which `late` could not save the record, because a directory was in the way of its file. */
async function interrupted(late: string[]) {
  const members = await listedMembers();
  const obstacles = late.map((name) => join(members.directory, name, BOOTSTRAP_FILE));
  const early = ["a", "b", "c"].filter((name) => !late.includes(name));
  await members.start(late);
  for (const path of obstacles) await mkdir(path);
  await members.start(early);
  for (const name of late) await members.waits(name, "Its last attempt failed");
  if (!late.includes("a"))
    for (const name of early)
      await expect.poll(() => members.log(name), PATIENCE).toContain("bootstrapped the new cluster");
  const { cluster } = await members.status("a");
  await members.kill();
  for (const path of obstacles) await rm(path, { recursive: true });
  return { members, cluster };
}

describe("a bootstrap", { timeout: 120_000 }, () => {
  it("waits for a member that is absent, has another list or has another key, and says why", async () => {
    const members = await listedMembers();
    await members.start(["a", "b"]);
    await members.waits("a", "It cannot ask c");
    await expect.poll(() => members.log("a"), PATIENCE).toMatch(/This member waits.*It cannot ask c/);
    expect((await synod(["status", "--endpoint", members.url("a")])).output).toMatch(/a waits.*It cannot ask c/);
    expect(await (await fetch(`${members.url("a")}/v1/kv/greeting`)).text()).toContain("It cannot ask c");

    await members.start(["c"], `--peers=${members.list(["b", "c"])}`);
    await members.waits("a", `c has another list of peers: ${members.list(["b", "c"])}.`);
    await members.waits("c", "b has another list");
    await members.kill(["c"]);

    await members.start(["c"], `--key-dir=${await members.keyDir("2")}`);
    await members.waits("a", `${members.address("c")} did not prove that it has this cluster key`);
    await members.kill(["c"]);

    await members.start(["c"], `--peers=${members.list(["c", "a", "b"])}`);
    await members.formed();
  });

  it.each([
    { saved: 0, late: ["a"] },
    { saved: 1, late: ["b", "c"] },
    { saved: 2, late: ["c"] },
  ])("resumes after all were killed when $saved had saved the record", async ({ saved, late }) => {
    const { members, cluster } = await interrupted(late);
    await members.start();
    const formed = await members.formed();
    expect(cluster).toBe(saved === 0 ? null : formed);
  });

  it("survives the loss of the first member's disk after one more member has the record", async () => {
    const { members, cluster } = await interrupted(["c"]);
    await members.loseDisks(["a"]);
    await members.start();
    expect(await members.formed()).toBe(cluster);
  });

  it("needs a key, or the explicit wish to have none", async () => {
    const members = await listedMembers(["a"]);
    const args = members.argsOf("a").filter((arg) => !arg.startsWith("--key-dir"));
    await expect(members.run("a", args)).rejects.toThrow("--peers needs the cluster's key");
    await members.run("a", [...args, "--without-key"]);
    await members.formed();
  });

  it("does not merge members that first ran alone, and they warn of it", async () => {
    const members = await listedMembers(["a", "b"]);
    await Promise.all(["a", "b"].map((name) => members.start([name], `--peers=${members.list([name])}`)));
    for (const name of ["a", "b"])
      await expect.poll(() => members.log(name), PATIENCE).toContain("bootstrapped the new");
    await members.kill();
    await members.start();
    const warning = `Its cluster lacks the listed ${members.list(["b"])}. That is normal during a join. If it lasts, check that no second cluster runs there.`;
    await expect.poll(() => members.log("a"), PATIENCE).toContain(warning);
    expect((await synod(["status", "--endpoint", members.url("a")])).output).toContain(warning);
  });

  it("works with a list of one, which keeps its data across a restart", async () => {
    const { members, cluster } = await running(["a"]);
    await members.kill();
    await members.start();
    expect(await members.formed()).toBe(cluster);
    expect(await greetingAt(members.url("a"))).toBe("hello");
  });
});

describe("an empty member", { timeout: 120_000 }, () => {
  it("replaces its old self, but only with the key", async () => {
    const { members, cluster } = await running();
    await members.loseDisks(["a"]);
    await members.start(["a"], `--key-dir=${await members.keyDir("2")}`);
    await members.waits("a", "did not prove that it has this cluster key");
    await members.kill(["a"]);
    await members.start(["a"], "--existing");
    expect(await members.formed()).toBe(cluster);
    await expect.poll(() => members.log("a"), PATIENCE).toMatch(/"level":40.*This member has lost its data/);
    expect(await greetingAt(members.url("a"))).toBe("hello");
  });

  it("waits if two disks are lost, and starts anew only if no member remembers the cluster or has --existing", async () => {
    const { members, cluster } = await running();
    await members.loseDisks(["a", "b"]);
    await members.start(["a", "b"]);
    for (const name of ["a", "b"]) await members.waits(name, "The cluster exists, but no leader answers");
    await expect.poll(async () => (await members.status("a")).bootstrap?.calledBy, PATIENCE).toBeDefined();
    await members.loseDisks(["c"]);
    await members.start(["c"], "--existing");
    for (const name of ["a", "b", "c"]) await members.waits(name, "c runs with --existing");
    await members.kill(["c"]);
    await members.start(["c"]);
    await members.waits("c", `c of cluster ${cluster} remembers a member at the address of a`);
    await members.kill();
    await members.start();
    expect(await members.formed()).not.toBe(cluster);
    expect(await greetingAt(members.url("a"))).toBeUndefined();
  });

  it("rejoins the members that were added later, although it lists only itself", async () => {
    const members = await listedMembers();
    const alone = `--peers=${members.list(["a"])}`;
    await Promise.all([members.start(["a"], alone), members.start(["b", "c"], "--existing")]);
    await members.waits("b", "no voter named b");
    const admin = ["--endpoint", members.url("a"), "--key-dir", members.key];
    for (const name of ["b", "c"]) await synod(["member", "add", members.address(name), ...admin]);
    const cluster = await members.formed();
    await members.loseDisks(["a"]);
    await members.start(["a"], alone);
    expect(await members.formed()).toBe(cluster);

    // Without the key, the former peers can neither hold it back nor stop it.
    await members.loseDisks(["a"]);
    await members.start(["a"], alone, `--key-dir=${await members.keyDir("2")}`);
    await expect.poll(async () => (await members.status("a")).health.ready, PATIENCE).toBe(true);
  });

  it("leaves its old self alone while that runs at another address", async () => {
    const { members } = await running();
    const { id } = await members.status("c");
    await members.kill(["c"]);
    const moved = join(members.directory, "moved");
    await rename(join(members.directory, "c"), moved);
    const url = await members.run("old", [...members.argsOf("c"), `--data=${moved}`, "--listen=127.0.0.1:0"]);
    expect(await greetingAt(url)).toBe("hello");
    await members.start(["c"]);
    await members.waits("c", `The old c, with the id ${id}, still talks to the leader`);
  });

  it("stays out after it was removed on purpose, until somebody adds it", async () => {
    const { members, cluster } = await running();
    const admin = ["--endpoint", members.url("a"), "--key-dir", members.key];
    expect(await synod(["member", "remove", "c", ...admin])).toMatchObject({ code: 0 });
    await members.loseDisks(["c"]);
    await members.start(["c"]);
    await members.waits("c", `no voter named c. To add it, run: synod member add ${members.address("c")}`);
    expect(await synod(["member", "add", members.address("c"), ...admin])).toMatchObject({ code: 0 });
    expect(await members.formed()).toBe(cluster);
  });
});
