import { compareBallots } from "../../paxos/ballot.ts";
import type { Members, Status } from "../../api/types.ts";
import type { MemberCalls, PodAddress } from "../member-api/member-calls.ts";
import type { Observed, ObservedConfiguration, ObservedPod } from "../plan/observed.ts";

/** The URL of the member in a pod that has an IP address. */
export type UrlOf = (pod: PodAddress) => string;

interface Answer {
  readonly pod: ObservedPod;
  readonly url: string;
  readonly status: Status;
}

/**
 * Asks the member in every running pod for its status, then the leader (or any other member) for the configuration.
 * Pods that do not respond in time are left out; earlier responses are never reused.
 */
export async function observeMembers(
  calls: MemberCalls,
  urlOf: UrlOf,
  { pods, bootstrap }: Pick<Observed, "pods" | "bootstrap">,
): Promise<Pick<Observed, "members" | "configuration">> {
  const answers = (await Promise.all(pods.map((pod) => ask(calls, urlOf, pod)))).filter((answer) => answer !== null);
  const bootstrapped = answers.filter(
    ({ status }) => status.cluster !== null && (bootstrap === null || status.cluster === bootstrap.cluster),
  );
  return {
    members: answers.map(({ pod, status }) => ({ ...status, ordinal: pod.ordinal, podUid: pod.uid })),
    configuration: await askConfiguration(calls, bootstrapped),
  };
}

async function ask(calls: MemberCalls, urlOf: UrlOf, pod: ObservedPod): Promise<Answer | null> {
  if (pod.ip === null || !pod.running) return null;
  const url = urlOf({ ...pod, ip: pod.ip });
  const status = await calls.status(url).catch(() => null);
  return status === null || typeof status.id !== "string" ? null : { pod, url, status };
}

/**
 * Asks the leader first: only the leader knows who is alive and whether a change is complete. If it does not respond,
 * asks all others at once, so that their timeouts do not add up.
 */
async function askConfiguration(
  calls: MemberCalls,
  bootstrapped: readonly Answer[],
): Promise<ObservedConfiguration | null> {
  const serving = bootstrapped.filter(
    ({ status }) =>
      status.role !== "fenced" && status.role !== "removed" && status.cluster === bootstrapped[0]?.status.cluster,
  );
  const [first, ...others] = serving.toSorted(
    (a, b) => Number(b.status.role === "leader") - Number(a.status.role === "leader"),
  );
  const list = async ({ url }: Answer): Promise<Members | null> => calls.members(url).catch(() => null);
  const reported = first === undefined ? null : await list(first);
  const all = knowsAll(reported) ? [reported] : [reported, ...(await Promise.all(others.map(list)))];
  const [best] = all
    .filter((members) => members !== null)
    .toSorted((a, b) => Number(knowsAll(b)) - Number(knowsAll(a)) || b.configuration - a.configuration);
  return best === undefined ? null : describeConfiguration(best, serving);
}

/** Whether the list comes from the leader. */
function knowsAll(members: Members | null): boolean {
  return typeof members?.pending === "boolean";
}

function describeConfiguration(reported: Members, serving: readonly Answer[]): ObservedConfiguration {
  const fromLeader = reported.pending !== null;
  const leader = leaderAmong(serving.map(({ status }) => status));
  const members = reported.members.map((member) => ({
    id: member.id,
    name: member.name,
    address: member.address,
    role: member.role,
    leader: leader === null ? member.leader : member.id === leader.memberId,
    // Use the leader's view of who is live, because the leader checks membership changes against that same view.
    live: fromLeader ? member.health?.live === true : null,
    caughtUp: member.caughtUp,
    heardMs: member.heardMs,
  }));
  return {
    cluster: serving[0]?.status.cluster ?? "",
    slot: reported.configuration,
    pending: reported.pending,
    fromLeader,
    members,
    removed: reported.removed,
    leader: leader === null ? null : { name: leader.name, ballot: { round: leader.round, memberId: leader.memberId } },
  };
}

/** The leader according to the members: the owner of the highest ballot at which a member leads or follows. */
function leaderAmong(
  statuses: readonly Pick<Status, "leader" | "ballot">[],
): { readonly name: string; readonly round: number; readonly memberId: string } | null {
  const known = statuses.flatMap(({ leader, ballot }) =>
    leader !== null && ballot.memberName === leader
      ? [{ name: leader, round: ballot.round, memberId: ballot.memberId }]
      : [],
  );
  return known.toSorted((a, b) => compareBallots(b, a))[0] ?? null;
}
