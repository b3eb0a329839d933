import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { type TestCluster, until, withCluster } from "../harness/process/cluster.ts";
import { call, get, put } from "../harness/process/http.ts";
import { memberProgram, SeparateMembers, synod } from "../harness/process/separate-members.ts";
import { AdminClient } from "../../src/client/admin/admin.ts";
import { contentsOf } from "../support/directory-contents.ts";

function onRealDisks(nodes: number, body: (cluster: TestCluster) => Promise<void>): Promise<void> {
  return withCluster({ nodes, disk: "real" }, body);
}

it("a second process on the same data directory refuses to start, and the first one keeps working", () =>
  onRealDisks(1, async (cluster) => {
    const [url = ""] = cluster.urls;
    const second = memberProgram("n1", cluster.dataDir("n1"));
    expect(await second.ended).toBe(1);
    expect(second.output).toContain("SYNOD_ERR_DIRECTORY_LOCKED");
    expect(await put(url, "k", "v")).toMatchObject({ status: 200 });
  }));

it("a member whose data directory is deleted while it runs acknowledges nothing more", () =>
  onRealDisks(1, async (cluster) => {
    const [url = ""] = cluster.urls;
    expect((await put(url, "k", "v")).status).toBe(200);
    // The member saves its progress now and then. A new file in the middle of `rm` would make that fail.
    const moved = `${cluster.dataDir("n1")}-moved`;
    await rename(cluster.dataDir("n1"), moved);
    await rm(moved, { recursive: true });
    await until("n1 is fenced", async () => ((await cluster.status("n1")).fence === null ? "it still votes" : null));
    expect(await put(url, "k", "w")).toMatchObject({ status: 503, code: "SYNOD_ERR_FENCED" });
    expect((await cluster.status("n1")).fence?.reason).toContain("the data directory was deleted, moved or unmounted");
  }));

it.each([true, false])(
  "a member (bootstrapped: %s) stops and touches nothing when other data takes its path",
  (joins) =>
    SeparateMembers.use(async (members) => {
      const member = await members.add("alone");
      const data = members.dataDir("alone");
      await members.bootstrap();
      await member.untilServing();
      expect((await put(member.url, "k", "the only copy")).status).toBe(200);
      await member.stop();
      await rename(data, `${data}-real`);
      const before = contentsOf(`${data}-real`);

      await member.start();
      if (joins) await members.bootstrap();
      member.pause();
      await rename(data, `${data}-hidden`);
      await rename(`${data}-real`, data);
      member.resume();
      await member.untilRole("fenced");
      expect((await member.status()).fence?.reason).toContain("no longer leads to the files that this member locked");
      await member.stop();
      expect(await member.exited()).toBe(0);
      expect(contentsOf(data)).toEqual(before);

      await member.start();
      await member.untilServing();
      expect((await get(member.url, "k")).body).toBe("the only copy");
    }),
);

it("a member with an empty directory waits to be bootstrapped, even after a restart", () =>
  SeparateMembers.use(async (members) => {
    let memberId: string | undefined;
    for (let boot = 0; boot < 2; boot++) {
      const { url, status, stop, exited } = await members.add("alone");
      const found = await status();
      expect(found).toMatchObject({ cluster: null, leader: null, revision: 0, id: memberId ?? found.id });
      memberId = found.id;
      for (const answer of [await put(url, "k", "v"), await get(url, "k"), await call(`${url}/v1/kv?prefix=`)]) {
        expect(answer).toMatchObject({ status: 503, code: "SYNOD_ERR_NOT_BOOTSTRAPPED" });
      }
      expect((await call(`${url}/readyz`)).status).toBe(503);
      await stop();
      expect(await exited()).toBe(0);
    }
  }));

it("a member that lost its data directory comes back as a new member without a vote, and one command replaces it", () =>
  onRealDisks(3, async (cluster) => {
    const { name: leader } = await cluster.leader();
    const [lost = "", other = ""] = cluster.names.filter((name) => name !== leader);
    expect(await put(cluster.node(leader).url, "k", "v")).toMatchObject({ status: 200 });
    const before = await cluster.status(lost);
    await cluster.kill(lost);
    await rm(cluster.dataDir(lost), { recursive: true });
    await cluster.start(lost);
    const after = await cluster.status(lost);
    expect(after).toMatchObject({ cluster: null, leader: null, applied: 0 });
    expect(after.id).not.toBe(before.id);
    expect(await get(cluster.node(lost).url, "k")).toMatchObject({ status: 503, code: "SYNOD_ERR_NOT_BOOTSTRAPPED" });
    expect(await put(cluster.node(other).url, "k", "w")).toMatchObject({ status: 200 });
    // Two of three voters are needed, and the member with the empty directory is not a voter.
    await cluster.kill(other);
    expect(await put(cluster.node(leader).url, "k", "x")).toMatchObject({
      status: expect.toSatisfy((status: number) => status >= 500),
    });
    await cluster.start(other);
    await cluster.untilServing(other);
    expect((await get(cluster.node(other).url, "k")).status).toBe(200);

    const { url } = cluster.node(leader);
    const replace = ["member", "replace", lost, new URL(cluster.node(lost).url).host, "--endpoint", url];
    expect(await synod(replace)).toEqual({ code: 0, output: expect.stringContaining(`${lost} is a learner`) });
    await cluster.untilServing(lost);
    const { members } = await new AdminClient(() => url).members();
    expect(members.map(({ name, role }) => `${role} ${name}`).sort()).toEqual(["voter n1", "voter n2", "voter n3"]);
    // The new member counts for the quorum: the cluster tolerates the loss of another one.
    await cluster.kill(other);
    await cluster.untilServing(lost);
    expect(await put(cluster.node(lost).url, "k", "y")).toMatchObject({ status: 200 });
    expect(await get(url, "k")).toMatchObject({ body: "y" });
    expect(await synod(replace)).toEqual({
      code: 1,
      output: expect.stringMatching(/SYNOD_ERR_BAD_REQUEST: .* itself still runs at/),
    });
  }));

it("members of different clusters refuse each other, and both clusters keep working", () =>
  onRealDisks(3, (ours) =>
    onRealDisks(1, async (theirs) => {
      const { name: leader, url } = await ours.leader();
      const [replaced = ""] = ours.names.filter((name) => name !== leader);
      const [foreign = ""] = theirs.urls;
      await put(foreign, "k", "theirs");
      await ours.kill(replaced);
      await setAddress(ours, replaced, new URL(foreign).host);
      await ours.untilLogged(leader, /"cluster [0-9a-f]{32}, not [0-9a-f]{32}"|otherCluster|4001/);
      expect((await ours.status(leader)).peers.find((peer) => peer.name === replaced)?.link).not.toBe("up");
      expect(await put(url, "k", "ours")).toMatchObject({ status: 200 });
      expect(await get(url, "k")).toMatchObject({ body: "ours" });
      expect(await get(foreign, "k")).toMatchObject({ body: "theirs" });
      await setAddress(ours, replaced, new URL(ours.node(replaced).url).host);
      await ours.start(replaced);
      await ours.untilServing(replaced);
      expect(await get(ours.node(replaced).url, "k")).toMatchObject({ body: "ours" });
    }),
  ));

/** Changes the address of a member in the file from which the others read it. */
async function setAddress(cluster: TestCluster, name: string, address: string): Promise<void> {
  const path = join(cluster.directory, "peers.json");
  const peers = JSON.parse(await readFile(path, "utf8")) as Record<string, string>;
  await writeFile(path, JSON.stringify({ ...peers, [name]: address }));
}
