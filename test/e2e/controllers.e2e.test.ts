import { setTimeout as pause } from "node:timers/promises";
import { beforeAll, describe, expect, test } from "vitest";
import type { Members } from "../../src/api/types.ts";
import { podName } from "../../src/controller/resource/names.ts";
import { changeLeader } from "../harness/kubernetes/change-leader.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { useNamespace } from "./support/use-namespace.ts";
import { freeze } from "./support/signals.ts";
import { until } from "../harness/kubernetes/until.ts";

const START_BOUND_MS = 120_000;
/** The controller makes the kubelets update the Secret. By themselves they take up to 90 s. */
const NEW_KEY_BOUND_MS = 15_000;
/** Long enough for a resumed controller to act, and to notice that it lost its Lease. */
const AWAKE_MS = 10_000;

describe("two controllers", () => {
  const here = useNamespace("controllers");
  let release: Release;

  beforeAll(async () => {
    release = await Release.apply(here().place, { controller: { replicas: 2 } });
    await release.cluster.untilFullStrength(START_BOUND_MS);
    await release.controller.untilReady(60_000);
  });

  test("the standby publishes the new leader when the active controller and the leader die together", async () => {
    const { cluster, controller } = release;
    const lost = await controller.active();
    const kill = (pod: string): Promise<void> => cluster.delete("pod", pod, "--force", "--grace-period=0");
    await changeLeader(cluster, (leader) => Promise.all([lost, leader].map(kill)));
    await cluster.untilFullStrength(START_BOUND_MS);
    await controller.untilReady(60_000);
  });

  test("after a restart, they replace a lost key without restarting any member", async () => {
    const { cluster, controller } = release;
    const { place } = here();
    const boots = (): readonly unknown[] =>
      cluster.pods.map(({ metadata, status }) => [metadata?.uid, status?.containerStatuses?.[0]?.restartCount]);
    const before = boots();
    await place.kubectl("scale", "deployment", `${release.name}-controller`, "--replicas=0");
    await cluster.view.until("all controllers are gone", 60_000, () =>
      controller.podNames.length === 0 ? null : controller.podNames.join(", "),
    );
    const lost = new Set((await cluster.statuses()).flatMap(({ keys }) => keys));
    await cluster.delete("secret", cluster.names.keySecret);
    await place.kubectl("scale", "deployment", `${release.name}-controller`, "--replicas=2");
    await cluster.view.until("the Secret exists again", 60_000, () =>
      cluster.view.secrets.named(cluster.names.keySecret) === null ? "there is none" : null,
    );
    await until("every member uses the new key", NEW_KEY_BOUND_MS, async () => {
      const sent = (await cluster.statuses()).map(({ keys }) => keys[0] ?? "");
      return sent.length === 3 && new Set(sent).size === 1 && !sent.some((key) => lost.has(key))
        ? null
        : sent.join(", ");
    });
    await cluster.untilFullStrength(START_BOUND_MS);
    await controller.untilReady(60_000);
    expect(boots()).toEqual(before);
  });

  test("the standby takes over from a frozen controller, which does no harm when it resumes", async () => {
    const { cluster } = release;
    const frozen = await release.controller.active();
    // It freezes while it replaces a lost volume.
    await cluster.deleteWithVolume(podName(cluster.name, 1));
    const thaw = await freeze(cluster.pod(frozen));
    try {
      await cluster.untilFullStrength(START_BOUND_MS);
      expect(await release.controller.active()).not.toBe(frozen);
    } finally {
      await thaw();
    }
    const leader = await cluster.leader();
    const before = await cluster.ask<Members>(leader, "/v1/members");
    const pods = cluster.pods.map(({ metadata }) => metadata?.uid);
    await pause(AWAKE_MS);
    expect((await cluster.ask<Members>(leader, "/v1/members")).configuration).toBe(before.configuration);
    expect(cluster.pods.map(({ metadata }) => metadata?.uid)).toEqual(pods);
    await cluster.untilFullStrength(1_000);
  });
});
