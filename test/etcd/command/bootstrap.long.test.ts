import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { synod } from "../../harness/process/separate-members.ts";
import { patientMember, READY } from "../members/processes.ts";

const KEY = { key: btoa("owner") };
const ANNA = { kvs: [{ value: btoa("anna") }] };
const three = () => Promise.all([patientMember("m0"), patientMember("m1"), patientMember("m2")]);

test("a first member that lost its directory never serves beside the members that were added to it", async () => {
  const [m0, m1, m2] = await three();
  await m0.start().says(READY);
  await m0.call("kv/put", { ...KEY, value: btoa("anna") });
  for (const member of [m1, m2]) {
    await m0.add([member.peerUrl]);
    await member.join(await m0.list()).says(READY);
  }
  const old = (await m0.status()).header.member_id;

  await m0.loseDisk();
  const waiting = m0.start();
  await waiting.says(/remembers a member at the address of m0.*etcdctl member remove/);
  await expect(m0.call("kv/put", KEY)).rejects.toThrow("has not joined");
  await m1.remove(old);
  const added = await m1.add([m0.peerUrl]);
  await waiting.says(READY);
  expect(await m0.call("kv/range", KEY)).toMatchObject({ ...ANNA, header: { member_id: added } });

  // This time, the former peers call late.
  await Promise.all([m0.loseDisk(), m1.kill(), m2.kill()]);
  const alone = m0.start();
  await alone.says(READY);
  await m0.call("kv/put", { ...KEY, value: btoa("ben") });
  m1.start();
  await alone.says(/began a second cluster: m1 of cluster/);
  await expect(m0.call("kv/put", KEY)).rejects.toThrow("second cluster");
  await expect(m0.call("kv/range", { ...KEY, serializable: true })).rejects.toThrow("second cluster");
  alone.child.kill();
  await alone.ended;

  // Each restart asks again.
  await m0.start().says(/"clusterIdMismatch".*began a second cluster/);
  await Promise.all([m0.kill(), m1.kill()]);
  await m0.start().says(READY);
  expect(await m0.call("kv/range", KEY)).toMatchObject({ kvs: [{ value: btoa("ben") }] });
}, 240_000);

test("a member starts on its directory under another name, and one import for each member restores its snapshot", async () => {
  const old = await patientMember("old");
  await old.start().says(READY);
  await old.call("kv/put", { ...KEY, value: btoa("anna"), lease: (await old.call("lease/grant", { TTL: 600 })).ID });
  await old.kill();
  await old.start("--name=new", `--initial-cluster=new=${old.peerUrl}`).says(READY);
  expect(old.log()).toContain("keeps that name in place of new");

  const file = join(old.data, "snapshot.db");
  const stream = await (await fetch(`${old.clientUrl}/v3/maintenance/snapshot`, { method: "POST", body: "{}" })).text();
  await writeFile(
    file,
    stream
      .trim()
      .split("\n")
      .map((line) => Buffer.from(JSON.parse(line).result.blob ?? "", "base64")),
  );

  const members = await three();
  const list = members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join();
  for (const { name, data } of members.toReversed())
    expect(await synod(["import", "--from-etcd", file, "--data", data, "--name", name, "--peers", list])).toMatchObject(
      { code: 0 },
    );
  await Promise.all(members.map((member) => member.start(`--initial-cluster=${list}`).says(READY)));
  for (const member of members) expect(await member.call("kv/range", KEY)).toMatchObject(ANNA);
  expect((await members[0].list()).filter(({ isLearner }) => isLearner !== true)).toHaveLength(3);
}, 240_000);
