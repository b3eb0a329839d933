import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { MAX_VALUE_BYTES } from "../../src/api/numbers.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { Person } from "../kv/revert/person.ts";
import { start } from "../client/start.ts";

/** Somebody with a cluster that has these keys, and with these files in the directory `d`. */
async function atWork(keys: Record<string, string | Buffer>, files: Record<string, string | Buffer> = {}) {
  const { client, url, service } = await start();
  for (const [key, value] of Object.entries(keys)) await client.bytes().put(key, Buffer.from(value));
  const person = new Person({ SYNOD_ENDPOINT: url, TMPDIR: "/nonexistent" });
  const path = (name: string) => join(person.directory, "d", name);
  for (const [name, content] of Object.entries(files)) {
    fs.mkdirSync(dirname(path(name)), { recursive: true });
    fs.writeFileSync(path(name), content);
  }
  const items = () => Readable.from(client.list("")).toArray();
  const content = async () => Object.fromEntries((await items()).map(({ key, value }) => [key, value]));
  const revisions = async () => new Set((await items()).map(({ modRevision }) => modRevision)).size;
  return { client, service, person, path, content, revisions };
}

const numbered = (length: number, value = "") =>
  Object.fromEntries(Array.from({ length }, (_, n) => [`k${n}`, `${value}${n}`]));

it("exports each value byte for byte, and touches no file a second time", async () => {
  const values = { "a/b c": Buffer.from("\uFEFFgrün\r\n"), "a-b": Buffer.of(0xff, 0), "a/z/-": Buffer.of() };
  const keys = Object.fromEntries(Object.entries(values).map(([name, value]) => [`p/${name}`, value]));
  const { client, person, path } = await atWork({ ...keys, "p/.git/config": "", "p/j.last": "", q: "" }, { old: "" });
  await client.put("p/j.last", "", { ttlMs: 60_000 });
  await client.put("p/j.last-tick~synod", "", { ownKeys: true });
  const output = await person.run("synod kv export p/ --dir d");
  expect(output).toMatch(
    /1 key with a name that begins.*\n.*2 keys of locks.*\n.*1 file without a key: "old"\nExported 3/,
  );
  expect(fs.globSync("**/{.,}*", { cwd: path("") }).sort()).toEqual(["a", "a-b", "a/b c", "a/z", "a/z/-", "old"]);
  const seen = () => Object.keys(values).map((name) => [fs.readFileSync(path(name)), fs.statSync(path(name)).ino]);
  const first = seen();
  expect(first.map(([content]) => content)).toEqual(Object.values(values));
  await person.run("synod kv export p/ --dir d");
  expect(seen()).toEqual(first);
  fs.rmSync(path("old"));
  expect(await person.run("synod kv diff p/ d")).toContain("0 keys to create, 0 to change, 0 to delete.");
});

it.for([
  "p/",
  "p/../out",
  "p/x/./y",
  "p//etc",
  "p/x/",
  "p/x\0",
  `p/${"ü".repeat(128)}`,
  `p/${"long/".repeat(900)}x`,
  "p/a/below",
  "p/\udcff",
])("exports nothing beside the key %j", async (key) => {
  const { person, path } = await atWork({ "p/a": "", [key]: "" });
  expect(await person.run("synod kv export p/ --dir d", 1)).toMatch(/^SYNOD_ERR_BAD_REQUEST: .* cannot be/);
  expect([fs.readdirSync(path("")), fs.existsSync(path("../out"))]).toEqual([[], false]);
});

it.for(["a", "a/secret"])("reads and writes nothing through the link %s", async (name) => {
  const { person, path, content } = await atWork({ "p/a/secret": "key" }, { "../outside/secret": "mine" });
  fs.mkdirSync(dirname(path(name)), { recursive: true });
  fs.symlinkSync(path(`../outside${name.slice(1)}`), path(name));
  for (const words of ["export p/ --dir d", "diff p/ d", "apply p/ d --yes"])
    expect(await person.run(`synod kv ${words}`, 1)).toMatch(/^SYNOD_ERR_BAD_REQUEST: .* is a link/);
  expect([fs.readFileSync(path("../outside/secret"), "utf8"), await content()]).toEqual([
    "mine",
    { "p/a/secret": "key" },
  ]);
});

