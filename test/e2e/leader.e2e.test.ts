import { join } from "node:path";
import { defaultFetch } from "../../src/security/credentials/fetch-with.ts";
import { requestTo } from "../../src/cli/dev/link-token.ts";
import { beforeAll, describe, expect, test } from "vitest";
import { Program } from "../cli/dev/harness.ts";
import { LoadRun } from "./support/load-run.ts";
import { LeaderEvents } from "./support/leader-events.ts";
import { Release } from "./support/release.ts";
import { scene } from "./support/scene.ts";

const START_BOUND_MS = 120_000;
const PUBLISH_BOUND_MS = 1_000;
/** How much longer writes may pause when a leader's pod is deleted than when a follower's is. */
const HANDOVER_BOUND_MS = 100;
/** The longest pause of writes. It is below the election timeout, so no leader was ever missing. */
const ELECTION_BOUND_MS = 400;
/**
 * Before a pod is deleted, writes must have run for this long with no pause above this limit. Then a later pause is due
 * to the deletion.
 */
const CALM_GAP_MS = 50;
const CALM_FOR_MS = 2_000;
const ROUNDS = 5;

describe("changes of leader", () => {
  const here = scene("leader");
  let release: Release;

  beforeAll(async () => {
    const { images, place } = here();
    release = await Release.install(place, { image: images.synod });
    await release.cluster.untilFullStrength(START_BOUND_MS);
  });

  /** The content of the leader ConfigMap. */
  const published = (): {
    readonly leader?: string;
    readonly ballot?: string;
    readonly address?: string;
    readonly since?: string;
  } => release.cluster.view.configMaps.named(release.cluster.names.leaderConfigMap)?.data ?? {};

  test("publishes a new leader within a second, in the ConfigMap and the leader Service", async () => {
    const { cluster } = release;
    const old = await cluster.leader();
    const events = new LeaderEvents(cluster);
    try {
      await events.listening(20_000);
      await cluster.delete("pod", old, "--force", "--grace-period=0");
      const elected = await events.next(old, 20_000);
      const shownMs = await cluster.view
        .until("the ConfigMap shows the new leader", 20_000, () =>
          published().leader === elected.leader ? null : `it shows ${published().leader}`,
        )
        .then(() => performance.now());
      expect(shownMs - elected.atMs).toBeLessThan(PUBLISH_BOUND_MS);
      expect(published()).toMatchObject({
        leader: elected.leader,
        address: expect.stringContaining(`${elected.leader}.`),
      });
      expect(published().ballot).toMatch(new RegExp(`^\\d+\\.${elected.leader}$`));
      await cluster.view.until("only the leader's pod carries the label", 5_000, () => {
        const labelled = cluster.pods
          .filter(({ metadata }) => metadata?.labels?.["synod.dev/role"] === "leader")
          .map(({ metadata }) => metadata?.name);
        return labelled.length === 1 && labelled[0] === elected.leader ? null : `it is ${labelled.join(", ")}`;
      });
    } finally {
      await events.stop();
    }
    await cluster.untilFullStrength(START_BOUND_MS);
  });

  /*
   * All pods share one machine, so a pod that stops and starts slows its neighbours down, whoever leads. The test
   * therefore deletes a follower's pod as well and compares: the difference is the cost of the handover.
   */
  test("pauses writes for less than 100 ms when the leader's pod is deleted", async () => {
    const { cluster } = release;
    const { place, images } = here();
    const load = await LoadRun.start(place.api, {
      name: "load",
      namespace: place.namespace,
      image: images.synod,
      cluster,
      endpoints: cluster.addresses(3),
      seed: 5,
      workers: 6,
      thinkMs: 30,
      // Clients that fail over end up on one member. Its deletion would then measure how long they take to reconnect.
      pinned: true,
    });

    /** Deletes a pod. Resolves with the longest pause of writes until the pod is gone and writes continue. */
    const pauseOnDeletion = async (pod: string): Promise<number> => {
      await load.calm(CALM_GAP_MS, CALM_FOR_MS, 20_000);
      const fromNs = load.nowNs();
      await cluster.deletePod(pod);
      await load.acknowledged(50, 10_000);
      const { lengthMs } = await load.longestGapSince(fromNs);
      await cluster.untilFullStrength(START_BOUND_MS);
      return lengthMs;
    };

    const leaderMs: number[] = [];
    const followerMs: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const leader = await cluster.leader();
      leaderMs.push(await pauseOnDeletion(leader));
      expect(await cluster.leader(), "leadership moved to another member").not.toBe(leader);
      followerMs.push(await pauseOnDeletion((await cluster.followers())[0] as string));
    }
    await load.end();
    process.stdout.write(
      `longest pause of writes: leader's pod ${rounded(leaderMs)} ms, follower's pod ${rounded(followerMs)} ms\n`,
    );
    expect(median(leaderMs) - median(followerMs)).toBeLessThan(HANDOVER_BOUND_MS);
    expect(median(leaderMs)).toBeLessThan(ELECTION_BOUND_MS);
  });

  test("can be watched and changed by a person with a kubeconfig, through `synod view`", async () => {
    const { cluster } = release;
    const view = await startView(cluster.name, here().place.namespace);
    const ask = (method: string, path: string): Promise<Response> => {
      const { url, headers } = requestTo(view.link, path);
      return fetch(url, { method, headers });
    };
    try {
      const { nodes } = (await (await ask("GET", "/nodes")).json()) as { nodes: { name: string; url: string }[] };
      const old = await cluster.leader();
      expect(nodes).toHaveLength(3);
      for (const { url } of nodes) {
        const { leader } = (await (await defaultFetch(cluster.keys)(`${url}/v1/status`, {})).json()) as {
          leader: string;
        };
        expect(leader).toBe(old);
      }
      expect((await ask("POST", "/live/writes")).status).toBe(200);
      let shown = "";
      for await (const chunk of (await ask("GET", "/live")).body ?? []) {
        shown += Buffer.from(chunk).toString("utf8");
        if (shown.includes('"role":"leader"')) break;
      }
      expect(shown).toContain('"role":"leader"');
      const stop = `/nodes/${old}/stop`;
      expect((await fetch(new URL(stop, view.link), { method: "POST" })).status, "without the token").toBe(401);
      expect((await ask("POST", stop)).status).toBe(200);
      await cluster.view.until("another member leads", 20_000, () =>
        published().leader === old ? `${old} still leads` : null,
      );
    } finally {
      await view.close();
    }
    await cluster.untilFullStrength(START_BOUND_MS);
  });
});

/** The page behind `synod view`, until `close`. */
async function startView(name: string, namespace: string): Promise<{ link: string; close(): Promise<unknown> }> {
  const command = join(import.meta.dirname, "../../bin/synod.mjs");
  const program = new Program([process.execPath, command, "view", "--kubernetes", name, "--namespace", namespace]);
  await program.says(/Ctrl-C/);
  return {
    link: /http:\S+/.exec(program.output)?.[0] ?? "",
    close: () => {
      program.child.kill("SIGTERM");
      return program.ended;
    },
  };
}

const rounded = (times: readonly number[]): string => times.map((time) => Math.round(time)).join(", ");

const median = (times: readonly number[]): number =>
  times.toSorted((a, b) => a - b)[Math.floor(times.length / 2)] as number;
