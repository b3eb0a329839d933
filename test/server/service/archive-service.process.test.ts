import { expect, it } from "vitest";
import { type ArchiveReport, decodePage } from "../../../src/api/archiving.ts";
import { MAX_ARCHIVES } from "../../../src/store/archive-table.ts";
import { metric } from "../../harness/process/http.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { withArchiving } from "../../backup/archiver/archiving.ts";

it("judges each archive by its own reports, and dates a write by its timestamp", () =>
  withArchiving({}, async (site) => {
    const { url } = await site.cluster.leader();
    const report = async (body: ArchiveReport) =>
      (await fetch(`${url}/v1/archive`, { method: "POST", body: JSON.stringify(body) })).json();
    const page = async () => decodePage(await (await fetch(`${url}/v1/log`)).bytes());
    const write = async () => ({
      revision: await site.write(),
      slot: (await page()).to.slot,
      timelineNumber: 2,
      sinceMs: 1,
    });

    const names = Array.from({ length: MAX_ARCHIVES }, (_, index) => `a${index}`);
    const first = await write();
    await Promise.all(names.map((name) => report({ name, archived: first })));
    expect(new Set((await page()).watermarks)).toEqual(
      new Set(names.map((name) => ({ name, timelineNumber: 2, slot: first.slot }))),
    );
    expect(await report({ name: "more" })).toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });

    const choose = "synod backup choose a3 --cluster c";
    await report({ name: "a3", choose });
    await report({ name: "a4", warning: "A file is corrupt." });
    const { output } = await synod(["status", "--endpoint", url]);
    expect(output).toMatch(
      new RegExp(`archive a3 .*\n.*"Everything lost".*run: ${choose}\n\nThe archive a4 .*\n.*A file is corrupt`),
    );
    const sentMs = Date.now();
    const { leaderMs } = (await report({ name: "a0", askTime: true })) as { leaderMs: number };
    expect(leaderMs).toBeGreaterThanOrEqual(sentMs);

    const second = await write();
    const answeredMs = Date.now();
    await report({ name: "a3", archived: second });
    await report({ name: "a0", archived: first, askTime: true });
    expect(await site.status()).toMatchObject({ name: "a3", choose, unarchivedMs: 0 });
    expect(await metric(url, "synod_archive_contested")).toBe(1);
    const leastMs = Date.now() - answeredMs;
    const ageMs = Math.round(1_000 * (await metric(url, "synod_unarchived_age_seconds")));
    expect(ageMs).toBeGreaterThanOrEqual(leastMs);
    expect(ageMs).toBeLessThanOrEqual(Date.now() - sentMs);

    await fetch(`${url}/v1/archive`, { method: "DELETE" });
    await report({ name: "more" });
    expect((await site.client.status()).archives).toMatchObject([{ name: "more" }]);
    expect(await metric(url, "synod_archive_contested")).toBe(0);
  }));
