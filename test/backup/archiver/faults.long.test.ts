import { randomBytes } from "node:crypto";
import { cp, readdir, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { createCa, issueServerCertificate } from "../../../src/security/certificates/issue-certificates.ts";
import { joinPem } from "../../../src/security/certificates/pem.ts";
import { sha256 } from "../../../src/security/access/access-file.ts";
import { readBackup } from "../../../src/backup/archive/backup-location.ts";
import { byEnd } from "../../../src/backup/archive/archive-file.ts";
import { BackupDirectory } from "../../../src/backup/files/backup-directory.ts";
import { metric, put } from "../../harness/process/http.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { peakMib } from "../../harness/program.ts";
import { mountable, SmallDisk } from "../../process/small-disk.ts";
import { ACCESS, ca, FILES, secret, SecureCluster } from "../../security/access/secure-cluster.ts";
import { end, startArchiver, withArchiving } from "./archiving.ts";

const MIB = 1024 * 1024;

it("finds the log on the members' disks after many snapshots", () =>
  withArchiving({ nodes: 3, chosenBytes: 32 * 1024 }, async (site) => {
    const archiver = site.start();
    for (let trip = 0; trip < 3; trip++) await site.roundTrip();
    await end(archiver, "SIGKILL");
    for (let write = 0; write < 300; write++) await site.write(70_000);
    await site.cluster.kill((await site.cluster.leader()).name);
    site.start();
    await site.roundTrip();
    expect(site.files("backup")).toHaveLength(1);
  }));

it("bounds the log and its memory while the archive is absent, and then shows a gap", () =>
  withArchiving({ segmentBytes: 4 * MIB, snapshotBytes: 4 * MIB, memoryMib: 512 }, async (site) => {
    const { url } = await site.cluster.leader();
    const archiver = site.start();
    await site.roundTrip();
    await cp(site.archive, `${site.archive}.away`, { recursive: true });
    await rm(site.archive, { recursive: true });
    await writeFile(site.archive, "");
    let lost = 0;
    for (let write = 0; write < 700; write++) {
      const revision = await site.write(MIB);
      if (write === 250) lost = revision;
      if (write % 20 !== 0) continue;
      const logBytes = await metric(url, "synod_wal_bytes");
      expect(logBytes - 2 * (await metric(url, "synod_snapshot_bytes"))).toBeLessThan(128 * MIB);
    }
    await site.until(({ error }) => error?.startsWith("SYNOD_ERR_DISK"));
    expect(peakMib(archiver.child.pid ?? null)).toBeLessThan(300);
    archiver.child.kill("SIGSTOP");
    await rm(site.archive);
    await cp(`${site.archive}.away`, site.archive, { recursive: true });
    archiver.child.kill("SIGCONT");
    await site.roundTrip();
    expect(archiver.output).toContain("The archive has a gap");
    await expect(readBackup(site.archive, { revision: lost })).rejects.toMatchObject({
      code: "SYNOD_ERR_NO_RESTORE_POINT",
    });
    expect((await synod(["backup", "list", site.archive])).code).toBe(0);
  }));

it("fills an archive again that was emptied while the cluster was idle", () =>
  withArchiving({}, async (site) => {
    const archiver = site.start();
    await site.roundTrip();
    await rm(site.archive, { recursive: true });
    await archiver.says(/lost files[^]*Saved/);
    await site.expectEnd(2);
    await site.roundTrip();
  }));

const SHORTAGES: Record<string, (disk: SmallDisk) => unknown> = {
  "has no free block": (disk) => disk.fill(2 * MIB),
  "has no free inode": (disk) => disk.useUpInodes(),
  "is full of a killed archiver's backup": async ({ directory }) => {
    const staged = await new BackupDirectory(directory).stage();
    await expect(writeFile(staged, Buffer.alloc(2 * MIB))).rejects.toThrow("ENOSPC");
  },
};

it.skipIf(!mountable("tmpfs")).for(Object.entries(SHORTAGES))(
  "prunes an archive that %s for four retentions, and goes on",
  ([, exhaust]) =>
    withArchiving({}, async (site) => {
      const disk = await SmallDisk.tmpfs(site.archive, 2 * MIB);
      try {
        await site.write(100_000);
        const first = site.start(["--retention", "8s"]);
        while (site.files("backup").length < 3) await site.roundTrip();
        await end(first);
        await exhaust(disk);
        await site.write();
        const second = site.start();
        await site.until(({ error, unarchivedMs }) => error?.startsWith("SYNOD_ERR_NO_SPACE") && unarchivedMs > 8_000);
        expect(await end(second)).not.toBe(0);
        await site.start(["--retention", "2s"]).says(/Deleted \d+ expired[^]*Saved/);
        await site.roundTrip();
      } finally {
        for (const archiver of site.archivers) await end(archiver, "SIGKILL");
        await disk.remove();
      }
    }),
);

it.skipIf(!mountable("tmpfs"))(
  "goes on after a burst has filled the archive with the log of its only full backup",
  () =>
    withArchiving({ snapshotBytes: 64 * MIB }, async (site) => {
      const disk = await SmallDisk.tmpfs(site.archive, MIB);
      const burst = async (): Promise<void> => {
        await site.client.put("key", randomBytes(600_000).toString("base64"));
        await site.write();
        await site.client.compact(await site.write());
      };
      try {
        const archiver = site.start(["--retention", "20s"]);
        await site.roundTrip();
        await burst();
        await site.roundTrip();
        await burst();
        await archiver.says(/NO_SPACE[^]*Deleted \d+ expired/);
        await site.roundTrip();
        expect((await synod(["backup", "list", site.archive])).code).toBe(0);
      } finally {
        for (const archiver of site.archivers) await end(archiver, "SIGKILL");
        await disk.remove();
      }
    }),
);

it.for([0, -1])("reports that segment %i was cut, and takes a full backup", (index) =>
  withArchiving({}, async (site) => {
    const archiver = site.start();
    for (let trip = 0; trip < 3; trip++) await site.roundTrip();
    const { name = "", bytes = 0 } = site.files("segment").sort(byEnd).at(index) ?? {};
    await truncate(join(site.archive, name), bytes - 1);
    const output = expect.stringContaining(`${name} is corrupt`);
    expect(await synod(["backup", "list", site.archive])).toEqual({ code: 1, output });
    await archiver.says(/lost files[^]*Saved/);
    await site.until(({ warning, revision }) => warning && revision === 4);
    expect(await synod(["status", "--endpoint", site.cluster.urls.join()])).toMatchObject({ output });
    const member = [`--data=${site.archive}.restored`, "--name=a", "--address=a:1"];
    expect((await synod(["backup", "restore", site.archive, ...member])).output).toMatch(/Created .* at revision 4 /);
    await site.roundTrip();
    expect(site.files("backup")).toHaveLength(2);
  }),
);

it("begins a timeline when the cluster goes back in time, and follows it into a new cluster", () =>
  withArchiving({}, async (site) => {
    const { cluster } = site;
    const { name, url } = await cluster.leader();
    const data = cluster.dataDir(name);
    const id = (await cluster.status(name)).cluster;
    const archiver = site.start();
    await site.roundTrip();
    await cluster.stop(name);
    await cp(data, `${data}.old`, { recursive: true });
    await cluster.start(name);
    await site.roundTrip();

    archiver.child.kill("SIGSTOP");
    await cluster.stop(name);
    await rm(data, { recursive: true });
    await cp(`${data}.old`, data, { recursive: true });
    await cluster.start(name);
    await cluster.untilServing(name);
    // The new timeline passes the old one, so only the checksum tells them apart.
    for (let write = 0; write < 20; write++) await put(url, "other", "side");
    archiver.child.kill("SIGCONT");
    await archiver.says(/went back in time[^]*Saved/);
    await site.expectEnd(3, `${id}.1`);
    expect((await readBackup(site.archive, { cluster: `${id}.2` })).state.revision).toBe(22);

    await cluster.stop(name);
    expect(await synod(["recover", "--data", data, "--yes"])).toMatchObject({ code: 0 });
    await cluster.start(name);
    await cluster.untilServing(name);
    const next = await cluster.status(name);
    await site.until(({ revision }) => revision === next.revision);
    expect((await readBackup(site.archive, { cluster: next.cluster ?? "" })).facts.keys).toBe(2);
  }));

it("follows a new token, CA, key and access rules, and fills no audit log", async () => {
  const cluster = await SecureCluster.create(FILES);
  onTestFinished(() => cluster.members.remove());
  await cluster.start(["a"]);
  await cluster.bootstrap();
  const path = (name: string): string => join(cluster.members.directory, name);
  await writeFile(path("ca.crt"), ca.cert);
  await writeFile(path("token"), secret("backup"));
  const archivers = [
    startArchiver(path("by-token"), [cluster.url], ["--credentials", path(".")]),
    startArchiver(path("by-key"), [cluster.url], ["--key-dir", cluster.keyDir]),
  ];
  for (const archiver of archivers) await archiver.says(/Saved/);

  const tokens = [{ name: "backup", sha256: sha256("renewed") }];
  const rules = ACCESS.rules.filter(({ may }) => may === "backup");
  await cluster.setAccess({ tokens, rules });
  await writeFile(path("token"), "renewed");
  for (const archiver of archivers) await archiver.says(/rules have changed[^]*Saved/);
  expect(cluster.members.logOf("a").match(/"allowed".*GET \/v1\/log/g)).toHaveLength(2);

  const ports = [Number(new URL(cluster.url).port)];
  const next = await createCa("next");
  await cluster.members.stop("a");
  await cluster.write("tls.pem", joinPem(await issueServerCertificate(next, ["localhost"])));
  await cluster.write("ca.crt", next.cert);
  await cluster.write("current", "5b".repeat(32));
  await writeFile(path("ca.crt"), next.cert);
  await cluster.start(["a"], {}, ports);
  await synod(["kv", "put", "a", "1", "--endpoint", cluster.url], { SYNOD_KEY_DIR: cluster.keyDir });
  for (const archiver of archivers) expect(await end(archiver)).toBe(0);
  for (const archive of [path("by-token"), path("by-key")]) {
    expect((await readBackup(archive)).facts).toMatchObject({ revision: 2, rules });
    expect((await readdir(archive)).filter((name) => name.endsWith(".backup"))).toHaveLength(2);
  }
});
