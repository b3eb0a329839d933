import { chmod, lstat, mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { LocalCluster } from "../../src/local/local-cluster.ts";
import { FILES, SecureCluster } from "../security/access/secure-cluster.ts";
import { until } from "../harness/process/cluster.ts";
import { synod } from "../harness/process/separate-members.ts";

// With this mask, only synod itself keeps others out. Its processes inherit the mask.
const mask = process.umask(0);
afterAll(() => void process.umask(mask));

/** The permission bits of everything below a directory, by path. */
async function modesIn(directory: string): Promise<[path: string, mode: number][]> {
  const paths = await readdir(directory, { recursive: true });
  return Promise.all(paths.map(async (path) => [path, (await lstat(join(directory, path))).mode & 0o777]));
}

it("everything that synod writes is only for its owner, and on a shared volume for that volume's group", async () => {
  const root = await mkdtemp(join(tmpdir(), "synod-private-"));
  onTestFinished(() => rm(root, { recursive: true }));
  const [own, volume] = [join(root, "own"), join(root, "volume")];
  await Promise.all([mkdir(own), mkdir(volume)]);
  // Kubernetes does this to a volume of a pod with an fsGroup.
  await chmod(volume, 0o2777);
  const cluster = new LocalCluster({ directory: join(own, "dev"), nodes: 1, secure: true });
  onTestFinished(() => cluster.shutdown());
  await cluster.startAll();
  const env = { SYNOD_ENDPOINT: String(cluster.list()[0]?.url), SYNOD_CREDENTIALS: String(cluster.credentials) };
  for (const args of [
    ["kv", "put", "a", "1"],
    ["backup", "save", join(own, "saved")],
    ["backup", "save", join(volume, "backups", "saved")],
    ["backup", "restore", join(own, "saved"), "--data", join(own, "restored"), "--name", "a", "--address", "h:1"],
    ["backup", "restore", join(own, "saved"), "--data", join(volume, "data"), "--name", "a", "--address", "h:1"],
  ]) {
    const { code, output } = await synod(args, env);
    expect(code, output).toBe(0);
    expect(output).not.toContain("warning");
  }
  expect((await modesIn(own)).filter(([, mode]) => (mode & 0o077) !== 0)).toEqual([]);
  const shared = (await modesIn(volume)).filter(([path]) => !path.endsWith("lock"));
  expect(shared.filter(([, mode]) => (mode & 0o047) !== 0o040)).toEqual([]);
});

it("a member and the command line warn about each key that other users can read", async () => {
  const cluster = await SecureCluster.create({ ...FILES, previous: "5b".repeat(32) });
  onTestFinished(() => cluster.members.remove());
  const inDirectory = (name: string): string => join(cluster.keyDir, name);
  await chmod(inDirectory("previous"), 0o440);
  await cluster.start(["a"]);
  await until("the member listens", async () => (cluster.members.logOf("a").includes("listening") ? null : "no"));
  const warned = (output: string): unknown => output.match(/(?<=Every user of this machine can read )[^\s,]+/g);
  expect(warned(cluster.members.logOf("a"))).toEqual([inDirectory("current"), inDirectory("tls.pem")]);
  const file = join(cluster.members.directory, "current");
  await writeFile(file, "5b".repeat(32), { mode: 0o644 });
  const { output } = await synod(
    ["member", "list", "--endpoint", cluster.url, "--key-dir", cluster.members.directory],
    {},
  );
  expect(warned(output)).toEqual([file]);
});
