import { expect, test } from "vitest";
import type { Hour } from "../harness/age/old-cluster.ts";
import { timeLimit } from "../harness/time-limit.ts";
import { findTool } from "../../tools/install/path.ts";
import { alertsIn } from "./alerts.ts";
import { expectRestart, oldMembers } from "./old-members.ts";

const HOURS = 30 * 24;
/** The writer then writes every 18 s, a client logs in every minute, and the lock has a TTL of half an hour. */
const SLOWDOWN = 180;

const MEASURES: Readonly<Record<string, (hour: Hour) => number | number[]>> = {
  "bytes of memory": ({ memoryBytes }) => memoryBytes,
  "bytes on disk": ({ members }) => members.map(({ diskBytes }) => diskBytes),
  "bytes of a restart": ({ members }) => members.map(({ restartBytes }) => restartBytes),
  "records of a restart": ({ members }) => members.map(({ restartRecords }) => restartRecords),
  "series of metrics": ({ members }) => members.map(({ metrics }) => metrics.split("\n").length),
};

test.skipIf(findTool("promtool") === null)(
  "in a month nothing grows and no alert fires",
  { timeout: timeLimit(20 * 60_000) },
  async () => {
    // A member remembers its recent slots. Without the renewals, these slow clients would need 26 days to fill that ring.
    const old = await oldMembers({
      workloads: ["lock", "writer", "visitors", "renewals"],
      hours: HOURS,
      slowdown: SLOWDOWN,
    });
    const { hours, members } = old;
    expect.soft(old.logTimeMs / 3_600_000).toBeGreaterThan(0.99 * HOURS);
    for (const [name, measure] of Object.entries(MEASURES)) {
      const peakOf = (third: number): number =>
        Math.max(...hours.slice((third * HOURS) / 3, ((third + 1) * HOURS) / 3).flatMap(measure));
      process.stdout.write(`${name}, the peak of each ten days: ${[0, 1, 2].map(peakOf).join(", ")}\n`);
      // Tables and caches fill in the first ten days.
      expect.soft(peakOf(2), name).toBeLessThan(1.05 * peakOf(1));
    }
    expect.soft(await alertsIn(hours, members.directory)).toEqual([]);
    // The same check must notice one bad scrape.
    const full = JSON.parse(
      JSON.stringify(hours.slice(0, 3)).replace("synod_disk_full 0", "synod_disk_full 1"),
    ) as Hour[];
    expect.soft(await alertsIn(full, members.directory)).toEqual(["SynodDiskFull"]);
    await expectRestart(old);
  },
);