it("prints a diff that Git can apply", async () => {
  const lines = (name: string) => Array.from({ length: 600 }, (_, n) => `${name}\t${n}\n`).join("");
  const keys = { "p/one": `${lines("a")}old`, "p/all": lines("b"), "p/gone": "x\n", "p/same": "" };
  const { person, path } = await atWork(keys, { one: `${lines("a")}new\n`, all: lines("c"), "n/ew": "y", same: "" });
  await person.run("synod kv export p/ --dir live/p");
  expect(await person.run("synod kv diff p/ d > patch", 22)).toMatch(/^1 key to create, 2 to change, 1 to delete/);
  execFileSync("git", ["apply", "../patch"], { cwd: path("../live") });
  await person.run("diff -r live/p d");
});

it("shows values and keys as text, whatever they contain", async () => {
  const { person } = await atWork(
    { "p/\u001B[2J": "a\n", "p/b": Buffer.of(0xff) },
    { "\u001B[2J": "\uFEFFa\r\n", b: "" },
  );
  expect(await person.run("synod kv diff p/ d", 22)).toContain(String.raw`--- a/p/\x1b[2J
+++ b/p/\x1b[2J
@@ -1,1 +1,1 @@
-a
+\u{feff}a\x0d
--- a/p/b
+++ b/p/b
Binary values differ: 1 → 0 bytes
`);
});

it("asks, writes in one transaction, and deletes only with --prune", async () => {
  const keys = { "p/a": "old", "p/extra": "", "p/.hidden": "key" };
  const { client, person, content } = await atWork(keys, {
    a: "new",
    b: "",
    ".hidden": "file",
    ".git/x": "",
    held: "",
  });
  await client.put("p/held", "alive", { ttlMs: 60_000 });
  const before = await content();
  expect(await person.run("synod kv apply p/ d", 1)).toMatch(/-old\n.*\n\+new[^]*only --prune deletes[^]*with --yes/);
  expect(await person.run("synod kv apply p/ d --prune --dry-run --yes")).toContain("--- a/p/extra\n+++ /dev/null");
  await person.answer("synod kv apply p/ d", undefined, 1, "n");
  expect(await content()).toEqual(before);
  expect(await person.answer("synod kv apply p/ d")).toContain("Applied 2 changes, up to revision 6.");
  expect(await content()).toEqual({ ...before, "p/a": "new", "p/b": "" });
  await person.run("synod kv apply p/ d --prune --yes");
  expect(await content()).toEqual({ "p/a": "new", "p/b": "", "p/.hidden": "key", "p/held": "alive" });
  expect(await person.run("synod kv apply p/ d --prune")).toContain("There is nothing to apply.");
});

it("refuses a wrong directory or prefix, and changes nothing", async () => {
  const files = { "empty/.gitkeep": "", "other/x": "", "large/a": Buffer.alloc(MAX_VALUE_BYTES + 1), "pipe/a": "" };
  const { person, path, content } = await atWork({ "p/a": "1" }, files);
  execFileSync("mkfifo", [path("pipe/b")]);
  for (const [words, code, message] of [
    ["p/ d/empty", 1, "would delete them all"],
    ["p/ d/other", 1, "would delete them all"],
    ["p/ d/misspelt", 1, "Cannot read d/misspelt"],
    ["p/ d/other/x", 1, "Cannot read"],
    ["p/ d/large", 1, "larger than a value"],
    ["p/ d/pipe", 1, "must be a plain file"],
    ["p d/other", 2, 'must end with "/"'],
    ["./d/other/ d/other", 2, "looks like a path"],
    ['"" d/other', 2, 'must end with "/"'],
  ] as const)
    expect(await person.run(`synod kv apply --prune --yes ${words}`, code)).toContain(message);
  expect(await content()).toEqual({ "p/a": "1" });
});

