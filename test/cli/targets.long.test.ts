// Walks every command that restores, reverts, chooses or deletes. Each gets input that is meant for another target,
// and a place that holds nothing. It must then refuse and change nothing, and its advice must work as printed.
import { chmodSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import type { Command } from "commander";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { buildProgram } from "./build-program.ts";
import { startCluster } from "../../src/local/testing/index.ts";
import { commandsBelow } from "../../tools/reference/cli.ts";
import { freePorts } from "../harness/free-ports.ts";
import { ArchivedCluster } from "../backup/archive/archived-cluster.ts";
import { end } from "../backup/archiver/archiving.ts";
import { Person, undoLines } from "../kv/revert/person.ts";
import { put } from "../store/helpers.ts";

const [staging, production] = await Promise.all([startCluster(), startCluster()]);
afterAll(() => Promise.all([staging.close(), production.close()]));
const [STAGING, PRODUCTION] = [staging, production].map(({ endpoints }) => `SYNOD_ENDPOINT=${endpoints[0]}`);
const ids = { staging: "", production: "" };
const pairsOf = async ({ client }: typeof staging): Promise<string[]> =>
  (await Readable.from(client.list("p/")).toArray()).map(({ key, value }) => `${key}=${value}`);

/** Without these capabilities, root cannot read a file of mode 0 either. */
const UNPRIVILEGED = process.getuid?.() === 0 ? "setpriv --bounding-set=-dac_override,-dac_read_search " : "";
const NEW_MEMBER = "--data new --name a --address a:1";

beforeAll(async () => {
  for (const [name, { client }] of Object.entries({ staging, production })) {
    for (const key of ["p/a", "p/b", "p/gone"]) await client.put(key, name);
    await client.delete("p/gone");
    ids[name as keyof typeof ids] = (await client.status()).cluster ?? "";
  }
});

/** A person whose shell points to production, with files from staging and places that hold nothing. */
async function atWork(): Promise<Person> {
  const person = new Person({ SYNOD_ENDPOINT: production.endpoints.join() });
  mkdirSync(join(person.directory, "empty"));
  mkdirSync(join(person.directory, "theirs"));
  writeFileSync(join(person.directory, "theirs/dev.json.bak"), "somebody else's");
  writeFileSync(join(person.directory, "theirs/n1.log"), "somebody else's");
  writeFileSync(join(person.directory, "no-keys"), '{"exportedKeys":0,"revision":1}\n');
  writeFileSync(join(person.directory, "export"), '{"key":"p/a","value":"staging"}\n{"exportedKeys":1,"revision":1}\n');
  return person;
}

/** The names and contents of all files below the directories. */
function filesIn(...directories: string[]): string[] {
  const paths = directories.flatMap((directory) => globSync(`${directory}/**`)).sort();
  return paths.map((path) => `${path} ${statSync(path).isFile() ? readFileSync(path, "hex") : ""}`);
}

/** An archive with a cluster of 50 keys, and a reinstalled one that has a single key. */
async function reinstalled() {
  const lost = new ArchivedCluster();
  await lost.backup();
  for (let key = 0; key < 50; key++) lost.apply(put(`p/${key}`, "archived"));
  await lost.segment();
  const fresh = new ArchivedCluster(lost.store, "b");
  await fresh.archive("Bs");
  return { lost, fresh, archive: lost.store.locate("") };
}

/** ARCHIVE stands for the archive of `reinstalled`. Each row has the command, its arguments, and the refusal. */
const REFUSALS: readonly (readonly [string, string, RegExp])[] = [
  ["kv revert", "p/ --yes --revision 3 --archive ARCHIVE", /nothing of cluster/],
  ["kv revert", "p/ --yes --revision 3 --archive empty", /empty is empty/],
  ["kv revert", "p/ --yes --undo export", /use `synod kv import`/],
  ["kv revert", "typo/ --yes --revision 3", /No key has the prefix "typo\/"/],
  ["kv import", "export", /-production\n.*\n\+staging\n[^]*--yes/],
  ["kv import", "no-keys --yes", /has no keys/],
  ["kv apply", "p/ empty --prune --yes", /would delete them all/],
  ["kv apply", "p/ theirs --prune --yes", /would delete them all/],
  ["kv apply", "p/ theirs", /\+somebody else's[^]*--yes/],
  ["kv del", "--prefix ''", /must not be empty/],
  ["compact", "999999", /SYNOD_ERR_FUTURE_REVISION/],
  ["lease revoke", "abc", /SYNOD_ERR_\w*LEASE/],
  ["member remove", "nobody", /SYNOD_ERR_NO_SUCH_MEMBER/],
  ["member replace", "nobody 127.0.0.1:1", /SYNOD_ERR_NO_SUCH_MEMBER/],
  ["member reset", "0".repeat(32), /SYNOD_ERR_\w+/],
  ["backup list", "export", /is a file, but an archive is a directory/],
  ["backup choose", `export --yes --cluster ${"a".repeat(32)}`, /is a file, but an archive is a directory/],
  ["backup list", "empty", /empty is empty/],
  ["backup list", "theirs", /nothing that an archiver/],
  ["backup check", "empty", /empty is empty/],
  ["backup choose", `empty --yes --cluster ${"a".repeat(32)}`, /empty is empty/],
  ["backup choose", `ARCHIVE --yes --cluster ${"c".repeat(32)}`, /nothing of cluster c/],
  ["backup choose", `ARCHIVE --cluster ${"b".repeat(32)}`, /gives:\n- b.*with 1 key\n.*\n- a.*with 50 keys\n.*--yes/],
  ["backup restore", `empty ${NEW_MEMBER}`, /empty is empty/],
  ["backup restore", `ARCHIVE ${NEW_MEMBER}`, /several timelines/],
  ["backup restore", `ARCHIVE --cluster ${"a".repeat(32)} ${NEW_MEMBER.replace("new", "theirs")}`, /files in/],
  ["import", `--from-etcd no-keys ${NEW_MEMBER}`, /SYNOD_ERR_\w+/],
  ["recover", "--data empty --yes", /no member data/],
  ["fork export", "--data empty", /no member data/],
  ["dev up", "--fresh --data theirs", /did not create them/],
  ["dev remove", "n1 --data empty", /SYNOD_ERR_\w+/],
];

/** These replace or delete no stored keys, history or backups. `backup job` serves the tests in test/e2e. */
const OTHERS = `kv get, kv put, kv list, kv txn, kv export, kv diff, kv history, watch, lock,
  elect, locks, register, lease grant,
  lease renew, lease list, usage, status, check, chaos, dev list, dev add, dev stop, dev kill, dev pause, dev resume,
  dev start, completion, node, etcd, member list, member add, member promote, member move, member transfer-leadership,
  backup save, backup run, backup forget, backup job, fork clear, controller, view, secure init,
  secure add-token, secure renew`.split(/,\s+/);

const leaves = commandsBelow(buildProgram()).filter(({ commands }) => commands.length === 0);
const nameOf = (command: Command): string =>
  (command.parent ? `${nameOf(command.parent)} ${command.name()}` : "").trim();

/** Every option that an output names must exist for the command that printed it. */
function expectOwnOptions(name: string, output: string): void {
  const own = leaves.find((command) => nameOf(command) === name)?.options.map(({ long }) => long);
  expect(own, output).toEqual(expect.arrayContaining(output.match(/(?<=\s)--(?!help|-)[a-z-]+/g) ?? []));
}

it("covers every command", () => {
  expect([...new Set([...REFUSALS.map(([name]) => name), ...OTHERS])].sort()).toEqual(leaves.map(nameOf).sort());
});

it.each(REFUSALS)("synod %s %s refuses, and changes nothing", async (name, words, refusal) => {
  const [person, { archive }] = [await atWork(), await reinstalled()];
  const state = async () => [
    (await production.client.range("", { only: "count" })).revision,
    // A restore or an import that fails leaves its note, so that no member starts empty.
    filesIn(archive, join(person.directory, "new"), join(person.directory, "theirs/{n1.log,dev.json.bak}")).filter(
      (file) => !/\/new(\/restoring\.json)? /.test(file),
    ),
    readFileSync(join(person.directory, "theirs/n1.log"), "utf8"),
  ];
  const before = await state();
  const program = person.start(`synod ${name} ${words.replace("ARCHIVE", archive)} 2>&1`);
  expect(await program.ended, program.output).toBeGreaterThan(0);
  expect(program.output).toMatch(refusal);
  expectOwnOptions(name, program.output);
  expect(await state()).toEqual(before);
});

describe("a line that staging has printed", () => {
  const inStaging = (person: Person, line: string) => person.run(`env ${STAGING} ${line}`);

  it.each([
    ["kv del", async (person: Person) => undoLines(await inStaging(person, "synod kv del --prefix p/"))[0]],
    [
      "kv history",
      async (person: Person) =>
        `${/synod kv revert .*/.exec(await inStaging(person, "synod kv history p/"))?.[0].replace("BEFORE", "3")} --yes`,
    ],
    [
      "kv revert",
      async (person: Person) => undoLines(await inStaging(person, "synod kv revert p/ --revision 2 --yes"))[0],
    ],
  ])("after %s works there, and is refused by production", async (_, print) => {
    const person = await atWork();
    const [line, before] = [await print(person), await pairsOf(production)];
    const refusal = await person.run(`env ${PRODUCTION} ${line}`, 1);
    if (!line?.includes("--undo"))
      expect(await person.run(`env ${PRODUCTION} ${line} --archive empty`, 1)).toBe(refusal);
    expect(refusal).toMatch(new RegExp(`^SYNOD_ERR_OTHER_CLUSTER.*${ids.staging}.*${ids.production}`));
    expectOwnOptions("kv revert", refusal);
    expect(await pairsOf(production)).toEqual(before);
    await inStaging(person, `${line}`);
    expect(await pairsOf(staging)).toEqual(["p/a=staging", "p/b=staging"]);
  });

  it("copies keys on purpose, with the option that the refusal names", async () => {
    const person = await atWork();
    const [line] = undoLines(await inStaging(person, "synod kv revert p/ --revision 2 --yes"));
    const [option] = /--cluster \w+/.exec(await person.run(`${line}`, 1)) ?? [];
    const [undo] = undoLines(await person.run(`${line} ${option}`));
    expect(await pairsOf(production)).toEqual(["p/a=production", "p/b=staging"]);
    await person.run(`${undo}`);
    await person.answer("synod kv import export");
    expect(await pairsOf(production)).toEqual(["p/a=staging", "p/b=production"]);
    expect(await person.run("synod kv import export")).toBe("Imported 0 keys. Found 1 with that value already.\n");
  });
});

it("records a choice only after the person agrees", async () => {
  const [person, { archive, lost, fresh }] = [await atWork(), await reinstalled()];
  const line = `synod backup choose ${archive} --cluster ${fresh.cluster}`;
  await person.answer(line, undefined, 1, "n");
  await expect(lost.read()).rejects.toThrow("several timelines");
  await person.answer(line);
  expect((await lost.read()).timeline).toBe(fresh.cluster);
});

it("recovers no directory against the archive of other clusters, and advises only its own options", async () => {
  const [person, { archive, lost }] = [await atWork(), await reinstalled()];
  await person.run(`synod backup restore ${archive} --cluster ${lost.cluster} ${NEW_MEMBER}`);
  const refusal = await person.run(`synod recover --data new --archive ${archive} --yes`, 1);
  expect(refusal).toMatch(/nothing of cluster .* leave out --archive/);
  expectOwnOptions("recover", refusal);
});

it("names the later cluster that a restore or a recovery of an earlier one leaves out", async () => {
  const [person, { archive, lost, fresh }] = [await atWork(), await reinstalled()];
  await fresh.choose();
  const restored = await person.run(`synod backup restore ${archive} --cluster ${lost.cluster} ${NEW_MEMBER}`);
  expect(restored).toContain(`Warning: This leaves out cluster ${fresh.cluster} (last write: revision 3 `);
  const cluster = /Created cluster (\w+)/.exec(restored)?.[1];
  await Object.assign(new ArchivedCluster(lost.store), { cluster }).archive("Bs");
  expect(await person.run(`synod recover --data new --archive ${archive}`, 1)).toMatch(
    new RegExp(`At risk:[^]*- This leaves out cluster ${fresh.cluster}`),
  );
});

it("works with a warning while the files of a dead cluster are unreadable", async () => {
  const [person, { archive, lost }] = [await atWork(), await reinstalled()];
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  await person.run(
    `synod backup restore ${archive} --cluster ${lost.cluster} --data live --name a --address ${address}`,
  );
  for (const path of globSync(`${archive}/**/*.{backup,segment}`)) chmodSync(path, 0);
  const unprivileged = `${UNPRIVILEGED}env SYNOD_ENDPOINT=${address} synod`;
  const member = person.start(`synod node --name a --data live --listen ${address}`);
  await using client = production.connect({ endpoints: [address], timeoutMs: 60_000 });
  await client.put("started", "");
  const archiver = person.start(`${unprivileged} backup run ${archive}`);
  await archiver.says(/Saved and checked[^]*unreadable|unreadable[^]*Saved and checked/);
  const { revision } = await client.put("p/live", "1");
  const { cluster } = await client.status();
  const status = async () => (await client.status()).archive;
  await expect.poll(status, { timeout: 30_000 }).toMatchObject({ revision, error: null, choose: null });
  expect((await status())?.warning).toContain("unreadable");
  expect(await end(archiver)).toBe(0);
  expect(archiver.output).not.toMatch(/Cannot (keep|prune|archive)/);
  await client.delete("p/live");

  const revert = `kv revert p/ --yes --revision ${revision} --archive ${archive}`;
  for (const words of [
    `backup list ${archive}`,
    `backup check ${archive}`,
    `backup restore ${archive} ${NEW_MEMBER}`,
    revert,
  ])
    expect(await person.run(`${unprivileged} ${words}`), words).toMatch(/Warning: .* unreadable/);
  await person.run(`${unprivileged} backup choose ${archive} --cluster ${cluster} --yes`);
  expect(await person.run(`${unprivileged} backup check ${archive} --cluster ${lost.cluster}`, 1)).toContain("EACCES");
  expect(await person.run(`${unprivileged} backup forget`)).toContain(`has forgotten ${archive}`);

  // The cluster does need its own full backup.
  const [own = ""] = globSync(`${archive}/${cluster}*.backup`);
  chmodSync(own, 0);
  await person.run(`${unprivileged} backup check ${archive}`, 1);
  const repairing = person.start(`${unprivileged} backup run ${archive}`);
  // One failed read may be transient, so only the second attempt takes a backup.
  await repairing.says(/Saved and checked|attempt 2|would not give/);
  await end(repairing, "SIGKILL");
  expect(repairing.output).toMatch(/because a restore needs an unreadable file\.\n\S+ Saved and checked/);
  chmodSync(own, 0o600);
  await end(member);
  await person.run(`${unprivileged} recover --data live --archive ${archive} --yes`);
});
