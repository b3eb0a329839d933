import type { V1CronJob } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import type { PaxosClusterStatus } from "../../../src/controller/resource/paxos-cluster.ts";
import { condition, observe } from "./observation.ts";

const BACKUP = { schedule: "0 * * * *", claimName: "backups" };
const [TEN, ELEVEN] = ["2026-01-01T10:00:00Z", "2026-01-01T11:00:00Z"];
const ONE_ACTIVE = [{ name: "demo-backup-1" }];

/** A cluster whose CronJob has this status, as the API server writes it. */
function scheduled(
  status: { lastScheduleTime?: string; lastSuccessfulTime?: string; active?: object[] },
  before?: PaxosClusterStatus,
): Observed {
  const observed = observe({ spec: { backup: BACKUP }, ...(before === undefined ? {} : { status: before }) });
  const cronJob = observed.objects.get("CronJob/demo-backup") as V1CronJob;
  const objects = new Map(observed.objects).set("CronJob/demo-backup", { ...cronJob, status } as never);
  return { ...observed, objects, nowMs: Date.parse(ELEVEN) };
}

describe("the condition BackedUp", () => {
  const backedUp = (...given: Parameters<typeof scheduled>): string => condition(scheduled(...given), "BackedUp");

  it("says whether the last scheduled backup succeeded", () => {
    expect(backedUp({})).toBe("Unknown NoneYet");
    expect(backedUp({ lastScheduleTime: TEN, lastSuccessfulTime: "2026-01-01T10:00:09Z" })).toBe("True BackupSaved");
    expect(backedUp({ lastScheduleTime: TEN })).toBe("False BackupFailed");
    expect(backedUp({ lastScheduleTime: ELEVEN, lastSuccessfulTime: TEN })).toBe("False BackupFailed");
  });

  it("does not change while the next backup is being saved", () => {
    const failed = plan(scheduled({ lastScheduleTime: TEN })).status ?? undefined;
    const next = { lastScheduleTime: ELEVEN, active: ONE_ACTIVE };
    expect(backedUp(next, failed)).toBe("False BackupFailed");
    expect(backedUp(next)).toBe("Unknown Running");
  });

  it("stops saying that the first backup is not due once it has begun", () => {
    const waiting = plan(scheduled({})).status ?? undefined;
    expect(backedUp({ lastScheduleTime: TEN, active: ONE_ACTIVE }, waiting)).toBe("Unknown Running");
  });

  it("does not stay true while no more backups are scheduled", () => {
    const saved = scheduled({ lastScheduleTime: TEN, lastSuccessfulTime: TEN });
    expect(condition({ ...saved, nowMs: saved.nowMs + 25 * 3_600_000 }, "BackedUp")).toBe("Unknown Overdue");
    Object.assign((saved.objects.get("CronJob/demo-backup") as V1CronJob).spec ?? {}, { suspend: true });
    expect(condition(saved, "BackedUp")).toBe("Unknown Suspended");
  });

  it("names the last good backup, and keeps its time if the CronJob was created again", () => {
    const saved = plan(scheduled({ lastScheduleTime: TEN, lastSuccessfulTime: TEN })).status ?? undefined;
    expect(saved?.lastBackupAt).toBe(TEN);
    const { status } = plan(scheduled({ lastScheduleTime: ELEVEN }, saved));
    expect(status?.lastBackupAt).toBe(TEN);
    expect(status?.conditions?.find(({ type }) => type === "BackedUp")?.message).toContain(
      `last backup is from ${TEN}`,
    );
  });

  it("does not exist without a schedule, and then neither does the CronJob", () => {
    const { cluster, ...observed } = scheduled({});
    const { backup: _, ...spec } = cluster.spec;
    const planned = plan({ ...observed, cluster: { ...cluster, spec } });
    expect(planned.status?.conditions?.map(({ type }) => type)).not.toContain("BackedUp");
    expect(planned.actions).toContainEqual(expect.objectContaining({ type: "deleteObject", kind: "CronJob" }));
  });
});