const EXPORT = '{"key":"p/a","value":"new"}\n{"key":"p/b","value":"new"}\n{"exportedKeys":2,"revision":1}';

it.for(["apply p/ d", "import d/.export", "revert p/ --revision 3"])(
  "%s has a diff, a dry run and one transaction, and stops at a hotfix",
  async (words) => {
    const files = { a: "new", b: "new", ".export": EXPORT };
    const { client, person, content, revisions } = await atWork({ "p/a": "new", "p/b": "new" }, files);
    await client.transaction({ then: [{ delete: "p/a" }, { put: "p/b", value: "old" }] });
    const before = fs.globSync("**/*.jsonl", { cwd: join(person.directory, ".synod") });
    expect(await person.run(`synod kv ${words} --dry-run`)).toMatch(/\/dev\/null\n\+\+\+ b\/p\/a[^]*-old\n.*\n\+new/);
    expect(fs.globSync("**/*.jsonl", { cwd: join(person.directory, ".synod") })).toEqual(before);
    const output = await person.answer(`synod kv ${words}`, () => client.put("p/b", "hotfix"), 21);
    expect(output).toMatch(/Somebody changed "p\/b".*\n.*after 0 of 2 keys/);
    expect(await content()).toEqual({ "p/b": "hotfix" });
    await person.run(`synod kv ${words} --yes`);
    expect([await content(), await revisions()]).toEqual([{ "p/a": "new", "p/b": "new" }, 1]);
    execFileSync("git", ["init", "-q"], { cwd: person.directory });
    expect(await person.run("git status --porcelain")).not.toContain(".synod");
  },
);

it("writes what it has shown, even if a file changes during the question", async () => {
  const { person, path, content } = await atWork({}, { a: "shown" });
  await person.answer("synod kv apply p/ d", async () => fs.writeFileSync(path("a"), "later"));
  expect(await content()).toEqual({ "p/a": "shown" });
});

it("leaves no key in the way of a file, and says how to undo --prune", async () => {
  const keys = { "p/a": "1", "p/b/c": "1", "p/same": "" };
  const { person, content } = await atWork(keys, { "a/x": "2", b: "2", same: "" });
  expect(await person.run("synod kv apply p/ d --yes", 1)).toContain('"p/a" has no file, and one name');
  const [undo] = /synod kv revert.*/.exec(await person.run("synod kv apply p/ d --yes --prune")) ?? [];
  expect(await content()).toEqual({ "p/a/x": "2", "p/b": "2", "p/same": "" });
  // The store of this test belongs to no cluster.
  await person.run(`${undo?.replace("--if-cluster ''", "")} --yes`);
  expect(await content()).toEqual(keys);
});

it("a digest outlasts a compaction, but no change of a key or a file", async () => {
  const { client, person, path, content } = await atWork({ "p/a": "1", "p/b": "1", "p/c": "" }, { a: "2", b: "1" });
  const [, digest] = /^Digest: (.*)$/m.exec(await person.run("synod kv diff p/ d", 22)) ?? [];
  const line = `synod kv apply p/ d --yes --if-digest ${digest}`;
  for (const key of ["p/a", "p/b"]) {
    await client.put(key, "hotfix");
    expect(await person.run(line, 21)).toContain("not the one of --if-digest");
    await client.compact((await client.put(key, "1")).revision);
  }
  for (const other of ["3", "1"]) {
    fs.writeFileSync(path("a"), other);
    await person.run(line, 21);
  }
  fs.writeFileSync(path("a"), "2");
  await person.run(line);
  expect(await content()).toEqual({ "p/a": "2", "p/b": "1", "p/c": "" });
});

