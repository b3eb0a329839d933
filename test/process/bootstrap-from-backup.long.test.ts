import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { sha256 } from "../../src/security/access/access-file.ts";
import { readBackup } from "../../src/storage/backup/backup-location.ts";
import { createCa, issueServerCertificate } from "../../src/security/certificates/issue.ts";
import { joinPem } from "../../src/security/certificates/pem.ts";
import { fetchWith } from "../../src/security/credentials/fetch-with.ts";
import { MemberClient } from "../../src/api/calls/member-client.ts";
import { sampleBackup } from "../storage/backup/backup-source.ts";
import { Program } from "../cli/dev/harness.ts";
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

it("restores the access rules, never onto an open member, and saves them again with a backup token", () =>
  SeparateMembers.use(async (members) => {
    const path = (name: string): string => join(members.folder, name);
    const rules = [{ token: "saver", may: "backup" }];
    const [ca, token] = [await createCa("test"), "s".repeat(43)];
    const files = {
      "a.backup": sampleBackup({ rules }),
      "admin/current": "12".repeat(32),
      "key/current": "12".repeat(32),
      "key/tls.pem": joinPem(await issueServerCertificate(ca, ["localhost"])),
      "client/ca.crt": ca.cert,
      "client/token": token,
    };
    for (const folder of ["admin", "key", "client"]) mkdirSync(path(folder));
    for (const [name, content] of Object.entries(files)) writeFileSync(path(name), content);
    const urls = await members.start(["a", "b"], { flags: ["--key-folder", path("key")] });
    const [url = ""] = urls;
    const bootstrap = ["bootstrap", "--from-backup", path("a.backup"), "--record", path("record"), ...urls];
    const key = ["--key-folder", path("admin")];

    expect((await synod([...bootstrap, ...key])).output).toContain(`The backup has access rules, but ${url} has none`);
    const written = JSON.parse(readFileSync(path("admin/access.json"), "utf8")) as object;
    expect(written).toEqual({ clients: "Require", rules });

    const tokens = [{ name: "saver", sha256: sha256(token) }];
    writeFileSync(path("key/access.json"), JSON.stringify({ ...written, tokens }));
    for (const each of urls)
      await vi.waitFor(async () => expect((await get(each, "treasure")).status).toBe(426), 60_000);
    expect(await synod([...bootstrap, ...key])).toEqual({
      code: 0,
      output: expect.stringContaining("created cluster"),
    });
    expect((await fetchWith({ ca: ca.cert, token })(`${url}/v1/kv/treasure`, {})).status).toBe(403);

    const saved = await synod(["backup", "save", path("b.backup"), "--endpoint", url, "--credentials", path("client")]);
    expect(saved.output).toMatch(/^Saved and checked 4 keys/);
    expect((await readBackup(path("b.backup"))).facts.rules).toEqual(rules);
  }));
