// Causes each fault of a disk or of memory, follows the advice of its error and of `when-things-go-wrong.md`, and checks
// that the fault ends. The members run as a service's user, with the usual sizes of segments and snapshots.
import { execFileSync } from "node:child_process";
import { chmod, chown, mkdir, statfs, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { statusOf, until, untilServing } from "../harness/process/cluster.ts";
import { type Answer, call, get, metric, put } from "../harness/process/http.ts";
import { SYNOD, synod } from "../harness/process/separate-members.ts";
import { AS_NOBODY, HAS_SERVICE_USER, NOBODY } from "../harness/process/service-user.ts";
import { Program, Scratch } from "../harness/program.ts";
import { corruptLog } from "./corruption.ts";
import { mountable, SmallDisk } from "./small-disk.ts";

const MIB = 1024 * 1024;
const LARGE = "v".repeat(1_000_000);
const DISKS_FULL = /disks are full\. Enlarge the volumes/;
const MEMORY_FULL = /memory quota\. Delete data, or give the members more memory/;

/** A member on a volume of its own. The test is its service manager. */
class Service {
  readonly name: string;
  readonly url: string;
  readonly disk: SmallDisk;
  readonly data: string;
  readonly #flags: readonly string[];
  memoryMib = 512;
  program!: Program;

  constructor(name: string, address: string, disk: SmallDisk, flags: readonly string[]) {
    this.name = name;
    this.url = `http://${address}`;
    this.disk = disk;
    this.data = join(disk.directory, "member");
    this.#flags = ["--name", name, "--data", this.data, "--listen", address, "--stop-with-parent", ...flags];
  }

  get keyFlags(): string[] {
    return ["--key-dir", join(this.disk.directory, "../key")];
  }

  launch(flags: readonly string[] = []): Program {
    const all = [...this.#flags, "--memory-mib", String(this.memoryMib), ...flags];
    return new Program([...AS_NOBODY, ...SYNOD, "node", ...all], {}, "/");
  }

  async start(flags: readonly string[] = []): Promise<void> {
    await this.kill();
    this.program = this.launch(flags);
    await this.program.says(/"listening"/);
  }

  async kill(): Promise<void> {
    this.program?.child.kill("SIGKILL");
    await this.program?.ended;
  }

  /** Runs a command of `synod` that must succeed, and returns its output. */
  async run(...args: readonly string[]): Promise<string> {
    const { code, output } = await synod([...args, "--endpoint", this.url]);
    expect(code, output).toBe(0);
    return output;
  }

  /** Writes keys of 1 MB until one is refused, and returns that response. */
  async fill(): Promise<Answer> {
    for (let number = 0; ; number++) {
      const answer = await put(this.url, `large/${number}`, LARGE);
      if (answer.status !== 200) return answer;
    }
  }

  untilWritable(): Promise<void> {
    return until(`${this.name} accepts a put`, async () => (await put(this.url, "small", "v")).code);
  }
}

/** Starts a cluster with one member for each of the volumes, whose sizes are in MiB. */
async function start(
  kind: "tmpfs" | "ext4",
  sizes: readonly number[],
  memoryMib = 512,
): Promise<[Service, ...Service[]]> {
  const scratch = new Scratch();
  const directory = scratch.directory();
  const members: Service[] = [];
  onTestFinished(async () => {
    for (const member of members) await member.kill().then(() => member.disk.remove());
    await scratch.clean();
  });
  // Build the bundle, which the members' user may not write.
  await synod(["--version"]);
  await chmod(directory, 0o755);
  await mkdir(join(directory, "key"));
  await writeFile(join(directory, "key/current"), "ab".repeat(32));
  const addresses = (await freePorts(sizes.length)).map((port) => `127.0.0.1:${port}`);
  const peers = addresses.map((address, index) => `n${index}=${address}`).join(",");
  const flags = ["--peers", peers, "--key-dir", join(directory, "key")];
  for (const [index, size] of sizes.entries()) {
    const disk = await SmallDisk[kind](join(directory, `n${index}`), size * MIB);
    await chown(disk.directory, NOBODY, NOBODY);
    members.push(new Service(`n${index}`, addresses[index] as string, disk, flags));
  }
  for (const member of members) member.memoryMib = memoryMib;
  await Promise.all(members.map((member) => member.start()));
  for (const member of members) await member.untilWritable();
  return members as [Service, ...Service[]];
}

/** Fills a member's disk with keys. Snapshots that fail fill it only for a moment, so this repeats the writes. */
async function fillDisk(member: Service): Promise<void> {
  const failures = (): number => member.program.output.split("a snapshot could not be taken").length;
  let number = 0;
  let refusedSince = Infinity;
  await until("the disk stays full", async () => {
    const { code, body } = await put(member.url, `large/${number++}`, LARGE);
    if (code !== null) expect(body).toMatch(DISKS_FULL);
    refusedSince = code === null ? Infinity : Math.min(refusedSince, failures());
    return failures() >= refusedSince + 2 ? null : body;
  });
}

describe.skipIf(!HAS_SERVICE_USER || !mountable("tmpfs"))("a full disk", () => {
  it("is not freed by deleting all keys at once, but by a larger volume", async () => {
    const [member] = await start("tmpfs", [64]);
    await fillDisk(member);
    expect(await member.run("status")).toMatch(DISKS_FULL);
    expect(await metric(member.url, "synod_disk_full")).toBe(1);
    expect(member.program.output).toContain(`ENOSPC: no space left on device, write '${member.data}/snapshots/`);
    await member.run("kv", "del", "--prefix", "large/");
    await member.run("compact");
    await fillDisk(member);
    member.disk.resize(1_024 * MIB);
    await member.untilWritable();
    expect(await member.run("status")).not.toMatch(/refused|disk full/);
  });

  it("is freed by deleting nearly all keys, then one more, and compacting", async () => {
    const [member] = await start("tmpfs", [64]);
    await fillDisk(member);
    await member.run("kv", "del", "--prefix", "large/");
    await member.run("kv", "del", "small");
    await member.run("compact");
    await member.untilWritable();
  });

  it("of a minority refuses no writes, and its member catches up on a larger volume", async () => {
    const [large, , small] = (await start("tmpfs", [1_024, 1_024, 64])) as [Service, Service, Service];
    if ((await statusOf(large)).leader === small.name)
      await small.run("member", "transfer-leadership", large.name, ...small.keyFlags);
    await large.untilWritable();
    for (let number = 0; number < 80; number++) expect((await put(large.url, `k${number}`, LARGE)).status).toBe(200);
    await small.program.says(/the disk is full/);
    expect(await small.run("status")).not.toContain("refused");
    small.disk.resize(1_024 * MIB);
    await untilServing(small);
    expect((await get(small.url, "k79")).status).toBe(200);
  });

  it("fails a start until 8 MiB are free", async () => {
    const [member] = await start("tmpfs", [64]);
    // A start can use up blank segments that the last one has left.
    await until("a start fails", async () => {
      await member.kill();
      await member.disk.empty();
      member.disk.fill(64 * MIB);
      return member.start().then(
        () => "it starts",
        () => null,
      );
    });
    expect(member.program.output).toMatch(new RegExp(`SYNOD_ERR_NO_SPACE: .*'${member.data}/`));
    const { bavail, bsize } = await statfs(member.data);
    member.disk.resize(72 * MIB - bavail * bsize);
    await member.start();
    await untilServing(member);
    await member.disk.empty();
    await member.untilWritable();
  });
});

describe.skipIf(!HAS_SERVICE_USER || !mountable("tmpfs"))("full memory", () => {
  it.each([256, 512])(
    "of %i MiB never fills a volume of twice that size, and a delete frees it",
    async (mib) => {
      const [member] = await start("tmpfs", [2 * mib], mib);
      for (let round = 0; round < 2; round++) {
        expect((await member.fill()).body).toMatch(MEMORY_FULL);
        expect(await member.run("status")).toMatch(MEMORY_FULL);
        expect(await member.run("usage")).toContain("large/");
        expect(await member.run("kv", "del", "--prefix", "large/")).toContain("only until the history is compacted");
        await member.untilWritable();
        expect(await member.run("status")).not.toContain("refused");
      }
      expect(member.program.output).not.toMatch(/ENOSPC|the disk is full/);
    },
    300_000,
  );

  it("ends once the last member has more memory", async () => {
    const [first, second, last] = (await start("tmpfs", [768, 768, 768], 192)) as [Service, Service, Service];
    expect((await first.fill()).body).toMatch(MEMORY_FULL);
    for (const member of [first, second]) {
      member.memoryMib = 384;
      await member.start();
      await untilServing(member);
    }
    await until("status names the quota", async () => (MEMORY_FULL.test(await first.run("status")) ? null : "not yet"));
    last.memoryMib = 384;
    await last.start();
    await first.untilWritable();
  });

  it("for a sorted range ends with unsorted pages, or with more memory", async () => {
    const [member] = await start("tmpfs", [2_048], 192);
    const etcd = `127.0.0.1:${(await freePorts(1))[0]}`;
    const read = (order: object): Promise<Answer> => {
      const range = { key: btoa("large/"), range_end: btoa("large0"), limit: 2, ...order };
      return call(`http://${etcd}/v3/kv/range`, { method: "POST", body: JSON.stringify(range) });
    };
    const sorted = { sort_target: "MOD", sort_order: "DESCEND" };
    await member.start(["--etcd-listen", etcd]);
    await member.untilWritable();
    for (let number = 0; number < 25; number++)
      expect((await put(member.url, `large/${number}`, LARGE)).status).toBe(200);
    expect((await read(sorted)).body.slice(0, 300)).toContain("unsorted and in pages, or give the member more memory");
    expect((await read({})).status).toBe(200);
    member.memoryMib = 1_024;
    await member.start(["--etcd-listen", etcd]);
    await member.untilWritable();
    expect((await read(sorted)).status).toBe(200);
  });

  it("is told apart from etcd's alarms, which end when they are disarmed", async () => {
    const [member] = await start("tmpfs", [64]);
    const etcd = `127.0.0.1:${(await freePorts(1))[0]}`;
    await member.start(["--etcd-listen", etcd]);
    await member.untilWritable();
    for (const alarm of ["NOSPACE", "CORRUPT"]) {
      const set = (action: string): Promise<Answer> =>
        call(`http://${etcd}/v3/maintenance/alarm`, {
          method: "POST",
          body: JSON.stringify({ action, alarm, memberID: 1 }),
        });
      expect((await set("ACTIVATE")).status).toBe(200);
      expect(await member.run("status")).toContain(`The alarm ${alarm} stops writes on the etcd port`);
      expect((await set("DEACTIVATE")).status).toBe(200);
      expect(await member.run("status")).not.toContain("refused");
    }
  });
});

describe.skipIf(!HAS_SERVICE_USER || !mountable("ext4"))("a failing disk", () => {
  it("that hangs needs no restart", async () => {
    const [member] = await start("ext4", [128]);
    await member.disk.frozen(async () => {
      await member.program.says(/SYNOD_ERR_DISK_STALLED/);
      expect(await member.run("status")).toContain("its disk does not respond");
    });
    await member.untilWritable();
  });

  it("that turns read-only ends the member with 74, and needs a new mount", async () => {
    const [member] = await start("ext4", [128]);
    member.disk.abort();
    expect(await member.program.ended).toBe(74);
    expect(member.program.output).toMatch(
      new RegExp(`(EROFS|EIO): [^"]*, (write|fdatasync) '${member.data}/wal/\\d+\\.wal'`),
    );
    await expect(member.start()).rejects.toThrow(new RegExp(`SYNOD_ERR_DISK: (EROFS|EIO).*'${member.data}`));
    member.disk.repair();
    await member.start();
    await untilServing(member);
    expect((await get(member.url, "small")).body).toBe("v");
  });

  it("that corrupts a file of a running member is repaired", async () => {
    const [member] = await start("ext4", [128]);
    await corruptLog(member.data);
    await member.program.says(/the data directory is repaired/);
    expect(member.program.output).toContain(`${member.data}/wal/0000000001.wal`);
    await member.start();
    await member.untilWritable();
  }, 180_000);

  it("that corrupts a file of a stopped member fences it, until it is reset", async () => {
    const [healthy, member] = (await start("ext4", [128, 128, 128])) as [Service, Service];
    const { id } = await statusOf(member);
    await member.kill();
    await corruptLog(member.data);
    await member.start();
    await healthy.untilWritable();
    expect(await member.run("status")).toContain(`fenced (corrupt): ${member.data}/wal/0000000001.wal`);
    await member.run("member", "reset", id, ...member.keyFlags);
    expect(await member.program.ended).toBe(75);
    await member.start();
    await untilServing(member);
    expect((await get(member.url, "small")).body).toBe("v");
  });

  it("that another mount hides fences the member, until the directory is back and the member restarts", async () => {
    const [member] = await start("ext4", [128]);
    await SmallDisk.tmpfs(member.data, MIB);
    await member.program
      .says(/Put the right directory at that path/)
      .finally(() => execFileSync("umount", [member.data]));
    expect(await member.run("status")).toContain(`fenced (disk): ${member.data}`);
    await member.start();
    await untilServing(member);
    expect((await get(member.url, "small")).body).toBe("v");
  });

  it("fails a start while another process uses the directory, or another user owns it", async () => {
    const [member] = await start("ext4", [128]);
    const second = member.launch();
    expect(await second.ended).toBe(1);
    expect(second.output).toContain("SYNOD_ERR_DIRECTORY_LOCKED");
    await member.kill();
    await chown(member.data, 0, 0);
    await expect(member.start()).rejects.toThrow(new RegExp(`SYNOD_ERR_DISK: .*${member.data}`));
    await chown(member.data, NOBODY, NOBODY);
    await member.start();
    await member.untilWritable();
  });
});
