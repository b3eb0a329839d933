import { compareBallots } from "../../paxos/ballot.ts";
import { MemberClient } from "../../engine/calls/member-client.ts";
import type { MemberEntry, Status } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Cluster, Coverage, Member } from "../answers.ts";
import { describeHealth } from "../../client/admin/describe-health.ts";
import { patience, SLOWEST_CONNECTION_MS } from "../../client/connect-timeouts.ts";
import { orAborted } from "../../base/time/abort-signals.ts";

/** How long to wait for a member on a fast link. It is then shown without numbers, so it cannot stall the view. */
const CALL_MS = 3_000;

/** The process of a member. */
export interface Node {
  readonly name: string;
  readonly url: string;
  readonly state: string;
}

export function memberAt(url: string): MemberClient {
  return new MemberClient(url, { timeoutMs: SLOWEST_CONNECTION_MS });
}

/** Asks each running member. Throws if none answers, and then prefers an error that a member sent. */
export async function askAll<T>(
  nodes: readonly Node[],
  ask: (url: string) => Promise<T>,
): Promise<Coverage & { readonly answers: T[] }> {
  const running = nodes.filter(({ state }) => state === "running");
  const { signal, answered } = patience(CALL_MS);
  const asked = running.map(({ url }) => orAborted(ask(url), signal));
  void Promise.any(asked).then(answered, () => {});
  const outcomes = await Promise.allSettled(asked);
  const answers = outcomes.flatMap((outcome) => (outcome.status === "fulfilled" ? [outcome.value] : []));
  if (answers.length === 0) throw whyNobody(outcomes.map((outcome) => (outcome as PromiseRejectedResult).reason));
  const silent = nodes.filter((node) => outcomes[running.indexOf(node)]?.status !== "fulfilled");
  return { answers, missing: silent.map(({ name }) => name) };
}

export function whyNobody(errors: readonly unknown[]): unknown {
  const sent = errors.find((error) => error instanceof SynodError && error.code !== "SYNOD_ERR_UNREACHABLE");
  return sent ?? new SynodError("SYNOD_ERR_UNREACHABLE", "No member answers.");
}

/** Each member reports its own health and links, which needs no quorum. Only the lag comes from the leader. */
export async function readMembers(nodes: readonly Node[]): Promise<Omit<Cluster, "elections">> {
  const { answers } = await askAll(nodes, async (url) => ({ url, ...(await memberAt(url).status()) }));
  // Learn the leader from the ready member with the highest ballot, because we may not reach the leader itself.
  const [witness] = answers.filter(({ health }) => health.ready).sort((a, b) => compareBallots(b.ballot, a.ballot));
  const listed =
    witness &&
    (await memberAt(witness.url)
      .members()
      .catch(() => undefined));
  const configured = listed?.members ?? answers.flatMap(({ configuration }) => configuration.voters);
  const members = [...new Set([...nodes, ...configured].map(({ name }) => name))].map((name) => {
    const isNamed = (other: { readonly name: string }): boolean => other.name === name;
    return memberOf(name, nodes.find(isNamed), answers.find(isNamed), listed?.members.find(isNamed));
  });
  return { leader: witness?.leader ?? null, members };
}

function memberOf(name: string, node?: Node, status?: Status, entry?: MemberEntry): Member {
  const silence = node === undefined || node.state === "running" ? "no answer" : node.state;
  return {
    name,
    role: status?.role ?? null,
    isReady: status?.health.ready ?? false,
    health: status === undefined ? silence : describeHealth(status.health),
    behind: entry?.behind ?? null,
    syncMs: status?.timings?.syncMs ?? null,
    version: status?.version ?? null,
    links: (status?.peers ?? []).map(({ name: to, link, roundTripMs = null }) => ({
      to,
      isUp: link === "up",
      roundTripMs,
    })),
  };
}
