import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { MemberClient } from "../../src/client/member-client.ts";
import { sampleBackup } from "../backup/backup-source.ts";
import { Program } from "../dev-cluster/harness.ts";
import { get } from "./http.ts";
import { SeparateMembers, SYNOD, synod } from "./separate-members.ts";

it("creates one cluster from a backup, even if the command is killed at each step (checks 36, 37 and 39)", () =>
  SeparateMembers.use(async (members) => {
    const [file, record] = [join(members.folder, "a.backup"), join(members.folder, "record.json")];
    const urls = await members.start(["a", "b", "c"]);
    const first = new MemberClient(urls[0] as string, { timeoutMs: 60_000 });
    const bootstrap = ["bootstrap", "--without-key", "--from-backup", file, ...urls, "--record"];

    writeFileSync(file, sampleBackup().subarray(0, -1));
    expect((await synod([...bootstrap, record])).output).toMatch(/^SYNOD_ERR_BAD_BACKUP/);
    expect([existsSync(record), (await first.identity()).cluster]).toEqual([false, null]);

    writeFileSync(file, sampleBackup());
    for (const url of urls) {
      const program = new Program([...SYNOD, ...bootstrap, record]);
      await program.says(new RegExp(`copying the state .*to ${url}`));
      program.child.kill("SIGKILL");
      await program.ended;
    }
    expect(await synod([...bootstrap, record])).toEqual({
      code: 0,
      output: expect.stringContaining("created cluster"),
    });
    const roles = (await first.members()).members.map(({ name, role }) => `${name} ${role}`);
    expect(roles.sort()).toEqual(["a voter", "b voter", "c voter"]);
    expect(existsSync(`${record}.seed`)).toBe(false);

    expect((await synod([...bootstrap, `${record}.other`])).output).toMatch(/^SYNOD_ERR_ALREADY_BOOTSTRAPPED/);
    for (const url of urls) expect((await get(url, "treasure")).body).toBe("gold");
  }));
