import type { V1LabelSelector, V1NetworkPolicyPeer, V1NetworkPolicyPort, V1Pod } from "@kubernetes/client-node";
import type { NetworkPolicyObject } from "../../../src/controller/manifests/network-policy.ts";

const ANYWHERE = "0.0.0.0/0";

/** A connection that a policy allows. */
type Flow = readonly [from: string, to: string, protocol: string, port: string];

/**
 * Translates a NetworkPolicy into iptables rules for these pods, as a network plugin does. It knows only the parts of a
 * policy that the controller writes.
 */
export function packetRules({ metadata, spec }: NetworkPolicyObject, pods: readonly V1Pod[]): string[][] {
  const addresses = (peers: readonly V1NetworkPolicyPeer[] | undefined): string[] =>
    peers === undefined || peers.length === 0
      ? [ANYWHERE]
      : pods
          .filter((pod) => peers.some((peer) => selects(peer, pod, metadata?.namespace)))
          .flatMap(({ status }) => status?.podIP ?? []);
  const members = addresses([{ podSelector: spec.podSelector ?? {} }]);
  const ingress = spec.ingress.flatMap(({ from, ports }) => flows(addresses(from), members, ports));
  const egress = (spec.egress ?? []).flatMap(({ to, ports = [] }) => flows(members, addresses(to), ports));
  // Between two members, both directions of the policy have to agree.
  const allowed = [
    ...ingress.filter((flow) => !members.includes(flow[0]) || egress.some((other) => other.join() === flow.join())),
    ...egress.filter(([, to]) => !members.includes(to)),
  ];
  return [
    ["-p", "tcp", "!", "--syn", "-j", "RETURN"],
    ["-m", "conntrack", "--ctstate", "ESTABLISHED,RELATED", "-j", "RETURN"],
    ...allowed.map(([from, to, protocol, port]) => [
      "-s",
      from,
      "-d",
      to,
      "-p",
      protocol,
      "--dport",
      port,
      "-j",
      "RETURN",
    ]),
    ...members.flatMap((member) => ["-s", "-d"].map((side) => [side, member, "-j", "DROP"])),
  ];
}

function flows(sources: readonly string[], targets: readonly string[], ports: readonly V1NetworkPolicyPort[]): Flow[] {
  return sources.flatMap((from) =>
    targets.flatMap((to) => ports.map(({ protocol = "TCP", port }): Flow => [from, to, protocol, String(port)])),
  );
}

function selects(
  { namespaceSelector, podSelector }: V1NetworkPolicyPeer,
  pod: V1Pod,
  own: string | undefined,
): boolean {
  const { namespace = "", labels = {} } = pod.metadata ?? {};
  const inNamespace =
    namespaceSelector === undefined
      ? namespace === own
      : matches(namespaceSelector, { "kubernetes.io/metadata.name": namespace });
  return inNamespace && matches(podSelector ?? {}, labels);
}

function matches({ matchLabels = {} }: V1LabelSelector, labels: Readonly<Record<string, string>>): boolean {
  return Object.entries(matchLabels).every(([name, value]) => labels[name] === value);
}
