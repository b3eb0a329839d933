import { afterAll, beforeAll, describe, it } from "vitest";
import { holdLock } from "../../harness/hold-lock.ts";
import { FILES, secret, SecureCluster } from "../../security/access/secure-cluster.ts";
import type { SynodClient } from "../../../src/index.ts";
import { type Cluster, startCluster } from "../../../src/local/testing/index.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { DONE, HAS_TOOLS, LANGUAGES, LOST, PRINTED, Programs } from "./programs.ts";
import { queueOf } from "./queue.ts";

describe.runIf(HAS_TOOLS).concurrent("the guide's programs (need bash, curl, jq and python3)", () => {
  let cluster: Cluster;
  let client: SynodClient;
  /** Nothing listens at the first of these. */
  let urls: string[];
  beforeAll(async () => {
    cluster = await startCluster();
    ({ client } = cluster);
    urls = [`http://127.0.0.1:${(await freePorts(1))[0]}`, ...cluster.endpoints];
  });
  afterAll(() => cluster.close());

  it("run as the guide calls them", async (test) => {
    const programs = new Programs(test, urls);
    const shell = programs.run("sh", "-c", PRINTED["use.sh"].replace("127.0.0.1:7400", urls[1] ?? ""));
    const python = programs.run("python3", "use.py");
    test.expect([await shell.ended, await python.ended]).toEqual([0, 0]);
    test.expect(python.output).toMatch(/write: \d+\n$/);
    const { items } = await client.range("report/", { ownKeys: true });
    test.expect(items).toMatchObject([{ key: "report/state", value: "done" }]);
  });

  it("the shell script passes its input on, and waits for all processes of the command", async (test) => {
    const command = "echo hello | bash with-lock.sh piped bash -c 'tee >(sleep 1; cat >copy) >/dev/null'; cat copy";
    const program = new Programs(test, urls.slice(1)).run("sh", "-c", command);
    test.expect([await program.ended, program.output]).toEqual([0, "hello\n"]);
  });

  it.for(LANGUAGES)("%s waits for the client, which then waits for it", async (language, test) => {
    const programs = new Programs(test, urls);
    const name = `the "turns" of ${language}`;
    const first = await holdLock(client, name);
    const program = programs.contend(language, name);
    const [, place] = await queueOf(test, client, name, 2);
    const third = client.withLock(name, ({ token }) => token);
    await queueOf(test, client, name, 3);
    test.expect(program.output).not.toContain("holds");
    await first.release();
    const job = await programs.jobOf(program);
    test.expect(job).toMatchObject({ key: place?.key, token: place?.createRevision });
    await client.fenced({ key: job.key, token: job.token }).put(language, "fenced");
    await queueOf(test, client, name, 2);
    job.finish();
    test.expect(await program.ended).toBe(DONE);
    test.expect(await client.get(job.key)).toBeNull();
    test.expect(await third).toBeGreaterThan(job.token);
  });

  it.for(LANGUAGES)("%s stops its work if its key is deleted", async (language, test) => {
    const programs = new Programs(test, urls);
    const program = programs.contend(language, `loss-${language}`);
    const job = await programs.jobOf(program);
    const deletedMs = performance.now();
    await client.delete(job.key);
    test.expect([await program.ended, job.isRunning()]).toEqual([LOST, false]);
    test.expect(program.output).toContain("The lock is lost.");
    // Its timer alone would take longer.
    test.expect(performance.now() - deletedMs).toBeLessThan(8_000);
  });

  it.for(LANGUAGES)("%s waits again if its place is deleted, and gives it up at Ctrl-C", async (language, test) => {
    const name = `place-${language}`;
    await holdLock(client, name);
    const program = new Programs(test, urls).contend(language, name);
    const [holder, place] = await queueOf(test, client, name, 2);
    await client.delete(place?.key ?? "");
    test.expect((await queueOf(test, client, name, 2))[1]?.key).not.toBe(place?.key);
    process.kill(-Number(program.child.pid), "SIGINT");
    await program.ended;
    test.expect((await client.range(`${name}/`, { ownKeys: true })).items).toEqual([holder]);
  });

  it("need only a token for the prefix, and the locks fail without one", async (test) => {
    const secure = await SecureCluster.create({ ...FILES, token: `${secret("jobs")}\n` });
    test.onTestFinished(() => secure.members.remove());
    await secure.start(["a"]);
    await secure.bootstrap();
    const programs = new Programs(test, [secure.url.replace("http://127.0.0.1", "https://localhost")], secure.keyDir);
    const follower = programs.run("python3", "follow.py", "jobs/");
    await follower.says(/^\{\}$/m);
    for (const language of LANGUAGES) {
      const program = programs.contend(language, "jobs");
      const job = await programs.jobOf(program);
      await follower.says(new RegExp(job.key));
      job.finish();
      test.expect(await program.ended).toBe(DONE);
      const refused = programs.contend(language, "other");
      test.expect(await refused.ended).toBe(1);
      test.expect(refused.output).toMatch(/may not/);
    }
  });
});
