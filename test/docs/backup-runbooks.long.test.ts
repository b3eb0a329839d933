// Causes the faults of backups and forks, and follows the printed advice. Root types the commands, and the members and
// archivers run as another user. `when-things-go-wrong.long.test.ts` does the same for a lost majority.
import { execFileSync } from "node:child_process";
import { chownSync, globSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { describe, expect, it, onTestFinished } from "vitest";
import { findTool } from "../../tools/install/path.ts";
import { end } from "../backup/archiver/archiving.ts";
import { BUCKET, MINIO, S3Server } from "../backup/files/s3-server.ts";
import { freePorts } from "../harness/free-ports.ts";
import { STEP_TIMEOUT_MS, statusOf, untilServing } from "../harness/process/cluster.ts";
import { get, metric, put } from "../harness/process/http.ts";
import type { Program } from "../harness/program.ts";
import { mountable, SmallDisk } from "../process/small-disk.ts";
import { HAS_SERVICE_USER } from "../harness/process/service-user.ts";
import { Operator } from "./operator.ts";
import { BLOCKS } from "./snippets/blocks.ts";

const PATIENCE = { timeout: STEP_TIMEOUT_MS };
const ETCDCTL = findTool("etcdctl");

/** Starts a cluster with one key. The data directory of the member `a` is `a/member`. */
async function cluster(names = ["a"]) {
  const [etcdPort, ...ports] = await freePorts(1 + names.length);
  const address = (name: string): string => `127.0.0.1:${ports[names.indexOf(name)]}`;
  const at = (name = "a") => ({ name, url: `http://${address(name)}` });
  const peers = `--peers ${names.map((name) => `${name}=${address(name)}`).join()}`;
  const person = new Operator({ SYNOD_ENDPOINT: names.map(address).join(), SYNOD_KEY_DIR: "key" }, [
    ...names,
    "archive",
  ]);
  const running = new Map<string, Program>();
  const site = {
    person,
    peers,
    at,
    etcd: `127.0.0.1:${etcdPort}`,
    start(name = "a"): Program {
      const etcd = name === "a" ? `--etcd-listen ${site.etcd}` : "";
      const member = person.serve(`synod node --name ${name} --data ${name}/member ${peers} ${etcd}`);
      running.set(name, member);
      return member;
    },
    ended: (name: string) => running.get(name)?.ended,
    stop: (name = "a") => end(running.get(name) as Program),
    async write(key: string, name = "a", value = "v"): Promise<void> {
      await untilServing(at(name));
      expect((await put(at(name).url, key, value)).status).toBe(200);
    },
    async expectKey(key: string, name = "a"): Promise<void> {
      await untilServing(at(name));
      expect((await get(at(name).url, key)).status).toBe(200);
    },
    archive: () => expect.poll(async () => (await statusOf(at())).archive, PATIENCE),
    archived: () => site.archive().toMatchObject({ expected: true, unarchivedMs: 0, error: null }),
    /** The condition of SynodBackupFailed, without its delays. */
    alert: () =>
      expect.poll(async () => {
        const [age = 0, expected] = await Promise.all(
          ["synod_unarchived_age_seconds", "synod_archiver_expected"].map((name) => metric(at().url, name)),
        );
        return age > 0 && expected === 1;
      }, PATIENCE),
    files: (pattern: string) => globSync(person.path(`archive/${pattern}`)).sort(),
  };
  for (const name of names) site.start(name);
  await site.write("first");
  return site;
}

describe.runIf(HAS_SERVICE_USER)("the advice ends the fault (needs root)", { timeout: 240_000 }, () => {
  it.for(["recover", "backup restore", "import"])(
    "a member cannot read what root's %s wrote",
    async (verb, { skip }) => {
      skip(verb === "import" && ETCDCTL === null, "needs etcdctl");
      const { person, peers, etcd, start, stop, expectKey } = await cluster();
      await person.run(
        verb === "import" ? `${ETCDCTL} --endpoints ${etcd} snapshot save saved` : "synod backup save saved",
      );
      await stop();
      if (verb !== "recover") await person.run("find a/member -mindepth 1 -delete");
      const words = { recover: "--yes", import: "--name a --from-etcd saved" }[verb] ?? "saved --name a";
      await person.run(`synod ${verb} ${words} --data a/member ${peers}`);
      for (const command of ["recover --yes", "fork export"]) {
        const refused = person.serve(`synod ${command} --data a/member`);
        expect([await refused.ended, refused.output]).toEqual([
          1,
          expect.stringMatching(/: Cannot \w+ a\/member: EACCES/),
        ]);
      }
      const failed = start();
      expect(await failed.ended).not.toBe(0);
      for (const command of (/mkdir [^)]*/.exec(failed.output)?.[0] ?? failed.output).split(" && "))
        await person.run(command);
      start();
      await expectKey("first");
    },
  );

  it("the restore of the guide leaves a member that starts, and that can read its access rules", async () => {
    const { person, peers, start, stop } = await cluster();
    await stop();
    const rules = [{ token: "worker", prefix: "", may: "read" }];
    writeFileSync(person.path("key/access.json"), JSON.stringify({ clients: "Accept", rules }));
    await start().says(/leaderReady/);
    await person.run("synod backup save demo.backup");
    await stop();
    await person.run("rm -r a key/access.json");
    const { code = "" } = BLOCKS.find((block) => block.code.includes("restore demo.backup --name a")) ?? {};
    for (const line of code
      .replaceAll("\\\n", "")
      .trim()
      .split(/(?: &&)?\n\s*/))
      await person.run(person.adapt(line, "a").replace(/--peers \S+/, peers));
    await start().says(/leaderReady/);
    expect(await person.serve("cat key/access.json").ended).toBe(0);
  });

  it("the newest full backup is unreadable", async () => {
    const { person, write, archive, archived, alert, files } = await cluster();
    const first = person.serve("synod backup run archive --retention 4s");
    while (files("*.backup").length < 2) await write("first").then(archived);
    await write("last").then(archived);
    await end(first);
    const count = files("*.backup").length;
    const newest = `${files("*.backup").at(-1)}`;
    chownSync(newest, 0, 0);
    const check = async (): Promise<string> => {
      const program = person.serve("synod backup check archive");
      return `${await program.ended} ${program.output}`;
    };
    expect(await check()).toMatch(/^1 .*EACCES.*can bring back revoked permissions.*move it out of the archive/s);
    await person.run(`mv ${newest} moved`);
    expect(await check()).toMatch(/^0 .*It has 2 keys/s);
    await person.run(`mv moved ${newest}`);

    // A file in place of the scratch directory makes each new backup fail.
    writeFileSync(person.path("a/scratch"), "");
    const failing = person.serve("synod backup run archive --scratch a/scratch");
    await failing.says(/unreadable file[^]*Cannot keep a full backup/);
    await alert().toBe(true);
    await end(failing, "SIGKILL");

    person.serve("synod backup run archive");
    await alert().toBe(false);
    expect(await check()).toMatch(/^0 .*It has 2 keys/s);
    // The newest state no longer needs the unreadable file, so it is only a warning.
    await archive().toMatchObject({ error: null, warning: expect.stringContaining("move it out of the archive") });
    await person.run(`mv ${newest} moved`);
    await archive().toMatchObject({ warning: null });
    await archived();
    expect(files("*.backup")).toHaveLength(count);
  });

  it.skipIf(!MINIO)("a bucket refuses every read", async () => {
    const server = await S3Server.start();
    onTestFinished(() => server.stop());
    server.stubEnvironment();
    const { person, write, archive, archived, alert } = await cluster();
    const archiver = person.serve(`env HOME=archive synod backup run s3://${BUCKET}/archive`);
    await archived();
    server.refusesReads = true;
    await archiver.says(/Cannot keep a full backup, attempt 4/);
    await archive().toMatchObject({ error: expect.stringContaining("HTTP 403") });
    await alert().toBe(true);
    await write("second");
    server.refusesReads = false;
    await archived();
    expect(await person.run(`synod backup list s3://${BUCKET}/archive`)).toMatch(/^2 to 3 .* 2 full/m);
  });

  it("a file is corrupt, and then the archiver stops for good", async () => {
    const { person, write, archive, archived, alert, files } = await cluster();
    const first = person.serve("synod backup run archive");
    await archived();
    await write("second").then(archived);
    await end(first);
    const segment = `${files("*/*.segment").at(-1)}`;
    const good = readFileSync(segment);
    writeFileSync(segment, Buffer.alloc(good.length));
    const second = person.serve("synod backup run archive");
    await second.says(/lost files[^]*Saved/);
    expect(await person.run("synod backup list archive", 1)).toContain("is marked as corrupt");
    writeFileSync(segment, good);
    await person.run(`rm ${segment}.corrupt`);
    await archive().toMatchObject({ warning: null });
    await person.run("synod backup list archive");

    await person.run("synod backup forget");
    await archived();
    await end(second);
    await write("third");
    await alert().toBe(true);
    await person.run("synod backup forget");
    await alert().toBe(false);
  });

  it.skipIf(!mountable("tmpfs"))("the volume of the archive is full", async () => {
    const { person, write, archive, archived, alert } = await cluster();
    const { uid } = statSync(person.path("archive"));
    const disk = await SmallDisk.tmpfs(person.path("archive"), 1024 * 1024);
    onTestFinished(() => disk.remove());
    chownSync(disk.directory, uid, -1);
    person.serve("synod backup run archive");
    await archived();
    disk.fill(1024 * 1024);
    await write("second");
    await archive().toMatchObject({ error: expect.stringMatching(/^SYNOD_ERR_NO_SPACE/) });
    await alert().toBe(true);
    execFileSync("mount", ["-o", "remount,size=8m", disk.directory]);
    await archived();
    expect(await person.run("synod backup check archive")).toContain("It has 2 keys");
  });

  it("the log has forked", async () => {
    const { person, at, start, stop, ended, write, expectKey } = await cluster(["a", "b", "c"]);
    for (const name of ["b", "c"]) await expectKey("first", name);
    for (const name of ["c", "b"]) await stop(name);
    await person.run("cp -a b/member copy");
    start("b");
    for (let index = 0; index < 11; index++) await write(`lost${index}`);
    for (const name of ["b", "a"]) await stop(name);
    await person.run("rm -r b/member");
    await person.run("mv copy b/member");
    for (const name of ["b", "c"]) start(name);
    await write("new", "b");
    start("a");
    await expect.poll(async () => (await statusOf(at())).fence?.kind, PATIENCE).toBe("forked");

    const { id } = await statusOf(at());
    const help = (await person.run("synod fork --help")).replaceAll(/\s+/g, " ");
    const [save = "", reset = "", clear = ""] = [
      /synod fork export .*?jsonl/,
      /synod member reset .*?ITS_URL/,
      /synod fork clear/,
    ].map((step) => `${step.exec(help)}`.replace("DIRECTORY", "a/member").replace("ID", id));
    // The reset deletes nothing on a member that serves, nor on the fenced one without its flag.
    const serving = reset.replace(id, (await statusOf(at("b"))).id).replace("ITS_URL", at("b").url);
    expect(await person.run(serving, 1)).toContain("SYNOD_ERR_MEMBER_NEEDED");
    await person.run(reset.replace("--discard-fork", "--force").replace("ITS_URL", at().url), 1);

    await person.run(save);
    await person.run("synod kv import kept.jsonl");
    await person.run(reset.replace("ITS_URL", at().url));
    await person.run(clear);
    expect(await ended("a")).toBe(75);
    start("a");
    for (const key of ["lost10", "new"]) await expectKey(key);
    for (const name of ["a", "b", "c"]) expect(await metric(at(name).url, "synod_forked")).toBe(0);
  });
});
