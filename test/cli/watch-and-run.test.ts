import * as fs from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { Person } from "../kv/revert/person.ts";
import { start } from "../client/start.ts";

async function atWork() {
  const { client, url } = await start();
  const person = new Person({ SYNOD_ENDPOINT: url });
  const path = (name: string) => join(person.directory, name);
  const read = (name: string) => (fs.existsSync(path(name)) ? fs.readFileSync(path(name), "utf8") : null);
  const runs = () =>
    (read("runs") ?? "")
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  const files = () => fs.globSync("**", { cwd: path("d") }).sort();
  return { client, url, person, path, read, runs, files };
}

it("runs at the start, never twice at once, and once for all changes during a run", async () => {
  const { client, person, path, runs } = await atWork();
  await client.put("p/$(touch key)", "`touch value`");
  const watch = person.start(
    "synod watch p/ --debounce 0 -- sh -c 'cat >> runs; until rm go; do sleep 0.05; done; exit 3'",
  );
  await expect
    .poll(runs)
    .toEqual([{ revision: 2, changed: ["p/$(touch key)"], keys: { "p/$(touch key)": "`touch value`" } }]);
  await client.delete("p/$(touch key)");
  for (let n = 0; n < 20; n++) await client.bytes().put("p/a", Buffer.of(0xff, n));
  await person.run("synod kv get p/a --json");
  expect(runs()).toHaveLength(1);
  fs.writeFileSync(path("go"), "");
  await expect.poll(() => runs().length).toBe(2);
  expect(runs()[1]).toEqual({ revision: 23, changed: ["p/$(touch key)", "p/a"], keys: { "p/a": { base64: "/xM=" } } });
  watch.child.kill("SIGTERM");
  expect(await watch.ended).toBe(0);
  expect(watch.output).toContain("sh has failed with the exit code 3");
  expect(fs.readdirSync(path(""))).toEqual(["runs", "synod"]);
});

it("gives the command its environment and its cluster", async () => {
  const { person, url } = await atWork();
  const watch = person.start(
    `env -u SYNOD_ENDPOINT a.b=c synod watch p/ --endpoint ${url} -- printenv a.b SYNOD_ENDPOINT`,
  );
  await watch.says(new RegExp(`^c\n${url}\n`));
});

it("waits for the end of a burst", async () => {
  const { client, person, runs } = await atWork();
  person.start("synod watch p/ --debounce 1 -- sh -c 'cat >> runs'");
  await expect.poll(() => runs().length).toBe(1);
  for (let n = 0; n < 10; n++) await client.put("p/a", `${n}`);
  await expect.poll(() => runs().map(({ keys }) => keys)).toEqual([{}, { "p/a": "9" }]);
});

