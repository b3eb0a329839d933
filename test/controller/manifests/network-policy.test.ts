import type { V1NetworkPolicyPeer } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import { backupLabels, controllerLabels, chartLabels, memberLabels } from "../../../src/controller/manifests/labels.ts";
import {
  backupNetworkPolicy,
  networkPolicy,
  type NetworkPolicyObject,
} from "../../../src/controller/manifests/network-policy.ts";
import type { PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import { installation, resource } from "../plan/resource.ts";

type Labels = Readonly<Record<string, string>>;

interface Place {
  readonly namespace: string;
  readonly labels: Labels;
}

const NAMESPACES: Readonly<Record<string, Labels>> = {
  prod: { env: "prod" },
  other: { "kubernetes.io/metadata.name": "other" },
  monitoring: { "kubernetes.io/metadata.name": "monitoring" },
  synod: { "kubernetes.io/metadata.name": "synod" },
  "kube-system": {},
};
const MEMBER: Place = { namespace: "prod", labels: memberLabels("demo") };
const PLACES: Readonly<Record<string, Place>> = {
  "a member": MEMBER,
  "a member of another cluster in another namespace": { namespace: "other", labels: memberLabels("demo") },
  "a client of the namespace": { namespace: "prod", labels: { app: "shop" } },
  "an outsider": { namespace: "other", labels: { app: "shop" } },
  "an outsider with the controller's labels": { namespace: "other", labels: controllerLabels() },
  "an outsider with the label of Prometheus": {
    namespace: "other",
    labels: { "app.kubernetes.io/name": "prometheus" },
  },
  "the controller": { namespace: "synod", labels: controllerLabels() },
  "the chart's demo": { namespace: "prod", labels: chartLabels("demo") },
  "the chart's test": { namespace: "prod", labels: chartLabels("test") },
  "a job that saves a backup": { namespace: "prod", labels: backupLabels("demo") },
  "a test in another namespace": { namespace: "other", labels: chartLabels("test") },
  Prometheus: { namespace: "monitoring", labels: { "app.kubernetes.io/name": "prometheus" } },
  "another agent for metrics": { namespace: "monitoring", labels: { app: "agent" } },
  "the API server": { namespace: "kube-system", labels: { component: "kube-apiserver" } },
  DNS: { namespace: "kube-system", labels: { "k8s-app": "kube-dns" } },
};

function matches(selector: { matchLabels?: Labels } | undefined, labels: Labels): boolean {
  return Object.entries(selector?.matchLabels ?? {}).every(([name, value]) => labels[name] === value);
}

/** As the NetworkPolicy API defines it, a peer without a namespace selector is in the policy's own namespace. */
function isPeer({ namespaceSelector, podSelector }: V1NetworkPolicyPeer, { namespace, labels }: Place): boolean {
  const inNamespace =
    namespaceSelector === undefined ? namespace === "prod" : matches(namespaceSelector, NAMESPACES[namespace] ?? {});
  return inNamespace && matches(podSelector, labels);
}

interface Rule {
  readonly peers?: readonly V1NetworkPolicyPeer[] | undefined;
  readonly ports?: readonly { readonly protocol?: string; readonly port?: unknown }[] | undefined;
}

function isAllowed(rules: readonly Rule[], place: Place, protocol: string, port: number): boolean {
  return rules.some(
    ({ peers, ports }) =>
      (peers === undefined || peers.some((peer) => isPeer(peer, place))) &&
      (ports === undefined || ports.some((allowed) => allowed.protocol === protocol && allowed.port === port)),
  );
}

const BACKUP = { claimName: "backups" };

function policy(networkPolicySpec: PaxosClusterSpec["networkPolicy"] = {}): NetworkPolicyObject["spec"] {
  const made = networkPolicy(
    resource({ networkPolicy: networkPolicySpec, backup: BACKUP }),
    installation({ metricsNamespaces: ["monitoring"] }),
  );
  if (made === null) throw new Error("There is a policy.");
  return made.spec;
}

const place = (name: string): Place => PLACES[name] ?? MEMBER;
const reaches = (spec: PaxosClusterSpec["networkPolicy"], name: string, port = 7_400): boolean =>
  isAllowed(
    policy(spec).ingress.map(({ from, ports }) => ({ peers: from, ports })),
    place(name),
    "TCP",
    port,
  );
const isReached = (name: string, protocol: string, port: number): boolean =>
  isAllowed(
    (policy().egress ?? []).map(({ to, ports }) => ({ peers: to, ports })),
    place(name),
    protocol,
    port,
  );

describe("the network policy", () => {
  it("applies to the members, for both directions", () => {
    expect(policy().podSelector).toEqual({ matchLabels: memberLabels("demo") });
    expect(policy().policyTypes).toEqual(["Ingress", "Egress"]);
  });

  it.each([
    ["a member", 7_400, true],
    ["a client of the namespace", 7_400, true],
    ["the controller", 7_400, true],
    ["an outsider", 7_400, false],
    ["an outsider with the controller's labels", 7_400, false],
    ["an outsider with the label of Prometheus", 7_400, false],
    ["Prometheus", 7_400, true],
    ["another agent for metrics", 7_400, false],
    ["a test in another namespace", 7_400, false],
    ["a member of another cluster in another namespace", 7_400, false],
    ["a client of the namespace", 22, false],
    ["a member", 9_999, false],
  ])("allows %s to connect to port %i: %s", (who, port, allowed) => {
    expect(reaches({}, who, port)).toBe(allowed);
  });

  it.each([
    ["a member", "TCP", 7_400, true],
    ["DNS", "UDP", 53, true],
    ["DNS", "TCP", 53, true],
    ["the API server", "TCP", 6_443, false],
    ["the API server", "TCP", 443, false],
    ["an outsider", "TCP", 7_400, false],
    ["a client of the namespace", "TCP", 80, false],
  ])("allows members to connect to %s by %s on port %i: %s", (whom, protocol, port, allowed) => {
    expect(isReached(whom, protocol, port)).toBe(allowed);
  });

  it("allows only the listed clients, and the listed monitoring", () => {
    const spec = {
      clients: [{ podSelector: { matchLabels: { app: "billing" } } }],
      monitoring: [{ namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "monitoring" } } }],
    };
    expect(
      ["a client of the namespace", "another agent for metrics", "a member", "the controller", "an outsider"].map(
        (who) => reaches(spec, who),
      ),
    ).toEqual([false, true, true, true, false]);
    expect(reaches(spec, "the chart's demo")).toBe(true);
    expect(reaches(spec, "the chart's test")).toBe(true);
    expect(reaches(spec, "a job that saves a backup")).toBe(true);
    expect(reaches({ monitoring: [] }, "Prometheus")).toBe(false);
  });

  it("allows no client if the list of clients is empty", () => {
    expect(
      ["a client of the namespace", "an outsider", "a member"].map((who) => reaches({ clients: [] }, who)),
    ).toEqual([false, false, true]);
  });

  it.each([
    ["Require", 7_400, [true, false, true]],
    ["Accept", 7_400, [true, true, true]],
    ["Require", 2_379, [true, true, false]],
  ] as const)("follows the access rules, with %s on port %i", (clients, port, expected) => {
    const security = { clients, access: [{ namespace: "other", may: "read" }] } as const;
    const { ingress = [] } =
      networkPolicy(
        resource({ security, etcd: { clients: ["app"] } }),
        installation({ metricsNamespaces: ["monitoring"] }),
      )?.spec ?? {};
    const rules = ingress.map(({ from, ports }) => ({ peers: from, ports }));
    const callers = ["an outsider", "a client of the namespace", "Prometheus"];
    expect(callers.map((who) => isAllowed(rules, place(who), "TCP", port))).toEqual(expected);
  });

  it("does not exist if it is disabled", () => {
    expect(networkPolicy(resource({ networkPolicy: { enabled: false } }))).toBeNull();
  });
});

