import { mkdirSync, renameSync } from "node:fs";
import { expect, it } from "vitest";
import { synod } from "../../harness/process/separate-members.ts";
import { end, withArchiving } from "./archiving.ts";

it("archives writes, stores the rest on SIGTERM, and resumes without a full backup", () =>
  withArchiving({}, async (site) => {
    expect(await site.status()).toEqual({
      name: "",
      expected: false,
      unarchivedMs: 0,
      revision: null,
      error: null,
      choose: null,
      warning: null,
    });
    await site.write();
    expect((await site.status())?.unarchivedMs).toBeGreaterThan(0);
    const first = site.start();
    await site.roundTrip();
    const last = await site.write();
    expect(await end(first)).toBe(0);
    await site.expectEnd(last);

    await site.write();
    const { output } = await synod(["status", "--endpoint", site.cluster.urls.join()]);
    expect(output).toContain(` reaches revision ${last}. The oldest write that it lacks is`);
    const second = site.start();
    await site.roundTrip();
    expect(site.files("backup")).toHaveLength(1);

    // It does not stop on an archive that somebody has just taken away.
    renameSync(site.archive, `${site.archive}-moved`);
    mkdirSync(site.archive);
    const final = await site.write();
    expect(await end(second)).toBe(0);
    await site.expectEnd(final);
  }));
