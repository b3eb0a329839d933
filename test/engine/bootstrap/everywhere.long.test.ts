import { expect, test } from "vitest";
import { synod } from "../../harness/process/separate-members.ts";
import { sampleBackup } from "../../backup/files/backup-source.ts";
import { file, directory, freeUrl, PATIENCE, start } from "../../etcd/peer-port/members.ts";
import { listedMembers } from "./listed-members.ts";

const REFUSAL = /would begin a second cluster: the listed member a .* with --peers/;

async function run(...args: string[]): Promise<void> {
  expect(await synod(args)).toMatchObject({ code: 0 });
}

test.for(["import", "restore", "recover", "force"])(
  "%s on every machine lets only one synod etcd serve",
  async (way) => {
    const urls = [await freeUrl("http"), await freeUrl("http")] as const;
    const list = { "initial-cluster": `a=${urls[0]},b=${urls[1]}` };
    const [a, b] = await Promise.all([start(urls[0], list), start(urls[1], { ...list, name: "b" })]);
    await Promise.all([a.ready(), b.ready()]);
    const stream = await fetch(`${a.flags["listen-client-urls"]}/v3/maintenance/snapshot`, {
      method: "POST",
      body: "{}",
    });
    const lines = (await stream.text()).trim().split("\n");
    const snapshot = file(
      Buffer.concat(lines.map((line) => Buffer.from(JSON.parse(line).result.blob ?? "", "base64"))),
    );
    await Promise.all([a.stop(), b.stop()]);

    async function beginAgain({ flags }: typeof a) {
      const url = flags["listen-peer-urls"];
      const data = way === "import" || way === "restore" ? directory() : flags["data-dir"];
      const place = [`--data=${data}`, `--name=${flags.name}`, `--address=${new URL(url).host}`];
      if (way === "import") await run("import", `--from-etcd=${snapshot}`, ...place);
      if (way === "restore") await run("backup", "restore", file(Buffer.from(sampleBackup())), ...place);
      if (way === "recover") await run("recover", "--yes", `--data=${data}`);
      return start(url, { ...flags, "data-dir": data, "force-new-cluster": `${way === "force"}` });
    }
    const first = await beginAgain(a);
    await first.etcd("kv/put", { key: btoa("at once") });
    const second = await beginAgain(b);
    await expect.poll(second.log, PATIENCE).toMatch(REFUSAL);
    await expect(second.etcd("kv/put", { key: btoa("k") })).rejects.toThrow(/"code"/);
    await first.etcd("kv/put", { key: btoa("k") });
  },
);

test("members of synod node that were restored alone never go on side by side", async () => {
  const members = await listedMembers(["a", "b"]);
  const backup = file(Buffer.from(sampleBackup()));
  for (const name of ["a", "b"])
    await run(
      "backup",
      "restore",
      backup,
      `--data=${members.directory}/${name}`,
      `--name=${name}`,
      `--address=${members.address(name)}`,
    );
  const serves = (name: string) =>
    expect.poll(async () => (await members.status(name)).health.ready, PATIENCE).toBe(true);
  await members.start(["a"]);
  await serves("a");
  await members.start(["b"]);
  await expect.poll(async () => (await members.status("b")).waiting, PATIENCE).toMatch(REFUSAL);

  await members.kill(["a", "b"]);
  await members.start(["b"]);
  await serves("b");
  await members.start(["a"]);
  const fences = async () =>
    `${(await members.status("a")).fence?.reason} ${(await members.status("b")).fence?.reason}`;
  await expect.poll(fences, PATIENCE).toContain("began a second cluster");
});
