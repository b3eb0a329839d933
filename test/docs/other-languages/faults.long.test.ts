import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, it, type TestContext } from "vitest";
import { SynodClient } from "../../../src/index.ts";
import { type Cluster, startCluster } from "../../../src/local/testing/index.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { holdLock } from "../../harness/hold-lock.ts";
import { SeparateMembers, synod } from "../../harness/process/separate-members.ts";
import { DONE, HAS_TOOLS, LANGUAGES, LOST, Programs, TTL_MS } from "./programs.ts";
import { queueOf } from "./queue.ts";

async function clusterOf(test: TestContext, members: number): Promise<Cluster> {
  const cluster = await startCluster({ members });
  test.onTestFinished(() => cluster.close());
  return cluster;
}

describe.runIf(HAS_TOOLS)("the guide's programs (need bash, curl, jq and python3)", () => {
  it.for(["kill", "pause"] as const)(
    "keep their locks and places through a %s of their member",
    async (fault, test) => {
      const cluster = await clusterOf(test, 3);
      const leader = await cluster.leader();
      const url = cluster.endpoints[cluster.members.indexOf(leader)] ?? "";
      const others = cluster.endpoints.filter((other) => other !== url);
      const client = cluster.connect({ endpoints: others });
      const programs = new Programs(test, [url, ...others]);
      const locks = [];
      for (const language of LANGUAGES) {
        const holder = programs.contend(language, language);
        const job = await programs.jobOf(holder);
        const waiter = programs.contend(language, language);
        locks.push({ holder, job, waiter, queue: await queueOf(test, client, language, 2) });
      }
      await cluster[fault](leader);
      await sleep(TTL_MS + 3_000);
      for (const { holder, job, waiter, queue } of locks) {
        test.expect([job.isRunning(), waiter.output.includes("holds")]).toEqual([true, false]);
        job.finish();
        test.expect(await holder.ended).toBe(DONE);
        test.expect((await programs.jobOf(waiter)).token).toBe(queue[1]?.createRevision);
      }
    },
  );

  it.concurrent.for(LANGUAGES)("%s stops within the TTL if every request hangs", async (language, test) => {
    const cluster = await clusterOf(test, 1);
    const programs = new Programs(test, cluster.endpoints);
    const startMs = performance.now();
    const program = programs.contend(language, "job");
    const job = await programs.jobOf(program);
    await cluster.pause("n1");
    await test.expect.poll(job.isRunning).toBe(false);
    test.expect(performance.now() - startMs).toBeLessThan(TTL_MS);
    test.expect(await program.ended).toBe(LOST);
  });

  it.concurrent.for(LANGUAGES)("%s does not begin on a grant that has expired on its way", async (language, test) => {
    const { client, endpoints } = await clusterOf(test, 1);
    const first = await holdLock(client, "job");
    const programs = new Programs(test, endpoints);
    const program = programs.contend(language, "job");
    await queueOf(test, client, "job", 2);
    program.child.kill("SIGSTOP");
    await first.release();
    const next = await holdLock(client, "job");
    program.child.kill("SIGCONT");
    await queueOf(test, client, "job", 2);
    test.expect(program.output).not.toContain("holds");
    await next.release();
    test.expect((await programs.jobOf(program)).token).toBeGreaterThan(next.token);
  });

  it.concurrent("the shell script ends its command before it releases the lock at SIGTERM", async (test) => {
    const { client, endpoints } = await clusterOf(test, 1);
    const programs = new Programs(test, endpoints);
    const program = programs.contend("shell", "job");
    const job = await programs.jobOf(program);
    program.child.kill("SIGTERM");
    test.expect(await client.withLock("job", job.isRunning, { waitMs: TTL_MS / 2 })).toBe(false);
    test.expect(await program.ended).toBe(1);
  });

  it("follow a prefix through a compaction and a restore, which ends their locks", async (test) => {
    const members = await SeparateMembers.create();
    test.onTestFinished(() => members.remove());
    const ports = await freePorts(1);
    const [url = ""] = await members.start(["a"], { ports });
    await members.bootstrap();
    const client = new SynodClient({ endpoints: [url] });
    test.onTestFinished(() => client.close());
    await client.put("config/a", "1");
    const programs = new Programs(test, [url]);
    const follower = programs.run("python3", "follow.py", "config/");
    const copies = (): string[] => follower.output.match(/^\{.*\}$/gm) ?? [];
    const shows = (copy: string) => test.expect.poll(() => copies().at(-1)).toBe(copy);
    await shows("{'config/a': b'1'}");
    await client.put("config/b", "2");
    await shows("{'config/a': b'1', 'config/b': b'2'}");

    /** Makes changes while the follower has no connection. */
    async function unseen(change: () => Promise<unknown>): Promise<void> {
      follower.child.kill("SIGSTOP");
      await members.stop("a");
      await members.start(["a"], { ports });
      await change();
      follower.child.kill("SIGCONT");
    }
    await unseen(async () => {
      await client.put("config/b", "3");
      await client.put("config/b", "4");
    });
    await shows("{'config/a': b'1', 'config/b': b'4'}");
    await unseen(async () => {
      await client.delete("config/a");
      await client.put("config/b", "5");
      await client.compact((await client.put("other", "")).revision);
    });
    await shows("{'config/b': b'5'}");

    const locks = [];
    for (const language of LANGUAGES) {
      const holder = programs.contend(language, language);
      const job = await programs.jobOf(holder);
      locks.push({ holder, job, waiter: programs.contend(language, language) });
      await queueOf(test, client, language, 2);
    }
    const file = join(members.directory, "backup");
    test.expect(await synod(["backup", "save", file, "--endpoint", url])).toMatchObject({ code: 0 });
    const place = ["--name", "b", "--data", members.dataDir("b"), "--address", new URL(url).host];
    test.expect(await synod(["backup", "restore", file, ...place])).toMatchObject({ code: 0 });
    await client.put("config/late", "6");
    await shows("{'config/b': b'5', 'config/late': b'6'}");
    await members.kill("a");
    await members.start(["b"], { ports });
    await shows("{'config/b': b'5'}");
    await fetch(`${url}/v1/kv/config/b`, { method: "DELETE" });
    await shows("{}");
    // The follower has resumed once, and so has seen the value 3. It has shown no copy twice.
    test.expect(copies()).toHaveLength(8);
    for (const { holder, job, waiter } of locks) {
      test.expect(await holder.ended).toBe(LOST);
      test.expect((await programs.jobOf(waiter)).token).toBeGreaterThan(job.token);
    }
  });
});
