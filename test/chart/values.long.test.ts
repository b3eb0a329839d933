import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { describe, expect, it } from "vitest";
import { CHART, HAS_HELM, template } from "./helm.ts";

describe.skipIf(!HAS_HELM)("the chart refuses invalid values before it installs anything (needs helm)", () => {
  it.each([
    [{ cluster: { replicas: -1 } }, "/cluster/replicas"],
    [{ cluster: { replicas: 10 } }, "/cluster/replicas"],
    [{ cluster: { replicas: "3" } }, "/cluster/replicas"],
    [{ cluster: { replica: 3 } }, "replica"],
    [{ cluster: { name: "Demo" } }, "/cluster/name"],
    [{ cluster: { name: "9lives" } }, "/cluster/name"],
    [{ cluster: { name: "a.b" } }, "/cluster/name"],
    [{ cluster: { name: "x".repeat(53) } }, "/cluster/name"],
    [{ cluster: { name: "demo-leader" } }, "/cluster/name"],
    [{ cluster: { storage: { size: "much" } } }, "/cluster/storage/size"],
    [{ cluster: { storage: { class: "fast" } } }, "class"],
    [{ cluster: { storage: { whenDeleted: "Keep" } } }, "/cluster/storage/whenDeleted"],
    [{ cluster: { timings: { heartbeatMs: 0 } } }, "/cluster/timings/heartbeatMs"],
    [{ cluster: { security: { access: [{ namespace: "a", may: "read", prefx: "a/" }] } } }, "prefx"],
    [{ cluster: { backup: { s3: { bucket: "s3://a" } } } }, "/cluster/backup/s3/bucket"],
    [{ cluster: { backup: { retention: "7d" } } }, "/cluster/backup"],
    [
      { cluster: { restoreFrom: { claimName: "a", revision: 7, time: "2030-01-01T00:00:00Z" } } },
      "/cluster/restoreFrom",
    ],
    [{ cluster: { logLevel: "loud" } }, "/cluster/logLevel"],
    [{ cluster: { podLabels: { a: 1 } } }, "/cluster/podLabels/a"],
    [{ cluster: { podLabels: { "synod.dev/role": "leader" } } }, "/cluster/podLabels"],
    [{ cluster: { podLabels: { "app.kubernetes.io/instance": "x" } } }, "/cluster/podLabels"],
    [{ cluster: { clusterDomain: "Cluster Local" } }, "/cluster/clusterDomain"],
    [{ imagePullSecrets: [{ name: "a" }, { name: "a" }] }, "/imagePullSecrets"],
    [{ cluster: { podLabels: { "a b": "c" } } }, "/cluster/podLabels"],
    [{ cluster: { podLabels: { "A.b/c": "c" } } }, "/cluster/podLabels"],
    [{ cluster: { podLabels: { ["a".repeat(64)]: "c" } } }, "/cluster/podLabels"],
    [{ cluster: { podLabels: { team: "a b" } } }, "/cluster/podLabels/team"],
    [{ cluster: { image: "a b" } }, "/cluster/image"],
    [{ image: { repository: "a b" } }, "/image/repository"],
    [{ image: { repository: "ghcr.io/shop/synod:0.0.1" } }, "/image/repository"],
    [{ image: { tag: "a b" } }, "/image/tag"],
    // This is what YAML makes of `tag: 0123456`.
    [{ image: { tag: 42798 } }, "/image/tag"],
    [{ image: { digest: "sha256:12" } }, "/image/digest"],
    [{ image: { pullPolicy: "Sometimes" } }, "/image/pullPolicy"],
    [{ imagePullSecrets: ["registry"] }, "/imagePullSecrets/0"],
    [{ controller: { replicas: -1 } }, "/controller/replicas"],
    [{ controller: { clusterwide: true } }, "clusterwide"],
    [{ metrics: { podMonitor: { interval: "often" } } }, "/metrics/podMonitor/interval"],
    [{ fullnameOverride: "x".repeat(41) }, "/fullnameOverride"],
    [{ unknown: 1 }, "unknown"],
    [{ enabled: false }, "add `condition: synod.enabled`"],
    [{ global: { imageRegistry: "https://mirror.example.com" } }, "/global/imageRegistry"],
    [{ global: { imagePullSecrets: [{ secret: "a" }] } }, "/global/imagePullSecrets/0"],
    [{ commonLabels: { "app.kubernetes.io/instance": "x" } }, "/commonLabels"],
    [{ tests: { podLabels: { "app.kubernetes.io/name": "x" } } }, "/tests/podLabels"],
    [{ controller: { extraEnv: { HTTPS_PROXY: "x" } } }, "/controller/extraEnv"],
    [{ cluster: { extraEnv: [{ value: "x" }] } }, "/cluster/extraEnv/0"],
    [{ cluster: { extraVolumes: [{ emptyDir: {} }] } }, "/cluster/extraVolumes/0"],
    [{ serviceAccount: { create: false } }, "serviceAccount.name is required"],
    [
      { cluster: { timings: { heartbeatMs: 100, electionTimeoutMs: 299 } } },
      "electionTimeoutMs (299) must be at least three times heartbeatMs (100)",
    ],
    [{ cluster: { storage: { size: "63Mi" } } }, "cluster.storage.size is 63Mi, but"],
    [{ cluster: { storage: { size: "67M" } } }, "cluster.storage.size is 67M, but"],
    [{ cluster: { storage: { size: "0.06Gi" } } }, "cluster.storage.size is 0.06Gi, but"],
    [{ cluster: { storage: { size: "1024" } } }, "cluster.storage.size is 1024, but"],
    [
      { cluster: { timings: { heartbeatMs: 134 } } },
      "electionTimeoutMs (400) must be at least three times heartbeatMs (134)",
    ],
    [
      { cluster: { timings: { electionTimeoutMs: 239 } } },
      "electionTimeoutMs (239) must be at least three times heartbeatMs (80)",
    ],
  ])("%j", (values, place) => {
    const { ok, errors } = template({ values });
    expect(errors).toContain(place);
    expect(ok).toBe(false);
  });

  it.each([
    ["2024", "2024-synod"],
    ["a.b", "a.b-synod"],
    ["synod-leader", "synod-leader"],
  ])("the release's name %s, if it gives the cluster an impossible name", (release, name) => {
    const message = `makes ${name} the name of the PaxosCluster, which is not possible`;
    expect(template({ release })).toMatchObject({ ok: false, errors: expect.stringContaining(message) });
    expect(template({ release, values: { cluster: { name: "kv" } } })).toMatchObject({ ok: true });
    expect(template({ release, values: { cluster: { enabled: false } } })).toMatchObject({ ok: true });
  });

  it.each([
    [{ cluster: { storage: { size: "64Mi" } } }],
    [{ cluster: { storage: { size: "0.0625Gi" } } }],
    [{ cluster: { storage: { size: "2E" } } }],
    [{ cluster: { storage: { size: "67108864" } } }],
    [{ cluster: { storage: { size: "" } } }],
    [{ cluster: { replicas: 1 } }],
    [{ cluster: { replicas: 9 } }],
    [{ cluster: { replicas: null } }],
    [{ cluster: { storage: { size: "1.5Gi" } } }],
    [{ cluster: { timings: { heartbeatMs: 100, electionTimeoutMs: 300 } } }],
    [{ cluster: { timings: { heartbeatMs: 133 } } }],
    [{ cluster: { enabled: false, timings: { heartbeatMs: 134 } } }],
    [{ cluster: { clusterDomain: "k8s.example", podLabels: { team: "a", "app.kubernetes.io/part-of": "x" } } }],
    [{ global: { anything: true } }],
    [{ image: { tag: "dev" } }],
    [{ image: { repository: "localhost:5000/shop/synod" } }],
    [{ cluster: { image: "registry.example:5000/synod:1" } }],
    [{ cluster: { image: "" } }],
    [{ cluster: { podLabels: { "example.org/Cost_Center.1": "", [`a/${"b".repeat(63)}`]: "1.x" } } }],
  ])("accepts %j", (values) => {
    expect(template({ values })).toMatchObject({ ok: true });
  });
});

