import { expect, test } from "vitest";
import { synod } from "../../harness/process/separate-members.ts";
import { certified, type Flags, freeUrl, PATIENCE, start } from "../peer-port/members.ts";

const FORCE = { "force-new-cluster": "true" };
type Member = Awaited<ReturnType<typeof start>>;

async function restart({ stop, flags }: Member, more: Flags = {}): Promise<Member> {
  await stop();
  return start(flags["listen-peer-urls"], { ...flags, ...more });
}

const clusterOf = ({ service }: Member) => service.identity().cluster;

test("--force-new-cluster recovers a lost quorum, but splits neither a running nor a regrown cluster", async () => {
  const [urlOfA, urlOfB] = [await freeUrl(), await freeUrl()];
  const flags = { ...certified(), "initial-cluster": `a=${urlOfA},b=${urlOfB}` };
  let [a, b] = await Promise.all([start(urlOfA, flags), start(urlOfB, { ...flags, name: "b" })]);
  await a.ready();
  await a.etcd("kv/put", { key: btoa("kept") });
  await expect(restart(a, FORCE)).rejects.toThrow("still runs on b");
  expect((await synod(["recover", "--yes", `--data=${a.flags["data-dir"]}`])).output).toMatch(/b at .* still runs/);

  await b.stop();
  a = await restart(a, FORCE);
  await a.ready();
  const recovered = clusterOf(a);
  expect(recovered).not.toBe(clusterOf(b));

  // The new member has a copy of the options. Then each of the two restarts while the other is down.
  await a.etcd("cluster/member/add", { peerURLs: [urlOfB] });
  b = await start(urlOfB, { ...flags, ...FORCE, name: "b", "initial-cluster-state": "existing" });
  await expect.poll(() => b.service.configuration.voters.length, PATIENCE).toBe(2);
  await Promise.all([a.stop(), b.stop()]);
  for (const member of [a, b]) {
    const alone = await restart(member);
    expect(clusterOf(alone)).toBe(recovered);
    await alone.stop();
    expect(alone.log()).toContain("the last start had it too");
  }

  b = await restart(await restart(b, { "force-new-cluster": "false" }), FORCE);
  await b.ready();
  expect(await b.etcd("cluster/member/list")).toMatchObject({ members: [{ name: "b", peerURLs: [urlOfB] }] });
  expect(await b.etcd("kv/range", { key: btoa("kept") })).toMatchObject({ count: "1" });
});
