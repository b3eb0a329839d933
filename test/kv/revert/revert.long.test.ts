import { globSync, mkdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterAll, beforeEach, expect, it, onTestFinished } from "vitest";
import { MAX_VALUE_BYTES } from "../../../src/api/numbers.ts";
import { shellWord } from "../../../src/base/text/printable.ts";
import type { Entry } from "../../../src/index.ts";
import { startCluster } from "../../../src/local/testing/index.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { end } from "../../backup/archiver/archiving.ts";
import { holdRecipes } from "../../console/recipes.ts";
import { ca, FILES, secret, SecureCluster } from "../../security/access/secure-cluster.ts";
import { Person, undoLines } from "./person.ts";

const cluster = await startCluster();
const { client } = cluster;
const url = cluster.endpoints.join(",");
afterAll(() => cluster.close());
beforeEach(async () => void (await client.delete({ allKeys: true }, { ownKeys: true })));

const somebody = (): Person => new Person({ SYNOD_ENDPOINT: url });
const entries = (): Promise<Entry<Buffer>[]> => Readable.from(client.bytes().list("", { ownKeys: true })).toArray();
const pairs = async (): Promise<string[][]> => (await entries()).map(({ key, value }) => [key, value.toString("hex")]);
const now = async (): Promise<number> => (await client.range("", { only: "count" })).revision;
const compact = async (): Promise<void> => client.compact(await now());
const fill = (count: number) =>
  Promise.all(Array.from({ length: count }, (_, n) => client.put(`p/${10_000 + n}`, `${n}`)));

it("shows the difference, reverts any bytes, and undoes that without the history", async () => {
  const person = somebody();
  await client.bytes().put(Buffer.from("p/\xff", "latin1"), Buffer.alloc(MAX_VALUE_BYTES, 0xfe));
  const long = "x".repeat(100);
  for (const [key, value] of Object.entries({ "p/\u001B[2J": "\u009B\n", "p/empty": "", "p/long": `${long}old` }))
    await client.put(key, value);
  const [before, revision] = [await pairs(), await now()];
  await client.delete({ prefix: "p/" });
  for (const key of ["p/long", "p/new", "q"]) await client.put(key, key === "p/long" ? `${long}new` : "1");
  const after = await pairs();
  const line = `synod kv revert p/ --revision ${revision}`;

  const preview = await person.run(line, 1);
  expect(preview).toContain(String.raw`+++ b/p/\x1b[2J
@@ -0,0 +1,1 @@
+\u{9b}
--- /dev/null
+++ b/p/empty
--- a/p/long
+++ b/p/long
@@ -1,1 +1,1 @@
-${long}new
\ No newline at end of file
+${long}old
\ No newline at end of file
--- a/p/new
+++ /dev/null
@@ -1,1 +0,0 @@
-1
\ No newline at end of file
--- /dev/null
+++ b/base64:cC//
Binary values differ: 0 → ${MAX_VALUE_BYTES} bytes
`);
  expect(preview).toContain("again with --yes");
  await person.answer(line, undefined, 1, "n");
  expect(await pairs()).toEqual(after);

  const output = await person.run(`${line} --yes`);
  expect(await pairs()).toEqual([...before, ["q", "31"]]);
  expect(await person.run(line)).toContain("There is nothing to revert.");
  expect(globSync(join(person.directory, ".synod/reverts/*/*")).map((file) => statSync(file).mode & 0o777)).toEqual([
    0o600,
  ]);

  await client.put("p/a-later", "1");
  await compact();
  expect(await person.run(`${undoLines(output)[0]}`.replace(" p/ ", " q/ "), 1)).toContain("outside this prefix");
  await person.run(`${undoLines(output)[0]}`);
  expect(await pairs()).toEqual([["p/a-later", "31"], ...after]);
});

it.each(["p/", "it's $HOME/", "-\u001B\n'\\/"])("a delete of %j prints the command that undoes it", async (prefix) => {
  const person = new Person({});
  await client.put(`${prefix}a`, "1");
  const output = await person.run(`synod --endpoint ${url} kv del --prefix -- ${shellWord(prefix)}`);
  expect(output).not.toContain("\u001B");
  await client.put(`${prefix}b`, "2");
  expect(await person.run(`${undoLines(output)[0]}`)).toContain("It skips 1 key that somebody wrote since");
  expect(await pairs()).toEqual([
    [`${prefix}a`, "31"],
    [`${prefix}b`, "32"],
  ]);
});

