import { existsSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { ETCD_PEER_PORT } from "../../base/defaults.ts";
import { badRequest } from "../../base/input/checks.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import type { NodeOptions } from "../process/start-node.ts";
import { DEFAULT_PEER_URL } from "../defaults.ts";
import { forceNewCluster } from "./force-new-cluster.ts";
import { BOOTSTRAP_FILE, join } from "../../engine/storage/directory/directory-layout.ts";
import type { Given } from "./given-options.ts";
import { dialAddress } from "./urls.ts";

/** How the member bootstraps or finds its cluster, and how clients may change the members. */
export function clusterOptions(given: Given, name: string, data: string): Partial<NodeOptions> {
  // `--initial-cluster` lists this member under `--name`, which may differ from the name stored in its directory.
  const peerUrls = ownPeerUrls(given, given.text("name") ?? "default");
  // As in etcd, a member with data ignores `--initial-cluster`, which may be years old.
  const hasCluster = belongsToCluster(data);
  const existing = hasCluster || given.text("initial-cluster-state") === "existing";
  const members = hasCluster ? new Map([[name, peerUrls]]) : initialCluster(given, name, existing);
  // Drop nameless entries, which `etcdctl member add` prints for other unstarted members.
  if (existing) members.delete("");
  // With learners, `--initial-cluster` can exceed `MAX_MEMBERS`. Truncate it: a joining member needs only some peers.
  const others = [...members.keys()].filter((peer) => peer !== name);
  if (existing) for (const peer of others.slice(MAX_MEMBERS - 1)) members.delete(peer);
  const maxLearners = given.number("max-learners");
  if (maxLearners !== undefined && maxLearners < 0) throw badRequest("--max-learners must not be negative.");
  return {
    peers: [...members].map(([peer, urls]) => `${peer}=${dialAddress(urls)}`).join(),
    ...(hasCluster && { ignoredPeers: otherAddresses(given) }),
    existing,
    forceNewCluster: given.has("force-new-cluster") ? forceNewCluster : undefined,
    clusterToken: given.text("initial-cluster-token") ?? "etcd-cluster",
    peerUrls,
    maxLearners,
    strictReconfigCheck: given.boolean("strict-reconfig-check"),
  };
}

export function belongsToCluster(data: string): boolean {
  return existsSync(join(data, BOOTSTRAP_FILE));
}

/** The peer URLs in `--initial-cluster`, by member name. A name that appears more than once has several URLs. */
function initialCluster(given: Given, name: string, joins: boolean): Map<string, string[]> {
  const members = listedMembers(given);
  const advertised = ownPeerUrls(given, name);
  const listed = members.get(name) ?? advertised;
  // Several URLs under one name are more often several members with the same --name. Each would start its own cluster.
  // A member that joins starts none, and etcd lets it list URLs that it does not advertise.
  if (!joins && listed.length > (given.list("initial-advertise-peer-urls")?.length ?? 1))
    throw badRequest(
      `--initial-cluster has the name ${name} at ${listed.join()}. Give each member its own --name. If all these URLs lead to this member, list them in --initial-advertise-peer-urls.`,
    );
  // Differing URLs only cause a warning, because two host names can lead to one host.
  if (listed.toSorted().join() !== advertised.toSorted().join())
    given.warnings.push(
      `--initial-cluster lists this member at ${listed.join()}, but --initial-advertise-peer-urls has ${advertised.join()}. Make them equal.`,
    );
  return members.size > 0 ? members : new Map([[name, advertised]]);
}

function otherAddresses(given: Given): string[] {
  try {
    const members = listedMembers(given);
    members.delete(given.text("name") ?? "default");
    return [...members.values()].slice(0, MAX_MEMBERS).map((urls) => dialAddress(urls));
  } catch {
    // A member with data starts even if `--initial-cluster` is malformed.
    return [];
  }
}

function listedMembers(given: Given): Map<string, string[]> {
  const members = new Map<string, string[]>();
  for (const entry of given.list("initial-cluster")?.filter((each) => each !== "") ?? []) {
    const [, name, url = ""] = /^([^=]*)=(.*)$/.exec(entry) ?? [];
    if (name === undefined)
      throw badRequest(`--initial-cluster needs entries such as a=http://10.0.0.1:2380, not ${JSON.stringify(entry)}.`);
    members.getOrInsert(name, []).push(url);
  }
  return members;
}

export function ownPeerUrls(given: Given, name: string): string[] {
  const known = given.list("initial-advertise-peer-urls") ?? listedMembers(given).get(name);
  if (known !== undefined) return known;
  const [listen = DEFAULT_PEER_URL] = given.list("listen-peer-urls") ?? [];
  return [
    listen.replace(/\/\/(0\.0\.0\.0|\[::\]):/, () => `//${machineAddress()}:`).replace(/:0$/, `:${ETCD_PEER_PORT}`),
  ];
}

function machineAddress(): string {
  const addresses = Object.values(networkInterfaces()).flat();
  return addresses.find((each) => each?.family === "IPv4" && !each.internal)?.address ?? "localhost";
}
