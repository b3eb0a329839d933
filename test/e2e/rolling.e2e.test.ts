import { setTimeout as pause } from "node:timers/promises";
import { beforeAll, describe, expect, test } from "vitest";
import { IMAGE, MISSING_IMAGE, SECOND_IMAGE } from "../harness/kubernetes/images.ts";
import { podState } from "../harness/kubernetes/paxos-under-test.ts";
import { LoadRun } from "../harness/kubernetes/load-run.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { useNamespace } from "./support/use-namespace.ts";

const START_BOUND_MS = 120_000;
const ROLL_BOUND_MS = 180_000;
/** How long to check that a stopped roll-out does not continue. */
const WATCHED_MS = 15_000;
/** Programs that run in place of a member. */
const CRASHES = "process.exit(1)";
const NEVER_READY = `
  import { createServer } from "node:http";
  createServer(({ url }, response) => response.writeHead(url === "/healthz" ? 200 : 503).end()).listen(7400);
  await new Promise(() => {});`;

/** The spec of another image that runs `program`. A variable injects the program, which saves building an image. */
function running(program: string): { readonly image: string; readonly extraEnv: readonly object[] } {
  const value = `--import=data:text/javascript,${encodeURIComponent(program)}`;
  return { image: SECOND_IMAGE, extraEnv: [{ name: "NODE_OPTIONS", value }] };
}

describe("a roll-out of a broken image", () => {
  const here = useNamespace("rolling");
  let release: Release;
  let load: LoadRun;

  beforeAll(async () => {
    release = await Release.apply(here().place);
    const { cluster } = release;
    await cluster.untilFullStrength(START_BOUND_MS);
    load = await LoadRun.start(cluster, { seed: 9 });
  });

  test.each([
    ["is missing", { image: MISSING_IMAGE }, /Image/],
    ["crashes", running(CRASHES), /CrashLoopBackOff/],
    ["is never ready", running(NEVER_READY), /Running/],
  ])("stops at the first member if the image %s, and can be undone", async (_how, broken, state) => {
    const { cluster } = release;
    const { image } = broken;
    const leader = await cluster.leader();
    const fromNs = load.nowNs();
    const given = (): readonly string[] =>
      cluster.pods.filter(({ spec }) => spec?.containers[0]?.image === image).map(podState);
    await cluster.patchSpec(broken);
    await cluster.view.until(`a pod with ${image} is ${state}`, 90_000, () =>
      given().some((pod) => state.test(pod)) ? null : given().join(", "),
    );
    await pause(WATCHED_MS);
    expect(given()).toHaveLength(1);
    expect(given()[0]).not.toContain(`${leader} `);
    expect(cluster.condition("Quorate")?.status).toBe("True");
    const told = [cluster.condition("Degraded"), cluster.condition("Reconciling"), cluster.condition("Ready")]
      .map((condition) => condition?.message)
      .join(" ");
    expect(told).toContain(given()[0]?.split(" ")[0]);
    await cluster.patchSpec({ image: IMAGE, extraEnv: null });
    await cluster.untilFullStrength(ROLL_BOUND_MS);
    await load.requireGapWithin(2_000, fromNs);
    await load.check();
  });

  test("loses no acknowledged write", async () => {
    expect((await load.end()).writes).toBeGreaterThan(100);
  });
});
