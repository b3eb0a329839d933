import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { fileFingerprint } from "../../src/security/access/access-file.ts";
import { createCa, issueServerCertificate } from "../../src/security/certificates/issue-certificates.ts";
import { certificatesIn, joinPem } from "../../src/security/certificates/pem.ts";
import { fetchWith, readBody } from "../../src/security/credentials/authenticated-fetch.ts";
import { type Files, filesOf } from "../../src/controller/credentials/files.ts";
import type { NetworkPolicyObject } from "../../src/controller/manifests/network-policy.ts";
import { audienceOf } from "../../src/controller/resource/access.ts";
import { type Exec, startClientPod } from "../harness/kubernetes/client-pod.ts";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { addRules } from "./support/cut.ts";
import { helm } from "../harness/kubernetes/helm.ts";
import { apply } from "../harness/kubernetes/kubectl.ts";
import { LoadRun } from "../harness/kubernetes/load-run.ts";
import { withMemberUrl } from "../harness/kubernetes/member-connection.ts";
import { packetRules } from "./support/packet-rules.ts";
import type { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { Place } from "../harness/kubernetes/place.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { run } from "../harness/kubernetes/run-command.ts";
import { needs, useNamespace } from "./support/use-namespace.ts";
import { until } from "../harness/kubernetes/until.ts";
import { ROOT } from "../harness/paths.ts";

const START_BOUND_MS = 120_000;
const CHANGE_BOUND_MS = 60_000;
const DAY_MS = 86_400_000;
const ETCD = { clients: ["patroni"] };

describe("a cluster without any security settings", () => {
  const here = useNamespace("secure");
  let release: Release;
  let cluster: PaxosUnderTest;
  let elsewhere: Place;
  /** Pods with credentials: one in the cluster's namespace, and one in another. */
  let neighbor: Exec;
  let outsider: Exec;

  const secret = (name: string): Files => filesOf({ ...cluster.view.secrets.named(name), kind: "Secret" });
  const connect = (): Files => cluster.view.configMaps.named("synod-connect")?.data ?? {};
  const editSecret = (name: string, stringData: Files): Promise<string> =>
    cluster.kubectl("patch", "secret", name, "--type=merge", "-p", JSON.stringify({ stringData }));
  const boots = (): unknown =>
    cluster.pods.map(({ metadata, status }) => [metadata?.uid, status?.containerStatuses?.[0]?.restartCount]);
  const tokenFor = async (...audiences: readonly string[]): Promise<string> =>
    (await cluster.kubectl("create", "token", "app", ...audiences.map((audience) => `--audience=${audience}`))).trim();
  /** The HTTP status of a read. */
  const read = (credentials: { ca?: string; token?: string; servername?: string }): Promise<number> =>
    withMemberUrl(cluster.pod("synod-0"), async (url) => {
      const send = fetchWith({ ca: connect()["ca.crt"] ?? "", servername: "synod", ...credentials });
      const response = await send(`${url}/v1/kv/a`, {});
      await readBody(response);
      return response.status;
    });
  const untilServed = (what: string, isWanted: (pem: string) => boolean): Promise<number> =>
    until(`all members serve ${what}`, CHANGE_BOUND_MS, async () => {
      const pem = secret("synod-key")["tls.pem"] ?? "";
      if (!isWanted(pem)) return "the Secret has another one";
      const loaded = (await cluster.statuses()).filter(({ security }) => security.tls === fileFingerprint(pem));
      return loaded.length === 3 ? null : `${loaded.length} do`;
    });
  const allow = async (access: readonly object[] | null): Promise<void> => {
    await cluster.patchSpec({ security: { access } });
    await cluster.untilFullStrength(CHANGE_BOUND_MS);
  };

  beforeAll(async () => {
    const { place } = here();
    release = await Release.install(place, { values: { cluster: { etcd: ETCD } } });
    ({ cluster } = release);
    await cluster.untilFullStrength(START_BOUND_MS);
    elsewhere = await Place.make("secure-other");
    // The rule gives that namespace the ConfigMap which its pod mounts.
    await allow([{ namespace: elsewhere.namespace, may: "read" }]);
    const start = (where: Place): Promise<Exec> => startClientPod(where, IMAGE, cluster);
    [neighbor, outsider] = await Promise.all([start(place), start(elsewhere)]);
    await allow(null);
    return () => elsewhere.remove(false);
  });

  test("serves kubectl exec and the pods of its namespace without a flag", async () => {
    expect(cluster.condition("Secure")).toMatchObject({ status: "True" });
    await cluster.kubectl("exec", "synod-0", "--", "synod", "kv", "put", "a", "1");
    expect(await neighbor("synod", "kv", "get", "a")).toBe("1");
  });

  test("refuses plain HTTP, missing tokens, and tokens for the API server or another cluster", async () => {
    expect(await withMemberUrl(cluster.pod("synod-0"), async (url) => (await fetch(`${url}/v1/kv/a`)).status)).toBe(
      426,
    );
    expect(await read({})).toBe(401);
    expect(await read({ token: await tokenFor() })).toBe(401);
    expect(await read({ token: await tokenFor(audienceOf("other", cluster.namespace)) })).toBe(401);
    expect(await read({ token: await tokenFor(audienceOf("synod", cluster.namespace)) })).toBe(200);
  });

  test("takes the short audience only from its own namespace", async () => {
    expect(await read({ token: await tokenFor("synod.dev/synod") })).toBe(200);
    const foreign = await elsewhere.kubectl("create", "token", "app", "--audience=synod.dev/synod");
    expect(await read({ token: foreign.trim() })).toBe(401);
  });

  test("serves a person with a kubeconfig", async () => {
    const command = [join(ROOT, "bin/synod.mjs"), "--kubernetes", "synod", "--namespace", cluster.namespace];
    const synod = (...args: readonly string[]): Promise<string> => run(process.execPath, [...command, ...args]);
    expect((await synod("kv", "get", "a")).trim()).toBe("1");
    await expect(synod("kv", "get", "missing")).rejects.toThrow(/ended with \d/);
    await expect(synod("--service-account", "nobody", "kv", "get", "a")).rejects.toThrow('"nobody" not found');
  });

  test("serves etcdctl through a load balancer with the Secret of an etcd client, within that client's rules", async ({
    skip,
  }) => {
    needs("pod addresses", skip);
    const directory = await mkdtemp(join(tmpdir(), "synod-e2e-etcd-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    for (const [name, text] of Object.entries(secret("synod-etcd-patroni")))
      await writeFile(join(directory, name), text);
    const service = { type: "LoadBalancer", loadBalancerSourceRanges: ["0.0.0.0/0"] };
    await expect(cluster.patchSpec({ service, security: { clients: "Accept" } })).rejects.toThrow("must be ClusterIP");
    await expect(cluster.patchSpec({ service: { ...service, type: "NodePort" } })).rejects.toThrow("does not limit");
    await cluster.patchSpec({ service });
    onTestFinished(() => cluster.patchSpec({ service: null }));
    await cluster.untilFullStrength(CHANGE_BOUND_MS);
    // The test plays the cloud, and reports an address that this machine reaches.
    const address = cluster.view.services.named("synod")?.spec?.clusterIP;
    const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip: address, ipMode: "Proxy" }] } } });
    await cluster.kubectl("patch", "service/synod", "--subresource=status", "--type=merge", "-p", status);
    await untilServed("that address", (pem) => certificatesIn(pem)[0]?.checkIP(address ?? "") !== undefined);
    const anonymous = [`--endpoints=https://${address}:2379`, `--cacert=${directory}/ca.crt`];
    const patroni = [
      ...anonymous,
      `--cert=${directory}/tls.crt`,
      `--key=${directory}/tls.key`,
      "--command-timeout=30s",
    ];
    expect(await run("etcdctl", [...patroni, "get", "a"])).toBe("a\n1\n");
    await expect(run("etcdctl", [...anonymous, "--command-timeout=2s", "get", "a"])).rejects.toThrow("ended with 1");
    await allow([{ commonName: "patroni", prefix: "service/", may: "write" }]);
    expect(await run("etcdctl", [...patroni, "put", "service/a", "2"])).toBe("OK\n");
    await expect(run("etcdctl", [...patroni, "get", "a"])).rejects.toThrow(/permission ?denied/i);
  });

  test("lets another namespace use a prefix for as long as a rule says so", async () => {
    const put = (key: string): Promise<string> => outsider("synod", "kv", "put", key, "1");
    await allow([{ namespace: elsewhere.namespace, serviceAccount: "app", prefix: "locks/", may: "write" }]);
    expect(await put("locks/a")).toMatch(/^revision/);
    await expect(put("a")).rejects.toThrow("SYNOD_ERR_FORBIDDEN");
    await allow([{ namespace: elsewhere.namespace, serviceAccount: "other", may: "write" }]);
    await expect(put("locks/a")).rejects.toThrow("SYNOD_ERR_FORBIDDEN");
  });

  test("has a NetworkPolicy that, as packet rules, lets in only the namespaces of the rules", async ({ skip }) => {
    needs("open network", skip);
    const member: Exec = async (...command) => (await cluster.kubectl("exec", "synod-1", "--", ...command)).trim();
    const dial = (from: Exec, address: string, seconds: number): Promise<string> =>
      from("bash", "-c", `timeout ${seconds} bash -c "</dev/tcp/${address}" && echo open || echo closed`);
    const peer = `synod-0.synod-members.${cluster.namespace}.svc/7400`;
    const apiServer = "$KUBERNETES_SERVICE_HOST/$KUBERNETES_SERVICE_PORT";
    expect(await dial(member, apiServer, 30)).toBe("open");
    for (const [access, allowed, refused] of [
      [[{ namespace: elsewhere.namespace, may: "read" }], outsider, neighbor],
      [null, neighbor, outsider],
    ] as const) {
      await allow(access);
      const policy = JSON.parse(await cluster.kubectl("get", "networkpolicy/synod", "-ojson")) as NetworkPolicyObject;
      const remove = await addRules(
        cluster.pods,
        packetRules(policy, [...cluster.view.pods.all, ...elsewhere.view.pods.all]),
      );
      try {
        expect(await allowed("synod", "kv", "get", "a")).toBe("1");
        const dialed = [dial(member, peer, 30), dial(refused, peer, 2), dial(member, apiServer, 2)];
        expect(await Promise.all(dialed)).toEqual(["open", "closed", "closed"]);
        // A key rotation ends only if the controller reaches every member.
        await cluster.patchSpec({ security: { keyRotatedAt: JSON.stringify(access) } });
        await cluster.untilFullStrength(CHANGE_BOUND_MS);
      } finally {
        await remove();
      }
    }
  });

  test("keeps its CA and certificate through helm upgrade, and passes helm test with other rules", async () => {
    const certificates = (): unknown => [secret("synod-ca"), secret("synod-key")["tls.pem"]];
    await allow(null);
    const before = certificates();
    await release.upgrade({ cluster: { etcd: ETCD, security: { access: [{ serviceAccount: "app", may: "read" }] } } });
    await cluster.untilFullStrength(CHANGE_BOUND_MS);
    expect(await helm(["test", release.name, "-n", cluster.namespace])).toMatch(/Phase:\s+Succeeded/);
    await allow(null);
    expect(certificates()).toEqual(before);
  });

  test("replaces a lost CA under load, without a restart or a failed request", async () => {
    const { place } = here();
    const load = await LoadRun.start(cluster, { seed: 18 });
    const before = { boots: boots(), ca: connect()["ca.crt"] ?? "", pem: secret("synod-key")["tls.pem"] };
    await cluster.delete("secret", "synod-ca");
    await cluster.view.until("ca.crt has two CAs", CHANGE_BOUND_MS, () =>
      certificatesIn(connect()["ca.crt"] ?? "").length === 2 ? null : "it does not",
    );
    const [fresh = "", old] = certificatesIn(connect()["ca.crt"] ?? "").map(String);
    expect(old).toBe(before.ca);
    await release.controller.kill();
    expect(await read({ ca: before.ca })).toBe(401);
    // Skip the day in which clients learn of the new CA. An annotation makes the kubelet update a pod's volume now.
    await until("the clients have the new CA", START_BOUND_MS, async () => {
      await place.kubectl("annotate", "--overwrite", "pod/load", `touched=${Date.now()}`);
      const trusted = await place.kubectl("exec", "load", "--", "cat", "/var/run/synod/ca.crt");
      return trusted.includes(fresh) ? null : "they do not";
    });
    await editSecret("synod-ca", { "published-at": new Date(Date.now() - DAY_MS).toISOString() });
    await untilServed("a new certificate", (pem) => pem !== before.pem);
    expect(await read({ ca: fresh, servername: "synod-8.synod-members" })).toBe(401);
    await load.acknowledged(20, CHANGE_BOUND_MS);
    await load.end();
    expect(load.failures).toEqual([]);
    expect(boots()).toEqual(before.boots);
  });

  test("serves the certificate from a Secret such as cert-manager writes", async () => {
    const ca = await createCa("company");
    const servername = `synod.${cluster.namespace}.svc`;
    const pair = await issueServerCertificate(ca, [servername]);
    const metadata = { name: "issued", namespace: cluster.namespace };
    const stringData = { "tls.crt": pair.cert, "tls.key": pair.key, "ca.crt": ca.cert };
    await apply({ apiVersion: "v1", kind: "Secret", type: "kubernetes.io/tls", metadata, stringData });
    await cluster.patchSpec({ security: { tlsSecret: "issued" } });
    await untilServed("that certificate", (pem) => pem === joinPem(pair));
    expect(await read({ servername, token: await tokenFor(audienceOf("synod", cluster.namespace)) })).toBe(200);
  });
});
