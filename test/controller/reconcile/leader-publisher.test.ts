import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { LeaderInfo } from "../../../src/controller/member-api/leader-info.ts";
import { LeaderConfigMap } from "../../../src/controller/reconcile/leader-config-map.ts";
import { LeaderPublisher } from "../../../src/controller/reconcile/leader-publisher.ts";
import { CORE, Fixture, memberIdOf } from "./fixture.ts";

const CLUSTER = "c".repeat(32);

describe("publishing a leader that a member reports", () => {
  let fixture: Fixture;
  let publisher: LeaderPublisher;
  let changes: string[];
  let errors: unknown[];

  beforeEach(async () => {
    fixture = await Fixture.start(3);
    [changes, errors] = [[], []];
    fixture.recordBootstrap(CLUSTER);
    publisher = new LeaderPublisher({
      configMap: new LeaderConfigMap(fixture.client, fixture.assertHeld),
      wallMs: () => fixture.clock.wallMs(),
      mayWrite: () => fixture.held,
      clusterOf: () => fixture.cluster,
      onChange: (key) => changes.push(key),
      onError: (error) => errors.push(error),
    });
  });
  afterEach(() => fixture.close());

  const watched = (ordinal: number) => ({
    key: "n/x",
    name: `x-${ordinal}`,
    uid: `uid-${ordinal}`,
    ip: "10.0.0.1",
  });
  const leads = (ordinal: number, round: number): LeaderInfo => ({
    cluster: CLUSTER,
    leader: `x-${ordinal}`,
    memberId: memberIdOf(ordinal),
    address: `x-${ordinal}:7400`,
    round,
  });
  const published = (): Record<string, string> | undefined =>
    fixture.server.get(`${CORE}/configmaps`, "x-leader")?.["data"] as Record<string, string> | undefined;
  const writes = (): number => fixture.server.writes.filter(({ path }) => path.includes("/configmaps")).length;

  it("writes the ConfigMap from the report alone", async () => {
    await publisher.publish(watched(1), leads(2, 7));
    expect(published()).toMatchObject({ leader: "x-2", ballot: "7.2799", address: "x-2:7400", cluster: CLUSTER });
    await publisher.publish(watched(1), leads(0, 8));
    expect(changes).toEqual(["n/x", "n/x"]);
    expect(errors).toEqual([]);
  });

  it("never replaces a newer ballot with an older one", async () => {
    await publisher.publish(watched(0), leads(2, 7));
    await publisher.publish(watched(1), leads(1, 6));
    expect(published()).toMatchObject({ ballot: "7.2799" });
    expect(changes).toHaveLength(1);
  });

  it("publishes the newest ballot if several pods report at once", async () => {
    await Promise.all([
      publisher.publish(watched(0), leads(0, 5)),
      publisher.publish(watched(1), leads(2, 7)),
      publisher.publish(watched(2), leads(1, 6)),
    ]);
    expect(published()).toMatchObject({ ballot: "7.2799" });
    expect(errors).toEqual([]);
  });

  it("skips to the latest report if one pod reports faster than the ConfigMap can be written", async () => {
    const reporter = watched(0);
    const first = publisher.publish(reporter, leads(0, 1));
    for (let round = 2; round <= 9; round++) void publisher.publish(reporter, leads(round % 3, round));
    await first;
    expect(published()).toMatchObject({ ballot: "9.1599" });
    expect(writes()).toBe(2);
  });

  it("writes nothing without the Lease", async () => {
    fixture.held = false;
    await publisher.publish(watched(0), leads(0, 1));
    expect(published()).toBeUndefined();
    expect(errors).toEqual([]);
  });

  it("reports an error and continues with the next report", async () => {
    fixture.server.fault = () => ({ status: 500 });
    await publisher.publish(watched(0), leads(0, 1));
    expect(errors).toMatchObject([{ outcome: "unavailable" }]);
    fixture.server.fault = () => null;
    await publisher.publish(watched(0), leads(0, 1));
    expect(published()).toMatchObject({ ballot: "1.1599" });
  });
});