it("keeps a directory up to date, and deletes only its own files, also after a restart", async () => {
  const { client, person, path, read, runs, files } = await atWork();
  fs.mkdirSync(path("d"));
  for (const name of ["d/mine", "d/secret", "outside"]) fs.writeFileSync(path(name), "mine", { mode: 0o640 });
  fs.symlinkSync(path("outside"), path("d/link"));
  for (const key of ["a/b", "c", "link", "../outside", ".env", "secret", "later-leased"])
    await client.put(`p/${key}`, "1");
  await client.put("p/mine", "1", { ttlMs: 60_000 });
  const line = "synod watch p/ --dir d --debounce 0 -- sh -c 'cat d/secret > seen; cat >> runs'";
  const first = person.start(line);
  await expect.poll(() => runs().length).toBe(1);
  expect(files()).toEqual([".", "a", "a/b", "c", "later-leased", "link", "mine", "secret"]);
  expect([read("seen"), read("outside"), read("d/mine"), read("d/.env")]).toEqual(["1", "mine", "mine", null]);
  await first.says(/"p\/..\/outside" cannot be[^]*link" is a link/);

  await using opened = await fs.promises.open(path("d/secret"));
  const then = [{ delete: "p/a/b" }, { put: "p/a", value: "2" }, { put: "p/secret", value: "2" }, { delete: "p/mine" }];
  await client.transaction({ then: [...then, { put: "p/later-leased", value: "", ttlMs: 60_000 }] });
  await expect.poll(() => runs().length).toBe(2);
  expect([read("seen"), read("d/a"), await opened.readFile("utf8")]).toEqual(["2", "2", "1"]);
  expect(fs.statSync(path("d/secret")).mode & 0o777).toBe(0o640);

  first.child.kill("SIGKILL");
  await first.ended;
  for (const key of ["p/c", "p/link"]) await client.delete(key);
  person.start(line);
  await expect.poll(() => runs().length).toBe(3);
  expect(files()).toEqual([".", "a", "link", "mine", "secret"]);
});

it("loses no file of somebody else, and repairs the directory before each run", async () => {
  const { client, person, path, read, runs, files } = await atWork();
  fs.mkdirSync(path("d"));
  for (const name of ["other", "same", "stale"]) fs.writeFileSync(path(`d/${name}`), name);
  const names = ["other", "same", "edited", "removed", `${"long/".repeat(900)}x`];
  await client.transaction({ then: names.map((name) => ({ put: `p/${name}`, value: "same" })) });
  const watch = person.start("synod watch p/ --dir d --debounce 0 -- sh -c 'cat >> runs'");
  await expect.poll(() => runs().length).toBe(1);
  await watch.says(/cannot be the name[^]*replaces the file "other"[^]*1 file without a key: "stale"/);
  fs.writeFileSync(path("d/edited"), "mine");
  fs.rmSync(path("d/removed"));
  await client.transaction({ then: ["other", "same", "edited"].map((name) => ({ delete: `p/${name}` })) });
  await expect.poll(() => runs().length).toBe(2);
  expect(files()).toEqual([".", "edited", "removed", "same", "stale"]);
  expect(read("d/edited")).toBe("mine");
  fs.writeFileSync(path("d/other"), "again");
  await client.put("p/other", "new");
  await expect.poll(() => read("d/other")).toBe("new");
  expect(
    fs
      .globSync("d/.synod-replaced/*/other", { cwd: path("") })
      .map(read)
      .sort(),
  ).toEqual(["again", "other"]);
  await client.delete({ prefix: "p/" });
  await expect.poll(files).toEqual([".", "edited", "same", "stale"]);
});

it("deletes the temporary files of a killed watch, but no file for a cluster without keys", async () => {
  const { client, person, path, runs, files } = await atWork();
  await client.put("p/a", "1");
  const line = "synod watch p/ --dir d -- sh -c 'cat >> runs'";
  const first = person.start(line);
  await expect.poll(() => runs().length).toBe(1);
  first.child.kill("SIGKILL");
  await first.ended;
  const [list = ""] = fs.globSync(".synod-*.json", { cwd: path("d") });
  fs.mkdirSync(path("d/b"));
  const latin1 = Buffer.concat([Buffer.from(path("d/gr")), Buffer.of(0xfc)]);
  fs.writeFileSync(latin1, "");
  fs.writeFileSync(path(`d/b/${list.replace(".json", "-1.tmp")}`), "");
  await client.delete("p/a");
  const second = person.start(line);
  await second.says(/may be the wrong one/);
  fs.rmSync(latin1);
  expect(files()).toEqual([".", "a"]);
  await client.put("p/b", "1");
  await expect.poll(files).toEqual([".", "b"]);
});

it("refuses wrong usage at once", async () => {
  const { person } = await atWork();
  for (const [words, code, message] of [
    ["p/ true", 2, "before --"],
    ["-- nice true", 2, "before --"],
    ["p --dir d", 2, 'must end with "/"'],
    ["p/ --json -- true", 2, "does not go with"],
    ["p/ --debounce 1", 2, "needs a command"],
    ["p/ -- ''", 2, "the command is empty"],
    ["p/ -- no-such-program", 1, "Cannot run no-such-program"],
  ] as const)
    expect(await person.run(`synod watch ${words}`, code)).toContain(message);
});