it.for([
  [128, "", 1],
  [129, "", 2],
  [3, "x".repeat(600_000), 1],
  [4, "x".repeat(600_000), 2],
] as const)("says so first if the files need several transactions: %#", async ([files, value, transactions]) => {
  const { person, revisions } = await atWork({}, numbered(files, value));
  const output = await person.run("synod kv apply p/ d --yes > diff");
  expect([output.includes("too much for one transaction"), await revisions()]).toEqual([
    transactions > 1,
    transactions,
  ]);
});

it("keeps a large plan in a temporary file", async () => {
  const files = numbered(20, "\0".repeat(1_000_000));
  const { person, path } = await atWork({}, files);
  expect(await person.run("synod kv apply p/ d --yes", 1)).toContain("see TMPDIR");
  await person.run("env TMPDIR=. synod kv apply p/ d --dry-run");
  await person.run("env SYNOD_REVERT_DIR=volume synod kv apply p/ d --yes");
  await person.run("synod kv diff p/ d");
  expect([fs.readdirSync(path("..")), fs.readdirSync(path("../volume"))]).toEqual([["d", "synod", "volume"], []]);
});

it("an import reads by pages, needs no disk for its input, and refuses a repeated key", async () => {
  const lines = Object.entries(numbered(1_000)).map(([key, value]) => JSON.stringify({ key, value }));
  const fileOf = (all: string[]) => `${all.toSorted().join("\n")}{"exportedKeys":${all.length},"revision":1}`;
  const { person, service } = await atWork({}, { once: fileOf(lines), twice: fileOf([...lines, `${lines[7]}`]) });
  expect(await person.run("synod kv import d/twice", 1)).toContain('has the key "k7" twice');
  const before = service.requests;
  expect(await person.run("synod kv import < d/once")).toMatch(/several steps.\nImported 1000 keys/);
  expect(service.requests - before).toBeLessThan(30);
});

it("what an import takes from Consul can be exported as files", async () => {
  const entries = [
    ["p/", ""],
    ["p/a/", ""],
    ["p/a/b", "YQ=="],
  ].map(([key, value]) => ({ key, value, flags: 0, namespace: "n" }));
  const { person, content } = await atWork({}, { file: JSON.stringify(entries) });
  expect(await person.run("synod kv import d/file")).toMatch(
    /namespace.*\n.*2 keys with which Consul marks.*\nImported 1 key.\n$/,
  );
  expect(await content()).toEqual({ "p/a/b": "a" });
  await person.run("synod kv export p/ --dir e");
  expect(await person.run("synod kv export p/ --dir d/file", 1)).toContain("is a file, not a directory");
  expect(await person.run("synod kv revert p/ --undo e", 1)).toContain("e is a directory");
});

it("an import finds the keys that lie far apart in the cluster", async () => {
  const file = '{"key":"k9","value":"9"}{"key":"k0","value":"0"}{"exportedKeys":2,"revision":1}';
  const { person } = await atWork(numbered(10), { file });
  expect(await person.run("synod kv import d/file")).toBe("Imported 0 keys. Found 2 with that value already.\n");
});

it("on a full cluster, a revert deletes first, and an apply changes nothing", async () => {
  const { client, service, person, content } = await atWork({ "p/a": "good" }, { a: "good" });
  await client.transaction({ then: ["p/a", "p/filler"].map((put) => ({ put, value: "bad" })) });
  const write = service.write.bind(service);
  service.write = (command, done) => {
    if (service.state.counts.keys < 2 || !Buffer.from(command).includes("good")) return write(command, done);
    done(new SynodError("SYNOD_ERR_NO_SPACE"));
  };
  expect(await person.run("synod kv apply p/ d --prune --yes", 1)).toMatch(/NO_SPACE.*\n.*after 0 of 2/);
  expect(await person.run("synod kv revert p/ --revision 2 --yes")).toContain("so this deletes first");
  expect(await content()).toEqual({ "p/a": "good" });
});