it("finds somebody else's delete behind many later writes", async () => {
  await fill(30);
  await compact();
  const { revision } = await client.delete({ prefix: "p/" });
  await fill(200);
  await client.put("p/leased", "", { ttlMs: 60_000 });
  await client.delete("p/leased");
  await client.put("q", "");
  const output = await somebody().run("synod kv history p/");
  expect(output).toMatch(
    new RegExp(`^revision ${revision}\n.*\n.*\n\n    deleted p/10000$[^]*in all 30 deleted$`, "m"),
  );
  expect(output).toMatch(new RegExp(`Found 204 writes .* begins at revision ${revision - 1},`));
});

it("leaves locks, scheduled jobs and leased keys alone, in both directions", async () => {
  const person = somebody();
  const { id: lease } = await client.grantLease({ ttlMs: 3_600_000 });
  await client.put("leased-later", "1");
  const empty = await now();
  await holdRecipes(client, 2, 1);
  await person.run("synod lock --once-in 1h nightly -- true");
  for (const key of [`etcd-lock/${lease}`, "leased-later"]) await client.put(key, "2", { lease });
  const [held, revision] = [await entries(), await now()];
  expect(held.map(({ key }) => key)).toContain("nightly.last-tick~synod");
  const output = await person.run(`synod kv revert "" --all-keys --yes --revision ${empty} --limit 100`);
  expect(output).toContain(`It skips ${held.length} keys`);
  expect(output).toContain('"leased-later"');
  expect(await entries()).toEqual(held);

  await client.delete({ allKeys: true }, { ownKeys: true });
  await client.put("leased-later", "3");
  expect(await person.run(`synod kv revert "" --all-keys --revision ${revision}`)).toContain("nothing to revert");
});

it.each([
  ["created", "p/10149", () => client.put("p/10149", "theirs")],
  ["changed", "p/10148", () => client.put("p/10148", "theirs")],
  ["deleted", "p/10148", () => client.delete("p/10148")],
])("stops at a key that somebody %s after the preview, and goes on without the history", async (verb, key, write) => {
  const person = somebody();
  await fill(150);
  const [before, line] = [await pairs(), `synod kv revert p/ --revision ${await now()}`];
  await client.delete({ prefix: "p/" });
  await client.put("p/10148", "");
  const output = await person.answer(line, () => write().then(compact), 21);
  expect(output).toContain(`Somebody ${verb} "${key}" after the comparison`);
  expect(undoLines(output)).toEqual([expect.not.stringContaining("--yes")]);
  expect(output).toContain("stopped after 128 of 150 keys");
  expect((await client.get(key))?.value).toBe(verb === "deleted" ? undefined : "theirs");
  expect(await person.run(`${line} --yes`)).toContain("Reverted 22 keys.");
  expect(await pairs()).toEqual(before);
});

it("undoes only the keys that a stopped revert has written", async () => {
  const person = somebody();
  await fill(150);
  const line = `synod kv revert p/ --revision ${await now()}`;
  await client.delete({ prefix: "p/" });
  await client.put("p/new", "the revert deletes this first");
  const output = await person.answer(line, () => client.put("p/10149", "theirs"), 21);
  expect(await person.run(`${undoLines(output)[0]} --yes`)).toContain("Reverted 129 keys.");
  expect((await entries()).map(({ key }) => key)).toEqual(["p/10149", "p/new"]);
});

it.each(["SIGINT", "SIGHUP"] as const)("undoes no key that a revert has not reached before %s", async (signal) => {
  const person = somebody();
  await fill(20_000);
  const line = `synod kv revert p/ --yes --revision ${await now()}`;
  const { revision } = await client.delete({ prefix: "p/" });
  const first = person.start(line);
  for await (const _ of client.watch("p/", { from: revision + 1 })) break;
  first.child.kill(signal);
  // Under npx, Ctrl-C arrives twice.
  setTimeout(() => first.child.kill(signal), 20);
  expect(await first.ended).toBe(signal);
  await client.put("p/29999", "theirs");
  await person.run(`${undoLines(first.output)[0]}`);
  expect((await entries()).map(({ key }) => key)).toEqual(["p/29999"]);
});

