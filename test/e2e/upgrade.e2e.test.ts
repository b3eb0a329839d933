import { describe, expect, test } from "vitest";
import { everythingIn, superfluous } from "../support/argo-cd.ts";
import { render } from "../chart/helm.ts";
import { imageValues } from "../harness/kubernetes/helm.ts";
import { IMAGE, NEXT_IMAGE } from "../harness/kubernetes/images.ts";
import { Keys } from "./support/keys.ts";
import { LoadRun } from "../harness/kubernetes/load-run.ts";
import { withMemberUrl } from "../harness/kubernetes/member-connection.ts";
import { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { useNamespace } from "./support/use-namespace.ts";
import { until } from "../harness/kubernetes/until.ts";

const START_BOUND_MS = 120_000;
const ROLL_BOUND_MS = 180_000;
/** The longest pause between two acknowledged writes while every member is replaced, the leader last. */
const LONGEST_PAUSE_MS = 2_000;
/** The leader raises the state version within seconds after the last member was updated. */
const RAISE_BOUND_MS = 20_000;
const HOLD = "SYNOD_HOLD_STATE_VERSION";
/** The cluster serves plain clients until the second test. */
const security = { clients: "Accept" };

describe("upgrading a cluster to the next release", () => {
  const here = useNamespace("upgrade");

  test("keeps the data, serves writes throughout, and allows new requests once no member can roll back", async () => {
    const { place } = here();
    const release = await Release.install(place, { values: { cluster: { security } } });
    const { cluster } = release;
    await cluster.untilFullStrength(START_BOUND_MS);
    const clusterId = cluster.resource.status?.clusterId;
    const keys = new Keys(cluster);
    await keys.put("written-before", "the upgrade");
    const load = await LoadRun.start(cluster, { seed: 11, plain: true });

    const fromNs = load.nowNs();
    const values = imageValues(NEXT_IMAGE) as Readonly<Record<string, unknown>>;
    await release.upgrade({ ...values, cluster: { security, holdStateVersion: 2 } });
    await cluster.view.until("every pod runs the new image", ROLL_BOUND_MS, () =>
      cluster.pods.every(({ spec }) => spec?.containers[0]?.image === NEXT_IMAGE) ? null : "some do not",
    );
    await cluster.untilFullStrength(ROLL_BOUND_MS);
    expect(await keys.useNewCommand()).toBe("SYNOD_ERR_UPDATING");
    await release.upgrade({ ...values, cluster: { security } });
    await cluster.view.until("every pod may raise the state version", ROLL_BOUND_MS, () =>
      cluster.pods.every(({ spec }) => spec?.containers[0]?.env?.every(({ name }) => name !== HOLD) === true)
        ? null
        : "some do not",
    );
    await cluster.untilFullStrength(ROLL_BOUND_MS);
    await until("the new command works", RAISE_BOUND_MS, () => keys.useNewCommand());

    await load.requireGapWithin(LONGEST_PAUSE_MS, fromNs);
    expect((await load.end()).writes).toBeGreaterThan(100);
    expect(load.failures).toEqual([]);
    const links = (await cluster.statuses()).flatMap(({ peers }) => peers.map(({ link }) => link));
    expect(links).toEqual(Array(6).fill("up"));
    expect(await keys.get("written-before")).toBe("the upgrade");
    expect(cluster.resource.status?.clusterId).toBe(clusterId);
    // After the update, Argo CD must not find anything that it would delete.
    const synced = render({ release: release.name, namespace: place.namespace });
    expect(superfluous(release.name, synced, everythingIn(place.namespace))).toEqual([]);
  });

  test("then requires TLS and tokens without a failed request, and keeps the previous release out", async () => {
    const { place } = here();
    const { api, view, namespace } = place;
    const cluster = new PaxosUnderTest(api, view, namespace, "synod");
    const plainRead = (): Promise<number> =>
      withMemberUrl(cluster.pod("synod-0"), async (url) => (await fetch(`${url}/v1/kv/written-before`)).status);
    expect([await plainRead(), cluster.condition("Secure")?.reason]).toEqual([200, "PlainClientsAccepted"]);
    const load = await LoadRun.start(cluster, { name: "secure-load", seed: 12 });
    await cluster.patchSpec({ security: { clients: "Require" } });
    await cluster.untilFullStrength(ROLL_BOUND_MS);
    expect([await plainRead(), cluster.condition("Secure")?.status]).toEqual([426, "True"]);

    await cluster.patchSpec({ image: IMAGE });
    await view.until("the condition Degraded says why the rollback stops", ROLL_BOUND_MS, () => {
      const { message = "" } = cluster.condition("Degraded") ?? {};
      return message.includes("has state version 3") ? null : message;
    });
    expect(cluster.pods.filter(({ spec }) => spec?.containers[0]?.image === NEXT_IMAGE)).toHaveLength(2);
    await load.end();
    expect(load.failures).toEqual([]);
  });
});
