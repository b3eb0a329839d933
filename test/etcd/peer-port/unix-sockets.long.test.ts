import { readdirSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { Program } from "../../harness/program.ts";
import { MAIN } from "../../harness/paths.ts";
import { CA, issue } from "./authority.ts";
import { certified, directory, PATIENCE, start } from "./members.ts";

test.for(["unix", "unixs"])(
  "members bootstrap and grow a cluster over %s, and a recovery in another directory sees them",
  async (scheme) => {
    const before = process.cwd();
    process.chdir(directory());
    onTestFinished(() => process.chdir(before));
    const [a, b, c] = [`${scheme}://localhost:1`, `${scheme}://peer:443`, `${scheme}://peer:80`];
    const tls = scheme === "unixs" ? certified(await issue(CA, { hosts: ["localhost", "peer"] })) : {};
    const flags = { ...tls, "initial-cluster": `a=${a},b=${b}` };
    const initialMembers = await Promise.all([start(a, flags), start(b, { ...flags, name: "b" })]);
    for (const { log } of initialMembers) await expect.poll(log, PATIENCE).toContain("ready to serve");
    await initialMembers[0].etcd("cluster/member/add", { peerURLs: [c] });
    const data = directory();
    const third = await start(c, { ...tls, "data-dir": data, name: "c", "initial-cluster-state": "existing" });
    await expect.poll(() => third.service.configuration.voters.length, PATIENCE).toBe(3);
    const { members } = (await third.etcd("cluster/member/list")) as { members: { peerURLs: string[] }[] };
    expect(members.flatMap(({ peerURLs }) => peerURLs).sort()).toEqual([a, b, c]);
    expect(readdirSync(".").sort()).toEqual(["localhost:1", "peer:443", "peer:80"]);

    await third.stop();
    for (const { service } of initialMembers) await expect.poll(() => service.health().ready, PATIENCE).toBe(true);
    process.chdir(before);
    const recovery = new Program([process.execPath, MAIN, "recover", "--yes", "--data", data]);
    expect(await recovery.ended).toBe(1);
    expect(recovery.output).toMatch(/(leads the old cluster|a quorum).* Nothing was changed/);
  },
);
