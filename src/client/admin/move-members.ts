import { isIP } from "node:net";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { AdminClient } from "./admin.ts";
import type { Fetch } from "../../engine/calls/http-call.ts";
import type { RetryOptions } from "../../engine/calls/http-retry.ts";
import type { Members } from "../../api/types.ts";
import { SynodError, asSentence } from "../../base/errors/synod-error.ts";
import type { MemberInfo } from "../../paxos/configuration.ts";
import { askIdentity, attempt } from "../../engine/calls/attempt.ts";
import { MemberClient } from "../../engine/calls/member-client.ts";

/** The timeout of one call. It exceeds the time that a member takes to check its peers. */
const CALL_MS = 5_000;
const ATTEMPTS = 3;

export interface MoveOptions {
  /** URLs of members of one cluster, at their current addresses. Members that did not move may be included. */
  readonly urls: readonly string[];
  readonly fetch: Fetch;
  /** The cluster's keys. Absent or null if it has none. */
  readonly keys?: KeyRing | null;
  /** Retry options for the configuration changes. These need a leader, which the cluster may have to elect first. */
  readonly retry: RetryOptions;
}

/**
 * Tells the members of a cluster their new addresses. It first introduces them to each other, which needs no leader. So
 * it also helps when all members have moved and cannot find each other. Then it writes the addresses into the
 * configuration. Calling it again is safe.
 *
 * Throws `SYNOD_ERR_UNREACHABLE` if a member does not respond, `SYNOD_ERR_BAD_REQUEST` if the members do not belong to
 * one cluster or cannot reach each other, `SYNOD_ERR_HOST_NAME` if a member does not know its new name yet, and any
 * error from `AdminClient.add`.
 */
export async function moveMembers({ urls, fetch, keys = null, retry }: MoveOptions): Promise<Members> {
  const members = await identifyAll(urls, fetch);
  await requireReach(urls, members, fetch);
  let calls = 0;
  const client = new AdminClient(() => urls[calls++ % urls.length] ?? "", { retry, keys });
  const { members: recorded } = await client.members();
  // Require more than one URL, because only a peer can confirm that a member is reachable at its new address.
  if (members.length === 1 && recorded.length > 1)
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", "Give the URLs of the other members, too. Nothing was changed.");
  for (const { id, address } of members) {
    const known = recorded.find((member) => member.id === id);
    if (known?.address !== address) await client.add(address, { id });
  }
  return client.members();
}

async function identifyAll(urls: readonly string[], fetch: Fetch): Promise<readonly MemberInfo[]> {
  const found = await Promise.all(
    urls.map(async (url) => {
      const identity = askIdentity(fetch, url, CALL_MS).catch((error: unknown) => {
        throw error instanceof SynodError && error.code === "SYNOD_ERR_HOST_NAME" ? newName(url, urls) : error;
      });
      return (await identity) ?? noAnswer(url);
    }),
  );
  for (const [index, { name, cluster }] of found.entries()) {
    if (cluster !== null && cluster === found[0]?.cluster) continue;
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      cluster === null
        ? `${name} at ${urls[index]} does not belong to a cluster. Nothing was changed. To add it, use \`synod member add\`.`
        : `${name} at ${urls[index]} belongs to a different cluster than ${found[0]?.name}. Nothing was changed.`,
    );
  }
  return found.map(({ id, name }, index) => ({ id, name, address: addressOf(urls[index] ?? "") }));
}

/**
 * Tells each member where its peers are. Throws `SYNOD_ERR_BAD_REQUEST` if one cannot reach another there in several
 * attempts, because a peer may just be busy.
 *
 * A typical cause is an address that only works on the caller's machine: localhost, or the published ports of
 * containers.
 */
async function requireReach(urls: readonly string[], members: readonly MemberInfo[], fetch: Fetch): Promise<void> {
  const introduce = async (url: string) => {
    const met = await attempt(url, () => new MemberClient(url, { fetch, timeoutMs: CALL_MS }).probePeers(members));
    return "result" in met ? met.result : noAnswer(url);
  };
  for (let attempts = 1; ; attempts++) {
    const unreachable = await Promise.all(urls.map(introduce));
    const index = unreachable.findIndex((peers) => peers.length > 0);
    const [gap] = unreachable[index] ?? [];
    if (gap === undefined) return;
    if (attempts < ATTEMPTS) continue;
    const peer = members.find(({ id }) => id === gap.id);
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `${members[index]?.name} cannot reach ${peer?.name} at ${gap.address}. Nothing was changed. ` +
        "Give URLs that the members can use among themselves, not localhost. For containers, run this command inside " +
        `one of them, with the names or addresses of their network. The reason: ${asSentence(gap.problem)}`,
    );
  }
}

/** The error for a member that refuses a request because it does not know its new host name yet. */
function newName(url: string, urls: readonly string[]): SynodError {
  const names = urls.map((one) => new URL(one).hostname).filter((name) => isIP(name.replace(/^\[|\]$/g, "")) === 0);
  return new SynodError(
    "SYNOD_ERR_HOST_NAME",
    `The member at ${url} does not know that name yet. Nothing was changed. Restart all members with ` +
      `"--allow-host ${[...new Set(names)].join(",")}" and try again, or give their IP addresses.`,
  );
}

function noAnswer(url: string): never {
  throw new SynodError("SYNOD_ERR_UNREACHABLE", `No response from ${url}. Start that member, or leave it out.`);
}

/** The host:port of a member's URL, in the form used in the configuration. */
function addressOf(url: string): string {
  const { hostname, port, protocol } = new URL(url);
  return `${hostname}:${port === "" ? (protocol === "https:" ? "443" : "80") : port}`;
}
