import { join } from "node:path";
import { expect, it } from "vitest";
import { freePorts } from "../../harness/free-ports.ts";
import { SeparateMembers, synod } from "../../harness/process/separate-members.ts";
import { end, startArchiver, withArchiving } from "./archiving.ts";

it("shows a drill that archives beside production, refuses to guess, and obeys the command that it names", () =>
  withArchiving({}, async (site) => {
    const { cluster } = await site.client.status();
    site.start();
    await site.roundTrip();
    await SeparateMembers.use(async (members) => {
      const ports = await freePorts(1);
      const flags = [`--data=${join(members.directory, "a")}`, "--name=a", `--address=127.0.0.1:${ports[0]}`];
      expect(await synod(["backup", "restore", site.archive, ...flags])).toMatchObject({ code: 0 });
      const drill = startArchiver(site.archive, await members.start(["a"], { ports }));
      await drill.says(/Saved/);
      await end(drill);
    });
    await site.until(({ choose }) => choose);
    expect((await synod(["backup", "check", site.archive])).output).toMatch(/^SYNOD_ERR_NO_RESTORE_POINT.*--cluster/);
    await site.roundTrip(cluster ?? "");
    expect((await synod(["backup", "check", site.archive])).output).toMatch(
      new RegExp(`^SYNOD_ERR_NO_RESTORE_POINT.* ${cluster} .last write: revision 3 at `),
    );

    const { output } = await synod(["status", "--endpoint", site.cluster.urls.join()]);
    const chosen = await synod(`${/backup choose .*/.exec(output)?.[0]} --yes`.split(" "));
    expect(chosen.output).toContain(`A restore chooses revision 3 of cluster ${cluster}.`);
    await site.until(({ choose }) => choose === null);
    await site.roundTrip();
  }));
