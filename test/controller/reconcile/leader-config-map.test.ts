import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { Leadership } from "../../../src/controller/plan/actions.ts";
import { LeaderConfigMap } from "../../../src/controller/reconcile/leader-config-map.ts";
import { CORE, memberIdOf, Fixture } from "./fixture.ts";

const CLUSTER = "c".repeat(32);

describe("the leader ConfigMap", () => {
  let fixture: Fixture;
  let configMap: LeaderConfigMap;
  beforeEach(async () => {
    fixture = await Fixture.start(1);
    configMap = new LeaderConfigMap(fixture.client, fixture.assertHeld);
    fixture.recordBootstrap(CLUSTER);
  });
  afterEach(() => fixture.close());

  const leads = (ordinal: number, round: number, cluster = CLUSTER): Leadership => ({
    cluster,
    leader: `x-${ordinal}`,
    round,
    memberId: memberIdOf(ordinal),
    address: `x-${ordinal}:7400`,
    sinceMs: 1_000 * round,
  });
  const content = (): Record<string, string> | undefined =>
    fixture.server.get(`${CORE}/configmaps`, "x-leader")?.["data"] as Record<string, string> | undefined;
  const publish = (leadership: Leadership): Promise<boolean> => configMap.publish(fixture.cluster, leadership);

  it("shows the leader and is owned by the cluster", async () => {
    expect(await publish(leads(0, 7))).toBe(true);
    expect(content()).toEqual({
      leader: "x-0",
      ballot: "7.1599",
      address: "x-0:7400",
      since: "1970-01-01T00:00:07.000Z",
      cluster: CLUSTER,
      memberId: memberIdOf(0),
    });
    expect(fixture.server.get(`${CORE}/configmaps`, "x-leader")?.metadata.ownerReferences).toMatchObject([
      { uid: fixture.cluster.metadata.uid, controller: true },
    ]);
  });

  it("does not change another owner's ConfigMap of the same name", async () => {
    const foreign = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "x-leader" }, data: { mine: "1" } };
    fixture.server.put(`${CORE}/configmaps`, foreign as never);
    expect(await publish(leads(0, 7))).toBe(false);
    expect(content()).toEqual({ mine: "1" });
  });

  it("keeps the highest ballot, by round and then by member id, in whatever order reports arrive", async () => {
    const reports = [leads(1, 3), leads(2, 5), leads(0, 2), leads(1, 5), leads(2, 4), leads(0, 5)];
    for (const report of reports) await publish(report);
    expect(content()).toMatchObject({ ballot: "5.2799" });
    await publish(leads(0, 10));
    expect(content()).toMatchObject({ ballot: "10.1599" });
  });

  it("is not written if its content is up to date", async () => {
    await publish(leads(0, 7));
    const writes = fixture.server.writes.length;
    expect(await publish({ ...leads(0, 7), sinceMs: 99_000 })).toBe(false);
    expect(fixture.server.writes).toHaveLength(writes);
  });

  it("keeps the newer of two ballots that are written at the same time", async () => {
    await publish(leads(0, 1));
    // The content changes between the comparison and the write.
    let raced = false;
    fixture.server.fault = ({ method, path }) => {
      if (method === "PATCH" && path.endsWith("x-leader") && !raced) {
        raced = true;
        fixture.server.put(`${CORE}/configmaps`, {
          ...fixture.server.get(`${CORE}/configmaps`, "x-leader"),
          data: { ...content(), ballot: "9.2799", leader: "x-2", memberId: memberIdOf(2) },
        } as never);
      }
      return null;
    };
    expect(await publish(leads(1, 5))).toBe(false);
    expect(content()).toMatchObject({ ballot: "9.2799" });
  });

  it("is retried a limited number of times after conflicts", async () => {
    await publish(leads(0, 1));
    fixture.server.fault = ({ method }) => (method === "PATCH" ? { status: 409 } : null);
    await expect(publish(leads(1, 5))).rejects.toMatchObject({ outcome: "conflict" });
    expect(fixture.server.writes.filter(({ method }) => method === "PATCH")).toHaveLength(5);
  });

  it("ignores members of a foreign cluster, and lets the current cluster replace an earlier one", async () => {
    expect(await publish(leads(1, 50, "d".repeat(32)))).toBe(false);
    await publish(leads(0, 7));
    expect(await publish(leads(1, 50, "d".repeat(32)))).toBe(false);
    expect(content()).toMatchObject({ ballot: "7.1599" });
    fixture.server.put(`${CORE}/configmaps`, {
      ...fixture.server.get(`${CORE}/configmaps`, "x-leader"),
      data: { ...content(), cluster: "d".repeat(32), ballot: "90.1599" },
    } as never);
    await publish(leads(0, 7));
    expect(content()).toMatchObject({ ballot: "7.1599", cluster: CLUSTER });
  });

  it("uses the cluster id in the status if a recovered cluster has no bootstrap record", async () => {
    fixture.server.remove(`${CORE}/configmaps`, "x-bootstrap");
    expect(await publish(leads(0, 7))).toBe(false);
    const recovered = { ...fixture.cluster, status: { ...fixture.cluster.status, clusterId: CLUSTER } };
    expect(await configMap.publish(recovered, leads(1, 8, "d".repeat(32)))).toBe(false);
    expect(await configMap.publish(recovered, leads(0, 7))).toBe(true);
    expect(content()).toMatchObject({ ballot: "7.1599" });
  });

  it.each([{}, { leader: "nobody" }, { ballot: "seven" }])("is repaired after a manual change: %o", async (edit) => {
    await publish(leads(0, 7));
    const whole = content() ?? {};
    const data = Object.keys(edit).length === 0 ? {} : { ...whole, ...edit };
    fixture.server.put(`${CORE}/configmaps`, {
      ...fixture.server.get(`${CORE}/configmaps`, "x-leader"),
      data,
    } as never);
    await publish(leads(0, 7));
    expect(content()).toMatchObject({ leader: "x-0", ballot: "7.1599" });
  });
});
