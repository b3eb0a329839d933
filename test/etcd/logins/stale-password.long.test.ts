import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { GrpcClient } from "../../harness/etcd/grpc-client.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { SecureCluster } from "../../security/access/secure-cluster.ts";
import { logIn } from "./users.ts";

const STALE = /another root password/;
const PASSWORDS = ["first", "second", "third", "fourth"];

/** Three members, each with a password file of its own. */
async function threeMembers() {
  const cluster = await SecureCluster.create({});
  const { members, keyDir } = cluster;
  onTestFinished(() => members.remove());
  const give = async (password: string, ...names: string[]): Promise<void> => {
    for (const name of names) await writeFile(join(members.directory, `password-${name}`), password);
  };
  const add = async (name: string, password: string) => {
    await give(password, name);
    return members.addWithEtcd(name, [
      "--key-dir",
      keyDir,
      "--etcd-root-password-file",
      join(members.directory, `password-${name}`),
    ]);
  };
  const [a, b, c] = [await add("a", "first"), await add("b", "first"), await add("c", "first")];
  await cluster.bootstrap();
  type Member = typeof a;
  const working = async ({ etcd }: Member): Promise<string> => {
    const client = new GrpcClient(etcd);
    const works = await Promise.all(
      PASSWORDS.map((password) => logIn(client, "root", password).then(Boolean, () => false)),
    );
    client.close();
    return PASSWORDS.filter((_, at) => works[at]).join();
  };
  const problems = async ({ url }: Member) => (await cluster.admin(url).status()).security.problems.join();
  /** Waits until the member has settled on the cluster's password, which is not its own. */
  const expectStale = async (member: Member, password: string): Promise<void> => {
    await expect.poll(() => problems(member)).toMatch(STALE);
    await expect.poll(() => members.logOf(member.name)).toMatch(STALE);
    expect(await working(member)).toBe(password);
  };
  for (const member of [a, b, c]) await expect.poll(() => working(member)).toBe("first");
  return { cluster, a, b, c, give, add, working, problems, expectStale };
}

test("a member that returns with an old password keeps the cluster's, but a change back on purpose works", async () => {
  const { a, b, c, give, working, problems, expectStale } = await threeMembers();
  await c.stop();
  await give("second", "a", "b");
  await expect.poll(() => working(a)).toBe("second");
  for (let round = 0; round < 2; round++) {
    await c.start();
    await expectStale(c, "second");
    await c.stop();
  }
  await c.start();
  await expectStale(c, "second");

  await give("first", "a", "b");
  await expect.poll(() => working(c)).toBe("first");
  for (const member of [a, b, c]) await expect.poll(() => problems(member)).toBe("");
});

test("a member that got only the first of two changes while it was down keeps the cluster's password", async () => {
  const { cluster, a, c, give, working, expectStale } = await threeMembers();
  await c.stop();
  await give("second", "a", "b", "c");
  await expect.poll(() => working(a)).toBe("second");
  await give("third", "a", "b");
  await expect.poll(() => working(a)).toBe("third");
  // c catches up once before it has looked at its password.
  await cluster.members.launch("c", c.address, { nodeOptions: ["--key-dir", cluster.keyDir] });
  await cluster.untilAll(({ health }) => health.ready);
  await c.stop();
  await c.start();
  await expectStale(c, "third");

  await c.stop();
  await give("fourth", "c");
  await c.start();
  await expect.poll(() => working(a)).toBe("fourth");
});

test("a member that joins empty, or has no record of its last password, keeps the cluster's", async () => {
  const { cluster, a, c, give, add, working, expectStale } = await threeMembers();
  await c.stop();
  // Release 0.1.0 wrote no such file.
  await rm(join(cluster.members.dataDir("c"), "root-password.json"), { force: true });
  await give("second", "a", "b");
  await expect.poll(() => working(a)).toBe("second");
  await c.start();
  await expectStale(c, "second");

  const d = await add("d", "first");
  expect(await synod(["member", "add", d.address, "--key-dir", cluster.keyDir, "--endpoint", a.url])).toMatchObject({
    code: 0,
  });
  await d.kill();
  await d.start();
  await expectStale(d, "second");
});

test("a recovery from a member with an old password keeps the cluster's", async () => {
  const { cluster, c, give, expectStale } = await threeMembers();
  await give("second", "a", "b");
  await expectStale(c, "second");
  await cluster.members.stopAll();
  expect(await synod(["recover", "--data", cluster.members.dataDir("c"), "--yes"])).toMatchObject({ code: 0 });
  await c.start();
  await expectStale(c, "second");
});
