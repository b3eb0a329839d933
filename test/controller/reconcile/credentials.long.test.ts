import type { KubernetesObject, V1StatefulSet } from "@kubernetes/client-node";
import { X509Certificate } from "node:crypto";
import { checkServerIdentity } from "node:tls";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type AccessFile, parseAccessFile } from "../../../src/security/access/access-file.ts";
import { createCa, issueServerCertificate } from "../../../src/security/certificates/issue-certificates.ts";
import { certificatesIn, joinPem } from "../../../src/security/certificates/pem.ts";
import { type Files, filesOf, secretDataOf } from "../../../src/controller/credentials/files.ts";
import type { AccessRuleSpec, PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import { SAVED_AS } from "../../base/input/saved-as.ts";
import { APPS, CLUSTERS, CORE, Fixture } from "./fixture.ts";

const SECRETS = `${CORE}/secrets`;
const MAPS = `${CORE}/configmaps`;
const DAY_MS = 86_400_000;

describe("the credentials of a cluster", () => {
  let fixture: Fixture;
  /** Each pass has a new reconciler, so nothing can come from memory. */
  const pass = (): Promise<unknown> => fixture.reconciler().pass("n/x");
  const after = (days: number): Promise<unknown> => (fixture.clock.advance(days * DAY_MS), pass());
  const setSpec = (spec: Partial<PaxosClusterSpec>): unknown =>
    fixture.server.put(CLUSTERS, {
      ...fixture.cluster,
      spec: { ...fixture.cluster.spec, ...spec },
    } as KubernetesObject);
  const secret = (name: string): Files => filesOf(fixture.server.get(SECRETS, name) ?? null);
  const putSecret = (name: string, files: Files): unknown =>
    fixture.server.put(SECRETS, { kind: "Secret", metadata: { name }, data: secretDataOf(files) } as KubernetesObject);
  const access = (): AccessFile => parseAccessFile(secret("x-key")["access.json"] ?? "");
  const served = (): X509Certificate => new X509Certificate(secret("x-key")["tls.pem"] ?? "");
  const trusted = (): X509Certificate[] =>
    certificatesIn(filesOf(fixture.server.get(MAPS, "x-connect") ?? null)["ca.crt"] ?? "");
  /** For each CA that clients trust, newest first: whether it signed the certificate. */
  const signers = (certificate = served()): boolean[] =>
    trusted().map(({ publicKey }) => certificate.verify(publicKey));
  const secure = (): unknown => fixture.cluster.status?.conditions?.find(({ type }) => type === "Secure");
  const mode = (): unknown => {
    const set = fixture.server.get(`${APPS}/statefulsets`, "x") as V1StatefulSet;
    return [access().clients, set.spec?.template.spec?.containers[0]?.args?.includes("--secure")];
  };

  beforeEach(async () => {
    fixture = await Fixture.start(1);
    await pass();
  });
  afterEach(() => fixture.close());

  it("require TLS and tokens from the first pass on, even if the Secret is lost", async () => {
    expect(access()).toMatchObject({ audience: "synod.dev/n/x", rules: [{ namespace: "n", may: "write" }] });
    expect(mode()).toEqual(["Require", true]);
    fixture.server.remove(SECRETS, "x-key");
    await pass();
    expect(mode()).toEqual(["Require", true]);
    expect(signers()).toEqual([true]);
  });

  it("cover the addresses of the load balancer, and are issued only once for them", async () => {
    setSpec({ service: { type: "LoadBalancer" } });
    const status = { loadBalancer: { ingress: [{ ip: "2001:db8::a" }, { ip: "192.0.2.1", hostname: "lb.test" }] } };
    const services = `${CORE}/services`;
    fixture.server.put(services, { ...fixture.server.get(services, "x"), status } as KubernetesObject);
    await pass();
    const issued = served();
    expect([issued.checkIP("2001:db8::a"), issued.checkIP("192.0.2.1"), issued.checkHost("lb.test")]).not.toContain(
      undefined,
    );
    const set = fixture.server.get(`${APPS}/statefulsets`, "x") as V1StatefulSet;
    expect(set.spec?.template.spec?.containers[0]?.env).toContainEqual({ name: "SYNOD_ALLOW_HOST", value: "lb.test" });
    await pass();
    expect(served().serialNumber).toBe(issued.serialNumber);
  });

  it("reach the namespaces of the rules and follow a new CA there, even if one namespace refuses them", async () => {
    const rules = ["closed", "shop"].map((namespace) => ({ namespace, may: "read" }) as const);
    fixture.server.fault = ({ path }) => (path.includes("/closed/") ? { status: 403 } : null);
    for (const security of [{ access: rules }, { access: rules, caRotatedAt: "now" }]) {
      setSpec({ security });
      await pass();
      await pass();
      const shared = fixture.server.get("/api/v1/namespaces/shop/configmaps", "x-connect.n");
      expect(shared?.["data"]).toEqual(fixture.server.get(MAPS, "x-connect")?.["data"]);
    }
    await pass();
    expect(fixture.server.writes.filter(({ path }) => path.includes("/shop/"))).toHaveLength(2);
    expect(fixture.events.find(({ reason }) => reason === "SpecUnmet")?.message).toContain("namespace closed");
  });

  it("accept plain clients only while the spec says so", async () => {
    for (const [security, expected] of [
      [{ clients: "Accept" }, ["Accept", false]],
      [{}, ["Require", true]],
      [{ clients: "Require" }, ["Require", true]],
    ] as const) {
      setSpec({ security });
      await pass();
      expect(mode()).toEqual(expected);
    }
  });

  it.each([
    ["a misspelled prefix", { serviceAccount: "app", prefx: "a/" }, 'access[1] has the unknown field "prefx"'],
    ["a misspelled account", { namespace: "n", serviceaccount: "app" }, 'unknown field "serviceaccount"'],
    ["a field of access.json", { namespace: "n", token: "app" }, 'unknown field "token"'],
    ["a name that every object has", { namespace: "n", constructor: "a" }, 'unknown field "constructor"'],
    ["a prefix without a value", { serviceAccount: "app", prefix: null }, 'no value for "prefix"'],
    ["an empty prefix", { serviceAccount: "app", prefix: "" }, 'no value for "prefix"'],
    ["an account without a value", { namespace: "n", serviceAccount: null }, 'no value for "serviceAccount"'],
  ])("leave out a rule with %s, and the cluster is degraded until it is corrected", async (_, fields, problem) => {
    const reconciler = await fixture.settle();
    const [good, bad] = [{ namespace: "shop", may: "read" } as const, { ...fields, may: "write" } as AccessRuleSpec];
    const degradedWith = async (...rules: AccessRuleSpec[]): Promise<unknown> => {
      setSpec({ security: { access: rules } });
      await reconciler.pass("n/x");
      return fixture.cluster.status?.conditions?.find(({ type }) => type === "Degraded");
    };
    const message = expect.stringContaining(problem) as string;
    expect(await degradedWith(good, bad)).toMatchObject({ status: "True", reason: "SpecRefused", message });
    expect(access().rules).toEqual([good]);
    await degradedWith(bad);
    expect(access().rules).toEqual([]);
    expect(await degradedWith(good)).toMatchObject({ status: "False" });
  });

  it("cover the Services and the largest cluster, and no IP address", () => {
    const names = [
      "x",
      "x-leader.n",
      "x.n.svc.cluster.local",
      "x-8.x-members",
      "x-8.x-members.n.svc",
      "y.n",
      "10.0.0.1",
    ];
    const refused = names.filter((name) => checkServerIdentity(name, served().toLegacyObject()) !== undefined);
    expect(refused).toEqual(["y.n", "10.0.0.1"]);
  });

  it("are renewed monthly, those of etcd clients too", async () => {
    setSpec({ etcd: { clients: ["app"] } });
    await pass().then(pass);
    const client = (): X509Certificate => new X509Certificate(secret("x-etcd-app")["tls.crt"] ?? "");
    const serials = (): string[] => [served().serialNumber, client().serialNumber];
    const first = serials();
    await after(29);
    expect(serials()).toEqual(first);
    await after(1);
    expect(serials().filter((serial) => first.includes(serial))).toEqual([]);
    expect([client().subject, signers(client())]).toEqual(["CN=app", [true]]);
    expect(access().rules).toContainEqual({ commonName: "app", may: "write" });
  });

  it.each([
    ["on request", () => setSpec({ security: { caRotatedAt: "now" } })],
    ["if it is lost", () => fixture.server.remove(SECRETS, "x-ca")],
    ["a year before it expires", () => after(9 * 365 - 1).then(() => fixture.clock.advance(2 * DAY_MS))],
  ])("move to a new CA in three steps %s", async (_, cause) => {
    await cause();
    await pass();
    expect(signers()).toEqual([false, true]);
    await after(1);
    expect(signers()).toEqual([true, false]);
    await after(29);
    expect(signers()).toEqual([true]);
  });

  it("skip no step of a rotation if the controller dies after every write and stays down for weeks", async () => {
    setSpec({ security: { caRotatedAt: "now" } });
    const steps = new Set<string>();
    const runOnce = async (days: number): Promise<void> => {
      let writes = 0;
      fixture.server.fault = ({ method, path }) =>
        method !== "GET" && /secrets|configmaps/.test(path) && ++writes > 1 ? { status: 503 } : null;
      await after(days).catch(() => {});
      steps.add(signers().join());
    };
    for (const days of [0, 40, 0, 0, 40, 0, 1, 0, 0]) await runOnce(days);
    expect([...steps]).toEqual(["true", "false,true", "true,false"]);
    expect(signers()).toEqual([true]);
  });

  it("replace a corrupt certificate, and one from a forged CA that somebody put into the ConfigMap", async () => {
    const now = fixture.clock.wallMs();
    const forged = await createCa("synod n/x", { now });
    const map = fixture.server.get(MAPS, "x-connect");
    fixture.server.put(MAPS, { ...map, data: { "ca.crt": forged.cert } } as KubernetesObject);
    fixture.server.remove(SECRETS, "x-ca");
    for (const pem of [joinPem(await issueServerCertificate(forged, ["x"], { now })), "-----BEGIN"]) {
      putSecret("x-key", { ...secret("x-key"), "tls.pem": pem });
      await pass();
      expect(signers()).toEqual([true, false]);
      expect(trusted().map(String)).not.toContain(forged.cert);
    }
  });

  it("follow the API server's signing keys, and keep them while it provides none", async () => {
    for (const keys of [[{ kid: "second" }], []]) {
      fixture.server.tokenKeys = keys;
      await pass();
      expect(access()).toMatchObject({ issuer: "https://fake", tokenKeys: { keys: [{ kid: "second" }] } });
    }
  });

  it("copy tlsSecret, keep the last good copy, and do not let its CA identify clients", async () => {
    const now = fixture.clock.wallMs();
    const ca = await createCa("company", { now });
    const pair = await issueServerCertificate(ca, ["x.n.svc"], { now });
    setSpec({ security: { tlsSecret: "issued" } });
    for (const key of [pair.key, ca.key]) {
      putSecret("issued", { "tls.crt": pair.cert, "tls.key": key, "ca.crt": ca.cert });
      await pass();
      expect(secret("x-key")).toMatchObject({
        "tls.pem": joinPem(pair),
        "ca.crt": expect.not.stringContaining(ca.cert),
      });
      expect(signers()).toEqual([false, true]);
    }
    expect(secure()).toMatchObject({ status: "False", reason: "CredentialsUnusable" });
  });

  it("read a tlsSecret however its files were saved, beside entries that are no text", async () => {
    const now = fixture.clock.wallMs();
    const ca = await createCa("company", { now });
    setSpec({ security: { tlsSecret: "issued" } });
    for (const [way, save] of Object.entries(SAVED_AS)) {
      const { cert, key } = await issueServerCertificate(ca, ["x.n.svc"], { now });
      const saved = (text: string) => save(text).toString("base64");
      const data = {
        "tls.crt": saved(cert),
        "tls.key": saved(key),
        "ca.crt": saved(ca.cert),
        "keystore.jks": "/u3+7Q==",
      };
      fixture.server.put(SECRETS, { kind: "Secret", metadata: { name: "issued" }, data } as KubernetesObject);
      await pass();
      expect(served().fingerprint, way).toBe(new X509Certificate(cert).fingerprint);
    }
  });

  it("leave somebody else's Secret alone, and still revoke permissions", async () => {
    putSecret("x-ca", { theirs: "yes" });
    setSpec({ security: { access: [] } });
    await pass().then(pass);
    expect([secret("x-ca"), access().rules]).toEqual([{ theirs: "yes" }, []]);
    expect(secure()).toMatchObject({ status: "False", reason: "ObjectConflict" });
  });
});