describe("a Service for clients outside", () => {
  const openPorts = (spec: Partial<PaxosClusterSpec>): unknown =>
    networkPolicy(resource(spec))
      ?.spec.ingress.flatMap(({ from, ports }) => (from.length === 0 ? ports : []))
      .map(({ port }) => port);

  it("opens the members' ports to every address, unless the resource lists its clients", () => {
    expect(openPorts({ service: { type: "LoadBalancer" }, etcd: { clients: ["a"] } })).toEqual([7400, 2379]);
    expect(openPorts({ service: { type: "NodePort" }, networkPolicy: { clients: [] } })).toEqual([]);
    expect(openPorts({ service: {} })).toEqual([]);
  });
});

describe("the policy of the backup pods", () => {
  const toMembersAndDns = networkPolicy(resource())?.spec.egress ?? [];

  it("lets them reach the members and DNS, and other hosts only for a bucket", () => {
    expect(backupNetworkPolicy(resource())).toBeNull();
    expect(backupNetworkPolicy(resource({ backup: { claimName: "b" } }))?.spec).toMatchObject({
      podSelector: { matchLabels: backupLabels("demo") },
      egress: toMembersAndDns,
    });
    expect(backupNetworkPolicy(resource({ restoreFrom: { s3: { bucket: "b" } } }))?.spec.egress).toEqual([
      ...toMembersAndDns,
      { ports: [{ protocol: "TCP" }] },
    ]);
  });
});
