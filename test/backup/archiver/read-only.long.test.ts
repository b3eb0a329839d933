import { expect, it, onTestFinished } from "vitest";
import { synod } from "../../harness/process/separate-members.ts";
import { mountable, SmallDisk } from "../../process/small-disk.ts";
import { MINIO } from "../files/s3-server.ts";
import { type Archiving, withArchiving } from "./archiving.ts";

/** With this retention, the archiver merges and prunes every few seconds. */
async function drillBesideArchiver(site: Archiving, location: string, env = {}): Promise<void> {
  const run = (...args: string[]) => synod(["backup", ...args], env);
  const archiver = site.start(["--retention", "6s"]);
  await site.roundTrip();
  const saved = await run("save", `${location}/a.backup`, "--endpoint", site.cluster.urls.join());
  expect(saved.output).toMatch(/EROFS|AccessDenied/);
  const writing = setInterval(() => site.write().catch(() => {}), 200);
  onTestFinished(() => clearInterval(writing));
  for (let round = 0; !/(expired[^]*){3}/.test(archiver.output); round++) {
    const member = [`--data=${site.cluster.directory}/drill-${round}`, "--name=a", "--address=a:1"];
    for (const command of [["list"], ["check"], ["restore", ...member]]) {
      const promised = (await site.status())?.revision ?? Infinity;
      const { code, output } = await run(...command, location);
      expect({ code, output }).toEqual({ code: 0, output: expect.not.stringMatching(/lacks|corrupt/) });
      expect(Number(/revision (\d+)/.exec(output)?.[1])).toBeGreaterThanOrEqual(promised);
    }
  }
  expect(archiver.output).not.toMatch(/Cannot|lost|lacks/);
}

it.skipIf(!MINIO)("lists, checks and restores a busy archive with read-only credentials", () =>
  withArchiving({}, async (site) => {
    const server = await site.useBucket();
    await drillBesideArchiver(site, site.archive, server.readOnlyEnvironment());
  }),
);

it.skipIf(!mountable("tmpfs"))("lists, checks and restores a busy archive on a read-only mount", () =>
  withArchiving({}, async (site) => {
    const view = await SmallDisk.readOnlyView(`${site.cluster.directory}.view`, site.cluster.directory);
    await drillBesideArchiver(site, `${view.directory}/archive`).finally(() => view.remove());
  }),
);
