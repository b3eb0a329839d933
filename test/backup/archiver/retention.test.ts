import { expect, it } from "vitest";
import { put } from "../../store/helpers.ts";
import { HOUR_MS } from "../archive/archived-cluster.ts";
import { Site } from "./site.ts";

const DAY_MS = 24 * HOUR_MS;

it("an archiver without a retention of its own keeps that of the archive, until one is given", async () => {
  const site = new Site();
  site.clock.wallMs = () => site.truth.nowMs;
  const backupsAfter = async (days: number | null): Promise<number> => {
    const archiver = site.archiver(site.own, { retentionMs: (days ?? 7) * DAY_MS, hasDefaultRetention: days === null });
    for (const step of ["copy", "save", "copy", "tidy"] as const) await archiver[step]();
    return (await site.backups()).length;
  };
  for (let week = 0; week < 5; week++) {
    site.own.write(put("key", `week ${week}`));
    await backupsAfter(90);
    site.truth.nowMs += 6 * DAY_MS;
  }
  expect([await backupsAfter(90), await backupsAfter(null)]).toEqual([5, 5]);
  expect([await backupsAfter(20), await backupsAfter(null)]).toEqual([4, 4]);
  expect(await backupsAfter(7)).toBe(2);
  site.truth.nowMs += 6 * DAY_MS;
  expect(await backupsAfter(null)).toBe(1);
});
