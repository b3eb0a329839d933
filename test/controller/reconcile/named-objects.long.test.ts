import { afterAll, beforeAll, expect, it } from "vitest";
import { openApi } from "../../../tools/k8s/crd/open-api.ts";
import { type Kind, pathOf } from "../../../src/controller/kube/resources.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import type { Schema } from "../../../src/controller/resource/schema.ts";
import { spec as SPEC } from "../../../src/controller/resource/spec.ts";
import { claim, CLUSTERS, CORE, Fixture } from "./fixture.ts";

/** The text fields that name no object. The test takes every other one for a name, so a new field needs a decision. */
const PLAIN = [
  /^(image|clusterDomain|restartedAt|storage\.size|resources\.claims\.0\.request|restoreFrom\.path)$/,
  /^(affinity|tolerations|topologySpreadConstraints|podSecurityContext|securityContext)\./,
  /^networkPolicy\.(clients|monitoring)\./,
  /^extraEnv\.0\.(name$|value$|valueFrom\.(fieldRef|resourceFieldRef)\.)/,
  /^(extraEnvFrom\.0\.prefix|extraVolumes\.0\.name|extraVolumeMounts\.0\.(?!name).*)$/,
  /^(service\.loadBalancerSourceRanges|etcd\.clients|security\.allowedHosts)\.0$/,
  /^security\.(caRotatedAt|keyRotatedAt|access\.0\.(commonName|prefix))$/,
  /^(backup\.retention|restoreFrom\.(time|cluster))$/,
  /\.s3\.(bucket|prefix|endpoint|region)$/,
];
/** The CRD does not list the fields of a volume. */
const IN_VOLUMES = [
  "secret.secretName",
  "configMap.name",
  "persistentVolumeClaim.claimName",
  "projected.sources.0.secret.name",
  "projected.sources.0.configMap.name",
].map((path) => `extraVolumes.0.${path}`);
const KINDS: readonly (readonly [RegExp, Kind])[] = [
  [/secret/i, "Secret"],
  [/configMap/i, "ConfigMap"],
  [/claimName/, "PersistentVolumeClaim"],
  [/serviceAccount/, "ServiceAccount"],
  [/storageClass/, "StorageClass"],
  [/priorityClass/, "PriorityClass"],
];
const KEYS = ["other", "password", "ca.crt", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"];
const CRD = openApi(SPEC) as Schema;

function textFields({ type, items, properties = {}, enum: values }: Schema, path: string[] = []): string[] {
  if (type === "string") return values === undefined ? [path.join(".")] : [];
  return Object.entries(items ? { 0: items } : properties).flatMap(([name, each]) => textFields(each, [...path, name]));
}

/** A value with "absent" at this path. Other names and required fields get "other". */
function valueWith([step, ...rest]: string[], { items, properties = {}, required }: Schema = {}): unknown {
  if (step === undefined) return "absent";
  if (step === "0") return [valueWith(rest, items)];
  const beside = [...((required ?? []) as string[]), ...("name" in properties ? ["name"] : [])];
  const others = beside.map((name) => [name, properties[name]?.enum?.[0] ?? "other"]);
  return { ...Object.fromEntries(others), [step]: valueWith(rest, properties[step]) };
}

let fixture: Fixture;
beforeAll(async () => void (fixture = await Fixture.start(0)));
afterAll(() => fixture.close());

function create(kind: Kind, name: string): void {
  const object = { metadata: { name }, data: Object.fromEntries(KEYS.map((key) => [key, ""])) };
  fixture.server.put(pathOf({ kind, namespace: kind.endsWith("Class") ? undefined : "n" }), object);
}

function declare({ storage, service, ...fields }: Record<string, object>): void {
  fixture.server.objects.clear();
  const spec = {
    replicas: 1,
    image: "synod:1",
    ...fields,
    storage: { size: "64Mi", ...storage },
    ...(service && { service: { type: "LoadBalancer", ...service } }),
  };
  const cluster = { apiVersion: "synod.dev/v1alpha1", kind: "PaxosCluster", metadata: { name: "x" }, spec };
  fixture.server.put(CLUSTERS, cluster);
  fixture.server.put(`${CORE}/persistentvolumeclaims`, claim("data-x-0"));
  create("Secret", "other");
  create("ConfigMap", "other");
}

async function conditionAfterPass(wanted = "Degraded"): Promise<string> {
  await fixture.reconciler((observed) => ({ ...plan(observed), actions: [] })).pass("n/x");
  const found = fixture.cluster.status?.conditions?.find(({ type }) => type === wanted);
  return `${found?.status}: ${found?.message}`;
}

const NAMES = [...textFields(CRD).filter((path) => !PLAIN.some((plain) => plain.test(path))), ...IN_VOLUMES];

it.each(NAMES)("names what spec.%s lacks, until it exists", async (path) => {
  declare(valueWith(path.split("."), CRD) as Record<string, object>);
  if (path.startsWith("service.")) await fixture.reconciler().pass("n/x");
  const mayComeLater = /^(service|security\.access)\./.test(path);
  expect(await conditionAfterPass()).toMatch(mayComeLater ? /^False: .* absent / : /^True: .* absent\b/);
  const [, kind] = KINDS.find(([pattern]) => pattern.test(path)) ?? [];
  if (kind === undefined || path.endsWith(".key")) return;
  create(kind, "absent");
  expect(await conditionAfterPass()).toMatch(/^False: (?!.*absent)/);
});

it("says that no backup can be saved without its claim", async () => {
  declare({ backup: { claimName: "absent" } });
  expect(await conditionAfterPass("BackedUp")).toBe(
    "False: No backup can be saved. The PersistentVolumeClaim absent in spec.backup.claimName does not exist.",
  );
});

it("misses no optional object, and survives a malformed volume", async () => {
  declare({
    extraEnvFrom: [{ secretRef: { name: "absent", optional: true } }],
    extraVolumes: [{ name: "a", secret: { secretName: 1 }, projected: { sources: 2 } }],
  });
  expect(await conditionAfterPass()).toMatch(/^False/);
});
