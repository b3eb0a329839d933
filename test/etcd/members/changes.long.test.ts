import { expect, it } from "vitest";
import { patientMember, READY } from "./processes.ts";

const KEY = { key: btoa("key"), value: btoa("value") };

it("grows from one member to three and shrinks again, with the ids that add returned", async () => {
  const [a, b, c] = [await patientMember("a"), await patientMember(`b/ü ${"x".repeat(200)}`), await patientMember("c")];
  await a.start().says(READY);
  const idA = (await a.status()).header.member_id;
  const idB = await a.add([b.peerUrl, "http://127.0.0.1:1"]);
  expect((await a.list())[1]).toEqual({ ID: idB, peerURLs: ["http://127.0.0.1:1", b.peerUrl] });
  // etcd would have no quorum now.
  await a.call("kv/put", KEY);
  await b.join(await a.list()).says(READY);
  expect((await b.status()).header.member_id).toBe(idB);

  const idC = await b.add([c.spareUrl], true);
  await b.update(idC, [c.peerUrl]);
  const unstarted = await b.add([a.spareUrl]);
  await a.call("maintenance/transfer-leadership", { targetID: idB });
  await c.join(await a.list()).says(READY);
  await a.remove(unstarted);
  expect(await c.status()).toMatchObject({ header: { member_id: idC }, leader: idB, isLearner: true });
  await a.promote(idC);
  expect((await a.list()).map(({ ID, name, isLearner }) => [ID, name, isLearner])).toEqual([
    [idA, a.name, undefined],
    [idB, b.name, undefined],
    [idC, c.name, undefined],
  ]);

  await a.kill();
  await b.update(idA, [a.spareUrl]);
  await a.start(`--listen-peer-urls=${a.spareUrl}`, "--initial-cluster=gone=http://gone:1").says(READY);
  expect((await a.list())[0].peerURLs).toEqual([a.spareUrl]);

  expect(await b.remove(idB)).toMatchObject({ header: { member_id: idB }, members: [{ ID: idA }, { ID: idC }] });
  expect(await b.ended()).toBe(0);
  await c.remove(idA);
  expect(await a.ended()).toBe(0);
  expect(a.log()).not.toContain("does not match");
  expect(await c.call("kv/range", { key: KEY.key })).toMatchObject({ kvs: [KEY] });
  expect(await a.start().ended).toBe(0);
});

it("takes back a member that lost its disk only after remove and add", async () => {
  const [a, b, c] = [await patientMember("a"), await patientMember("b"), await patientMember("c")];
  const initialMembers = `--initial-cluster=${[a, b, c].map(({ name, peerUrl }) => `${name}=${peerUrl}`).join()}`;
  await Promise.all([a, b, c].map((each) => each.start(initialMembers).says(READY)));
  const old = (await c.status()).header.member_id;
  await c.loseDisk();
  const joining = c.join(await a.list());
  await joining.says(/etcdctl member remove/);
  expect((await a.list())[2]).toMatchObject({ ID: old, clientURLs: [c.clientUrl, "http://proxy:1"] });
  await expect(c.status()).rejects.toThrow("has not joined");
  await expect(a.add([c.spareUrl])).rejects.toThrow("unhealthy cluster");
  await expect(a.remove((await b.status()).header.member_id)).rejects.toThrow("unhealthy cluster");

  await a.remove(old);
  const id = await a.add([c.peerUrl]);
  await joining.says(READY);
  expect((await c.status()).header.member_id).toBe(id);

  // This removal needs the new member's vote. The removed member hears of it when it returns.
  const idB = (await b.status()).header.member_id;
  await b.kill();
  await c.remove(idB);
  expect(await b.start(initialMembers).ended).toBe(0);
});

it("refuses what etcd refuses, and keeps reservations through a crash", async () => {
  const a = await patientMember("a");
  const at = (port: number) => [`http://127.0.0.1:${port}`];
  await a.start("--max-learners=2").says(READY);
  for (const urls of [[], ["one:1"], ["http://one"], ["http://one:1/path"], Array(9).fill("http://one:1")])
    await expect(a.add(urls)).rejects.toThrow("given member URLs are invalid");
  await expect(a.add([a.peerUrl])).rejects.toThrow("Peer URLs already exists");
  const rivals = await Promise.allSettled([1, 2, 3, 4].map((port) => a.add(at(port), true)));
  expect(rivals.flatMap((each) => (each.status === "rejected" ? each.reason.message : []))).toEqual(
    Array(2).fill("etcdserver: too many learner members in cluster"),
  );
  const [own, learner] = await a.list();
  await expect(a.update(learner.ID, [a.peerUrl])).rejects.toThrow("Peer URLs already exists");
  await expect(a.promote(learner.ID)).rejects.toThrow("in sync with leader");
  await expect(a.promote(await a.add(at(5)))).rejects.toThrow(/only promote a learner member$/);
  await expect(a.add(at(6))).rejects.toThrow("not enough started members");
  await expect(a.remove(own.ID)).rejects.toThrow("not enough started members");
  for (const change of [a.remove, a.promote, a.update])
    await expect(change("1", at(6))).rejects.toThrow("member not found");

  const before = await a.list();
  await a.kill();
  await a.start("--strict-reconfig-check=false").says(READY);
  expect(await a.list()).toEqual(before);
  await Promise.all([6, 7, 8, 9, 10, 11, 12].map((port) => a.add(at(port))));
  await expect(a.add(at(13))).rejects.toThrow("SYNOD_ERR_TOO_MANY_MEMBERS");

  for (const name of ["root", "guest"]) await a.call("auth/user/add", { name, password: name });
  await a.call("auth/user/grant", { user: "root", role: "root" });
  await a.call("auth/enable");
  const logIn = async (name: string) => ({
    authorization: (await a.call("auth/authenticate", { name, password: name })).token,
  });
  const guest = await logIn("guest");
  for (const change of ["add", "update", "promote", "remove"])
    await expect(a.call(`cluster/member/${change}`, {}, guest)).rejects.toThrow("permission denied");
  await a.call("cluster/member/remove", { ID: learner.ID }, await logIn("root"));
});