it("has the same values in the schema and in values.yaml", () => {
  const schema = JSON.parse(readFileSync(join(CHART, "values.schema.json"), "utf8")) as Schema;
  const values = load(readFileSync(join(CHART, "values.yaml"), "utf8"));
  const open = new Set(["podSecurityContext", "securityContext"]);
  const differences: string[] = [];
  const compare = (part: Schema, value: unknown, path: string): void => {
    const known = (
      part.$ref === undefined ? part : (schema.definitions[part.$ref.slice("#/definitions/".length)] ?? part)
    ).properties;
    if (known === undefined || typeof value !== "object" || value === null || Object.keys(value).length === 0) return;
    for (const name of new Set([...Object.keys(known), ...Object.keys(value)])) {
      const inner = (value as Record<string, unknown>)[name];
      if (open.has(name) || (name === "claims" && path.endsWith("resources"))) continue;
      if (known[name] === undefined || inner === undefined) differences.push(`${path}.${name}`);
      else compare(known[name], inner, `${path}.${name}`);
    }
  };
  compare(schema, values, "");
  expect(differences).toEqual([]);
});

interface Schema {
  readonly $ref?: string;
  readonly definitions: Readonly<Record<string, Schema>>;
  readonly properties?: Readonly<Record<string, Schema>>;
}
