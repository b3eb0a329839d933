import { join } from "node:path";
import { defaultFetch, readBody } from "../../src/security/credentials/authenticated-fetch.ts";
import { requestTo } from "../../src/console/server/link-token.ts";
import { beforeAll, describe, expect, test } from "vitest";
import { Program } from "../harness/program.ts";
import { changeLeader } from "../harness/kubernetes/change-leader.ts";
import { LoadRun } from "../harness/kubernetes/load-run.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { useNamespace } from "./support/use-namespace.ts";

const START_BOUND_MS = 120_000;
const ROUNDS = 3;
/** A busy machine does not reach this timeout, so every election has a cause. bench/handover.ts measures the times. */
const timings = { electionTimeoutMs: 3_000 };

describe("changes of leader", () => {
  const here = useNamespace("leader");
  let release: Release;

  beforeAll(async () => {
    release = await Release.apply(here().place, { cluster: { timings } });
    await release.cluster.untilFullStrength(START_BOUND_MS);
  });

  test("publishes a new leader in the ConfigMap and the leader Service", async () => {
    const { cluster } = release;
    const { next } = await changeLeader(cluster, (old) => cluster.delete("pod", old, "--force", "--grace-period=0"));
    expect(cluster.published).toMatchObject({
      address: expect.stringContaining(`${next}.`),
      ballot: expect.stringMatching(/^\d+\.\d{4}$/),
    });
    await cluster.view.until("only the leader's pod carries the label", 20_000, () => {
      const labelled = cluster.pods
        .filter(({ metadata }) => metadata?.labels?.["synod.dev/role"] === "leader")
        .map(({ metadata }) => metadata?.name);
      return labelled.join() === next ? null : `it is ${labelled.join(", ")}`;
    });
    await cluster.untilFullStrength(START_BOUND_MS);
  });

  test("hands over when the leader's pod is deleted, without a timeout or a failed request", async () => {
    const { cluster } = release;
    const load = await LoadRun.start(cluster, { seed: 5 });
    for (let round = 0; round < ROUNDS; round++) {
      const { old, next, events } = await changeLeader(cluster, (leader) => cluster.deletePod(leader));
      const all = (wanted: string): unknown => events.filter(({ type }) => type === wanted);
      expect(all("transferStarted")).toMatchObject([{ memberName: old, to: next }]);
      expect(all("steppedDown")).toMatchObject([{ memberName: old, reason: "transferred" }]);
      // The successor of a leader that resigns needs no pre-vote. Every timeout would add one.
      expect(all("preVoteStarted")).toEqual([]);
      expect(all("campaignStarted")).toMatchObject([{ memberName: next }]);
      await cluster.untilFullStrength(START_BOUND_MS);
      await load.acknowledged(50, START_BOUND_MS);
    }
    await load.end();
    expect(load.failures).toEqual([]);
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
        const { leader } = JSON.parse(
          String(await readBody(await defaultFetch(cluster.keys)(`${url}/v1/status`, {}))),
        ) as {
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
      const inConsole = async (path: string): Promise<unknown> => {
        const { url, headers } = requestTo(view.consoleLink, `/console/api/${path}`);
        return (await fetch(url, { headers })).json();
      };
      expect(await (await fetch(view.consoleLink)).text()).toContain("<title>synod console</title>");
      expect(await inConsole("viewer")).toMatchObject({
        principal: expect.stringMatching(/^serviceAccount:/),
        synod: expect.stringContaining("--kubernetes"),
      });
      await expect
        .poll(() => inConsole("members"), { timeout: START_BOUND_MS })
        .toMatchObject({ leader: old, members: nodes.map(({ name }) => ({ name, isReady: true })) });
      await expect
        .poll(() => inConsole("level?prefix=synod-page/"), { timeout: START_BOUND_MS })
        .toMatchObject({ children: [{ name: "synod-page/heartbeat" }], isStale: false });
      const stop = `/nodes/${old}/stop`;
      expect((await fetch(new URL(stop, view.link), { method: "POST" })).status, "without the token").toBe(401);
      expect((await ask("POST", stop)).status).toBe(200);
      await cluster.view.until("another member leads", 20_000, () =>
        cluster.published["leader"] === old ? `${old} still leads` : null,
      );
    } finally {
      await view.close();
    }
    await cluster.untilFullStrength(START_BOUND_MS);
  });
});

/** The page behind `synod view`, until `close`. */
async function startView(
  name: string,
  namespace: string,
): Promise<{ link: string; consoleLink: string; close(): Promise<unknown> }> {
  const command = join(import.meta.dirname, "../../bin/synod.mjs");
  const program = new Program([process.execPath, command, "view", "--kubernetes", name, "--namespace", namespace]);
  await program.says(/Ctrl-C/);
  return {
    link: /http:\S+/.exec(program.output)?.[0] ?? "",
    consoleLink: /Console: (\S+)/.exec(program.output)?.[1] ?? "",
    close: () => {
      program.child.kill("SIGTERM");
      return program.ended;
    },
  };
}
