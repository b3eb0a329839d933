import { readdir } from "node:fs/promises";
import { describe, expect, it } from "vitest";
import { openStore, readBackup } from "../../../src/backup/archive/backup-location.ts";
import { problemsOf, readCatalog } from "../../../src/backup/archive/catalog.ts";
import { MINIO } from "../files/s3-server.ts";
import { type Archiving, end, withArchiving } from "./archiving.ts";

const NODE_OPTIONS = `--import=${new URL("kill-hook.ts", import.meta.url).href}`;

async function expectOneRange({ archive }: Archiving): Promise<void> {
  const { timelines } = await readCatalog(await openStore(archive));
  expect(timelines.flatMap(problemsOf)).toEqual([]);
  expect(timelines.map(({ ranges }) => ranges.length)).toEqual([1]);
}

for (const kind of ["directory", "bucket"]) {
  describe.skipIf(kind === "bucket" && !MINIO)(`an archive in a ${kind}`, () => {
    it("survives a kill at every step of the archiver", { timeout: 900_000 }, () =>
      withArchiving({ snapshotBytes: 1024 ** 2 }, async (site) => {
        if (kind === "bucket") await site.useBucket();
        const { archive } = site;
        for (let step = 1; ; step++) {
          site.archive = `${archive}-${step}`;
          const victim = site.start([], { NODE_OPTIONS, KILL_AT: String(step) });
          await victim.says(/Saved/).catch(() => {});
          await site.write();
          if ((await end(victim)) === 0) return expect(step).toBeGreaterThan(15);
          expect(await victim.ended).toBe("SIGKILL");
          const next = site.start();
          await next.says(/Archiving/);
          const last = await site.write();
          expect(await end(next)).toBe(0);
          await site.expectEnd(last);
          await expectOneRange(site);
          expect((await readdir(site.cluster.directory)).filter((name) => name.startsWith("synod-archiver"))).toEqual(
            [],
          );
        }
      }),
    );

    it("has every revision after two archivers have written to it", () =>
      withArchiving({ nodes: 3 }, async (site) => {
        const server = kind === "bucket" ? await site.useBucket() : null;
        const [one, other] = [site.start(), site.start([], {}, site.cluster.urls.toReversed())];
        await site.roundTrip();
        if (server !== null) server.faults = { PUT: [500, "lose response", "reset", 403] };
        for (let trip = 0; trip < 8; trip++) {
          if (trip === 5) await end(one, "SIGKILL");
          await site.roundTrip();
        }
        expect(await end(other)).toBe(0);
        await expectOneRange(site);
        for (let revision = 2; revision <= 10; revision++)
          expect((await readBackup(site.archive, { revision })).state.get(Buffer.from("key"))?.version).toBe(
            revision - 1,
          );
      }));
  });
}
