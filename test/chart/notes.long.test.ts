import { load } from "js-yaml";
import { describe, expect, it } from "vitest";
import { clientRules } from "../../src/controller/resource/access.ts";
import type { PaxosCluster } from "../../src/controller/resource/paxos-cluster.ts";
import { CHART, clusterOf, HAS_HELM, render, run } from "./helm.ts";

/** Only Helm 4 prints the notes without a cluster. test/e2e/install.e2e.test.ts runs their commands. */
function notes(cluster: object): string {
  const args = ["install", "synod", CHART, "--namespace=demo", "--dry-run=client", "--values=-"];
  const { ok, output, errors } = run("helm4", args, JSON.stringify({ cluster }));
  if (!ok) throw new Error(errors);
  return output.slice(output.indexOf("\nNOTES:")).trim();
}

describe.skipIf(!HAS_HELM || !run("helm4", ["version"]).ok)("the chart's notes (needs helm and helm4)", () => {
  const WITH_ETCD = { etcd: { clients: ["patroni"] } };

  it.each([{ replicas: 0 }, { paused: true }, { enabled: false }])("are printed with %j", (cluster) => {
    expect(notes(cluster)).toMatch(/^NOTES:\n./);
  });

  it.each([{}, WITH_ETCD])("let in another namespace, and lock nobody out, with %j", (cluster) => {
    const advice = load(/cluster: \{.*\]\}\}/s.exec(notes(cluster))?.[0] ?? "") as { cluster: object };
    const rules = (values: object) =>
      clientRules(clusterOf(render({ values: { cluster: values } })) as unknown as PaxosCluster);
    expect(rules({ ...cluster, ...advice.cluster })).toEqual([...rules(cluster), { namespace: "shop", may: "write" }]);
  });
});
