import { expect, it } from "vitest";
import { add, change, joining, list, started } from "../members/in-process.ts";
import { certified, freeUrl, PATIENCE, start } from "./members.ts";

const ENTRY = { key: btoa("key"), value: btoa("x".repeat(100_000)) };

it("with certificates, a new member gets its data and its id from a snapshot", async () => {
  const first = await started(await start(await freeUrl(), certified(), { snapshotBytes: 50_000 }));
  const url = await freeUrl();
  const ID = await add(first, url);
  await first.etcd("kv/put", ENTRY);
  const snapshotSlot = async ({ service }: typeof first): Promise<number> =>
    Number(/^synod_snapshot_slot\S* (\d+)/m.exec((await service.metrics()).text)?.[1]);
  await expect.poll(() => snapshotSlot(first), PATIENCE).toBeGreaterThan(0);
  // After a restart, the log begins at the snapshot.
  await first.stop();
  await start(first.url, first.flags);
  const b = await started(await start(url, { ...certified(), ...joining("b", url, first.url) }));
  // Its own log is too short for a snapshot.
  expect(await snapshotSlot(b)).toBeGreaterThan(0);
  expect(await b.etcd("kv/range", { key: ENTRY.key })).toMatchObject({ header: { member_id: ID }, kvs: [ENTRY] });
});

it("with certificates, a member that missed the replacement of all its peers follows the unknown leader", async () => {
  const a = await started(await start(await freeUrl(), certified()));
  const join = async (name: string, isLearner: boolean) => {
    const url = await freeUrl();
    await add(a, url, isLearner);
    return started(await start(url, { ...certified(), ...joining(name, url, a.url) }));
  };
  const absent = await join("absent", true);
  await absent.stop();
  const b = await join("b", false);
  await change(b, "remove", { ID: (await list(a))[0].ID });
  await a.removed;
  await a.stop();
  const back = await started(await start(absent.url, absent.flags));
  expect(await list(back)).toMatchObject([{ name: "b" }, { name: "absent" }]);
});
