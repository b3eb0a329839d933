// Never edit the fixtures of a released version to make this pass: users have such data.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { ALL_BYTES, connect, type Contents, PARTS, readContents, RULES, writeOnce } from "../fixtures/contents.ts";
import { contentsFile, dataFile, versionsWithFixtures } from "../../tools/release/fixtures.ts";
import { keyDir, NAMES, startMembers, type Urls } from "../fixtures/members.ts";
import { PLAIN_DATA, startDiary } from "../fixtures/replica.ts";
import { SeparateMembers, synod } from "../harness/process/separate-members.ts";
import { run } from "../../tools/programs.ts";

/** Data must not expire while it lies on a disk. */
const TEN_YEARS_LATER = {
  NODE_OPTIONS: `--import="data:text/javascript,const { now } = Date; Date.now = () => now() + 3650 * 86400000"`,
};

async function unpack(version: string, ...names: string[]): Promise<SeparateMembers> {
  const members = await SeparateMembers.create({ env: TEN_YEARS_LATER });
  onTestFinished(() => members.remove());
  await run("tar", ["-xzf", dataFile(version), ...names], { cwd: members.directory });
  return members;
}

/** Lets the test in anonymously, although the data has access rules and etcd's authentication is enabled. */
function open(members: SeparateMembers): void {
  writeFileSync(join(keyDir(members), "access.json"), JSON.stringify({ clients: "Accept", rules: [] }));
}

/** The old data does not only look right. Its locks lock, its retries are known, and its leases end. */
async function expectToGoOn({ url }: Urls, { keys, revision }: Contents): Promise<void> {
  await using client = connect(url);
  for (const part of PARTS) {
    const old = (name: string) => keys.find(({ key }) => key === `${part}/${name}`);
    const own = client.namespace(part);
    expect((await own.bytes().get(Uint8Array.of(0, 255)))?.value).toEqual(ALL_BYTES);
    expect((await writeOnce(client, part)).revision).toBe(old("once")?.modRevision);
    await expect(own.withLock("lock", () => {}, { waitMs: 0 })).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_HELD" });
    const revoked = await client.revokeLease(String(old("leased")?.lease));
    expect(revoked.revision).toBeGreaterThan(revision);
    expect(await own.get("leased")).toBeNull();
  }
}

describe.each(versionsWithFixtures())("the data of version %s", (version) => {
  const saved: { store: Contents; replica: number[][] } = JSON.parse(readFileSync(contentsFile(version), "utf8"));
  const { store } = saved;

  it("starts as a cluster of three members", async () => {
    const members = await unpack(version, ...NAMES);
    open(members);
    const all = await startMembers(members, NAMES);
    for (const urls of all) expect(await readContents(urls, store.revision)).toMatchObject(store);
    await expectToGoOn(all[0] as Urls, store);
  });

  it.each(["full.backup", "archive"])("is restored from %s, with its access rules", async (source) => {
    const members = await unpack(version, source);
    const flags = ["--name", "a", "--data", "a", "--address", "a.invalid:7400", "--key-dir", keyDir(members)];
    const { code, output } = await synod(["backup", "restore", source, ...flags], TEN_YEARS_LATER, members.directory);
    expect(code, output).toBe(0);
    const access = join(keyDir(members), "access.json");
    expect(JSON.parse(readFileSync(access, "utf8")).rules).toEqual(RULES);
    open(members);
    const [urls] = (await startMembers(members, ["a"])) as [Urls];
    // A restore compacts the history, so that no old watch can go on.
    expect(await readContents(urls, 0)).toMatchObject({ ...store, revision: 0, history: [] });
    await expectToGoOn(urls, store);
  });

  it("starts as a replica of a user's state machine", async () => {
    await using replica = await startDiary((await unpack(version, "replica")).directory);
    expect(await replica.query.values()).toStrictEqual([PLAIN_DATA, PLAIN_DATA]);
    expect(await replica.query.contexts()).toEqual(saved.replica);
    expect(await replica.execute("more")).toBe(3);
  });
});
