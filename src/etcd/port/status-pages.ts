import { ETCD_CLUSTER_VERSION, ETCD_VERSION } from "../version.ts";
import type { EtcdMember } from "../etcd-member.ts";
import { alarmsOf } from "../alarms.ts";

export interface Page {
  readonly status: number;
  readonly type: string;
  readonly text: string;
}

type PageHandler = (member: EtcdMember, query: URLSearchParams) => Promise<Page>;
type Check = (typeof CHECKS)[number];

const CHECKS = ["data_corruption", "serializable_read", "linearizable_read", "non_learner"] as const;
const VERSIONS = { etcdserver: ETCD_VERSION, etcdcluster: ETCD_CLUSTER_VERSION, storage: ETCD_CLUSTER_VERSION };

/** The pages that etcd serves besides its API, by path. None of them exposes stored data. */
export const PAGES = new Map<string, PageHandler>([
  ["/version", async () => json(200, VERSIONS)],
  ["/health", health],
  ...probePages("/livez", ["serializable_read"]),
  ...probePages("/readyz", CHECKS),
  ["/metrics", metrics],
]);

export function json(status: number, body: object): Page {
  return { status, type: "application/json", text: JSON.stringify(body) };
}

async function health(member: EtcdMember, query: URLSearchParams): Promise<Page> {
  const reason = findProblem(member, query);
  return json(reason === "" ? 200 : 503, { health: String(reason === ""), reason });
}

function findProblem(member: EtcdMember, query: URLSearchParams): string {
  const alarm = alarmsOf(member).find(({ kind }) => !query.getAll("exclude").includes(kind));
  if (alarm !== undefined) return `ALARM ${alarm.kind}`;
  // With `serializable=true`, the check needs no quorum. Liveness probes use that, for example those of kubeadm.
  if (query.get("serializable") === "true") return "";
  const { live, ready, reason } = member.health();
  if (live && !member.hasLeader) return "RAFT NO LEADER";
  return ready ? "" : `RANGE ERROR:${reason}`;
}

/** A probe's page, plus a subpage for each of its checks. */
function probePages(path: string, checks: readonly Check[]): [string, PageHandler][] {
  const single = checks.map((check): [string, PageHandler] => [`${path}/${check}`, probe(() => [check])]);
  const all = probe((query) => checks.filter((check) => !query.getAll("exclude").includes(check)));
  return [[path, all], ...single];
}

function probe(checksOf: (query: URLSearchParams) => Check[]): PageHandler {
  return async (member, query) => {
    const { host } = member;
    const { ready, reason } = member.health();
    const { fence, role } = host.service.status();
    const isCorrupt = host.alarms().some(({ kind }) => kind === "CORRUPT");
    const problems = {
      // /livez uses this check. It always passes, because a restart would bring back neither a quorum nor a disk.
      serializable_read: null,
      linearizable_read: ready ? null : `${reason}`,
      data_corruption: isCorrupt ? "alarm activated: CORRUPT" : (fence?.reason ?? null),
      non_learner: role === "learner" ? "not supported for learner" : null,
    };
    const wanted = checksOf(query);
    const lines = wanted.map((check) =>
      problems[check] === null ? `[+]${check} ok\n` : `[-]${check} failed: ${problems[check]}\n`,
    );
    const type = "text/plain; charset=utf-8";
    if (wanted.some((check) => problems[check] !== null)) return { status: 503, type, text: lines.join("") };
    return { status: 200, type, text: `${query.has("verbose") ? lines.join("") : ""}ok\n` };
  };
}

async function metrics(member: EtcdMember): Promise<Page> {
  const [{ contentType, text }, etcdText] = await Promise.all([member.host.service.metrics(), member.scrape()]);
  return { status: 200, type: contentType, text: text + etcdText };
}
