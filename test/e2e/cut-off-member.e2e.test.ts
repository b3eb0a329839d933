import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { withCredentials } from "../harness/kubernetes/client-pod.ts";
import { apply } from "../harness/kubernetes/kubectl.ts";
import { loadPod, loadProgram } from "../harness/kubernetes/load/pod.ts";
import { CONTROL_PORT } from "../harness/kubernetes/load/settings.ts";
import type { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { addRules } from "./support/cut.ts";
import type { Holder } from "./support/lock-holders-main.ts";
import { useNamespace } from "./support/use-namespace.ts";

/** Four times the TTL of the locks. */
const CUT_MS = 40_000;
const BOUND_MS = 180_000;

describe("clients of the Service go on writing, and keep their locks", () => {
  const here = useNamespace("cut-off-member");
  let cluster: PaxosUnderTest;

  beforeAll(async () => void ({ cluster } = await Release.apply(here().place)));

  /** Starts twelve clients in a pod. Resolves with a function that asks what they have seen. */
  async function startHolders(name: string): Promise<() => Promise<Holder[]>> {
    const { namespace, api } = here().place;
    const endpoints = [`https://${cluster.name}.${namespace}.svc:7400`];
    const settings = { endpoints, prefix: `${name}/`, workers: 12, seed: 1, restMs: 100 };
    await apply(
      await loadProgram(name, namespace, join(import.meta.dirname, "support/lock-holders-main.ts")),
      withCredentials(loadPod(name, namespace, "100m", settings), cluster),
    );
    onTestFinished(async () => void (await cluster.kubectl("delete", "pod", name)));
    await cluster.kubectl("wait", `pod/${name}`, "--for=condition=Ready", "--timeout=120s");
    return async () =>
      JSON.parse(await api.text(`/api/v1/namespaces/${namespace}/pods/${name}:${CONTROL_PORT}/proxy/`));
  }

  /** Drops the packets between a member and its peers. Clients and probes still reach it. */
  function cutOffFromPeers(name: string): Promise<() => Promise<void>> {
    const addressOf = (pod: string): string => cluster.pod(pod).status?.podIP ?? "";
    const members = [0, 1, 2].map((ordinal) => `${cluster.name}-${ordinal}`);
    const rules = members
      .filter((peer) => peer !== name)
      .flatMap((peer) => [
        ["-s", addressOf(name), "-d", addressOf(peer), "-j", "DROP"],
        ["-s", addressOf(peer), "-d", addressOf(name), "-j", "DROP"],
      ]);
    return addRules([cluster.pod(name)], rules);
  }

  test.for(["follower", "leader"])("while the %s that they reached is cut off from its peers", async (role) => {
    await cluster.untilFullStrength(BOUND_MS);
    const holders = await startHolders(role);
    const victim = role === "leader" ? await cluster.leader() : ((await cluster.followers())[0] as string);
    onTestFinished(await cutOffFromPeers(victim));
    const endMs = Date.now() + CUT_MS;
    const isDone = ({ lastWriteMs, error }: Holder): boolean => lastWriteMs > endMs || error !== null;
    await expect.poll(async () => (await holders()).every(isDone), { interval: 1_000 }).toBe(true);
    const seen = await holders();
    expect(seen.flatMap(({ error }) => error ?? [])).toEqual([]);
    const pausesMs = seen.filter(({ member }) => member === victim).map(({ longestPauseMs }) => longestPauseMs);
    console.log(`The clients of the ${role} paused for ${pausesMs.join(", ")} ms.`);
    expect(pausesMs).toHaveLength(4);
  });
});