it.each(["SIGINT", "SIGKILL"] as const)("can be repeated and undone after %s", async (signal) => {
  const person = somebody();
  await fill(5_000);
  const [before, line] = [await pairs(), `synod kv revert p/ --yes --revision ${await now()}`];
  const { revision } = await client.delete({ prefix: "p/" });
  const first = person.start(line);
  for await (const _ of client.watch("p/", { from: revision + 1 })) break;
  first.child.kill(signal);
  expect(await first.ended).toBe(signal);
  expect(/stopped after at least \d+ of 5000/.test(first.output)).toBe(signal === "SIGINT");
  await compact();
  const output = await person.run(line);
  expect(await pairs()).toEqual(before);
  for (const undo of undoLines(output)) await person.run(undo);
  expect(await pairs()).toEqual([]);
});

it("does not claim to know the outcome of a write that got no answer", async () => {
  const person = somebody();
  await fill(5_000);
  const [before, line] = [await pairs(), `synod kv revert p/ --yes --revision ${await now()}`];
  const { revision } = await client.delete({ prefix: "p/" });
  const output = person.run(line, 1);
  for await (const _ of client.watch("p/", { from: revision + 1 })) break;
  await cluster.pause("n1");
  expect(await output.finally(() => cluster.resume("n1"))).toMatch(/OUTCOME_UNKNOWN.*stopped after at least \d+ of/s);
  await now();
  await person.run(line);
  expect(await pairs()).toEqual(before);
});

it("writes nothing to a cluster that replaces the one of its preview", async () => {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const person = new Person({ SYNOD_ENDPOINT: address });
  const found = async (data: string) => {
    const member = person.start(`synod node --name a --data ${data} --without-key --peers a=${address}`);
    await using writer = cluster.connect({ endpoints: [address], timeoutMs: 60_000 });
    await writer.put("p/a", data);
    return member;
  };
  const first = await found("first");
  const replace = () => end(first, "SIGKILL").then(() => found("second"));
  expect(await person.answer("synod kv revert p/ --revision 1", replace, 1)).toContain("SYNOD_ERR_OTHER_CLUSTER");
  expect(await person.run("synod kv get p/a")).toBe("second");
});

it("needs only the permissions for its prefix, and frees its quota before it uses it", async () => {
  const secure = await SecureCluster.create(FILES);
  onTestFinished(() => secure.members.remove());
  await secure.start(["a"]);
  await secure.bootstrap();
  const small = secure.client(secret("small"));
  const all = secure.client(secret("all"));
  await small.put("small/z", "");
  const { revision } = await small.put("small/a", "v".repeat(800));
  await small.delete("small/a");
  // These keys would put the writes of `a` and `z` into different transactions.
  for (let n = 0; n < 150; n++) await all.put(`small/m${n}`, "");
  await all.put("small/z", "v".repeat(800));
  const person = new Person({ SYNOD_ENDPOINT: secure.url, SYNOD_CREDENTIALS: "small" });
  mkdirSync(join(person.directory, "small"));
  writeFileSync(join(person.directory, "small/ca.crt"), ca.cert);
  writeFileSync(join(person.directory, "small/token"), secret("small"));
  expect(await person.run("synod kv history small/")).toContain("small/a");
  expect(await person.run(`synod kv revert s --yes --revision ${revision}`, 1)).toMatch(/^SYNOD_ERR_FORBIDDEN/);
  const line = `synod kv revert small/ --yes --revision ${revision}`;
  expect(await person.run(`${line} --only-deleted`, 1)).toMatch(/SYNOD_ERR_QUOTA.*after 0 of 1 key/s);
  expect(await person.run(line)).toContain("Reverted 152 keys.");
});

it("refuses wrong input, and changes nothing", async () => {
  const person = somebody();
  const revision = await now();
  await client.put("p/a", "1");
  writeFileSync(join(person.directory, "cut"), '{"key":"p/a"}\n');
  for (const [words, code, message] of [
    [`"" --revision ${revision}`, 2, "--all-keys"],
    ["p/", 2, "synod kv history"],
    [`p/ --revision ${revision + 9}`, 1, "SYNOD_ERR_FUTURE_REVISION"],
    [`p/ --revision ${revision} --directory cut`, 1, "see --directory"],
    [`p/ --revision ${revision} --lock-key lost --fencing-token 1`, 21, "SYNOD_ERR_LOCK_LOST"],
    ["p/ --undo cut", 1, "incomplete"],
    ["p/ --undo missing", 1, "Cannot read missing"],
  ] as const)
    expect(await person.run(`synod kv revert --yes ${words}`, code)).toContain(message);
  expect(await now()).toBe(revision + 1);
});
