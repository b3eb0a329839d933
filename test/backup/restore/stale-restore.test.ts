import { expect, it } from "vitest";
import type { ArchiveFile } from "../../../src/backup/archive/archive-file.ts";
import { refuseStaleRestore } from "../../../src/backup/restore/stale-restore.ts";
import { ArchivedCluster, hour } from "../archive/archived-cluster.ts";

const refusal = ({ cluster }: ArchivedCluster) => ({
  code: "SYNOD_ERR_ALREADY_BOOTSTRAPPED",
  message: expect.stringContaining(cluster),
});

it.each([{ revision: 3 }, hour(2), { cluster: "a".repeat(32) }])("restores %j only once", async (point) => {
  const first = new ArchivedCluster();
  const archive = first.store.locate("");
  await first.archive("Bss");
  await refuseStaleRestore(archive, point);
  const second = await first.successor("b", point);
  await second.archive("Bss");
  await expect(refuseStaleRestore(archive, point)).rejects.toMatchObject(refusal(second));
  await first.archive("s");
  await second.choose();
  await expect(refuseStaleRestore(archive, point)).rejects.toMatchObject(refusal(second));
  await refuseStaleRestore(archive, { revision: second.state.revision - 1 });
});

it.each([
  ["has written on", (source: ArchivedCluster) => source.archive("s")],
  [
    "has gone back in time",
    async (source: ArchivedCluster) => {
      const copy = Object.assign(new ArchivedCluster(source.store), { timelineNumber: 2 });
      await copy.archive("Bs");
    },
  ],
  [
    "has written on, and the successor's header is lost",
    async (source: ArchivedCluster, backup?: ArchiveFile) => {
      await source.archive("s");
      source.corrupt(backup, 0);
    },
  ],
])("names both clusters if the source of an earlier restore %s", async (_, change) => {
  const first = new ArchivedCluster();
  await first.archive("Bss");
  const point = { cluster: first.cluster };
  const second = await first.successor("b", point);
  const [backup] = await second.archive("Bss");
  await change(first, backup);
  await expect(refuseStaleRestore(first.store.locate(""), point)).rejects.toThrow(
    new RegExp(
      `names cluster ${first.cluster}.* leave out cluster ${second.cluster} .* set cluster to ${second.cluster}`,
    ),
  );
});

it.each(["", "s"])("takes production's id after a drill, and the writes '%s'", async (script) => {
  const production = new ArchivedCluster();
  await production.archive("Bs");
  await (await production.successor("b")).backup();
  await production.archive(script);
  await refuseStaleRestore(production.store.locate(""), { cluster: production.cluster });
});

it("refuses a revision of an ancestor that no id names", async () => {
  const first = new ArchivedCluster();
  await first.archive("Bs");
  const second = await first.successor("b");
  await second.archive("Bs");
  await expect(refuseStaleRestore(first.store.locate(""), { revision: 3 })).rejects.toMatchObject(refusal(second));
});

it("takes production's id after a drill of an earlier point, until a person replaces production", async () => {
  const production = new ArchivedCluster();
  await production.archive("Bs");
  const drill = await production.successor("b", { revision: 2 });
  await drill.archive("Bs");
  await production.archive("s");
  const check = () => refuseStaleRestore(production.store.locate(""), { cluster: production.cluster });
  await check();
  await drill.choose();
  await expect(check()).rejects.toMatchObject(refusal(drill));
});

it("restores another source only while no cluster in its own archive has had a key", async () => {
  const own = new ArchivedCluster();
  await refuseStaleRestore(own.store.locate(""), {});
  await own.archive("B");
  await refuseStaleRestore(own.store.locate(""), {});
  await own.archive("s");
  await expect(refuseStaleRestore(own.store.locate(""), {})).rejects.toMatchObject(refusal(own));
});
