import { ETCD_STORAGE_VERSION, ETCD_VERSION, type EtcdMember } from "../etcd-member.ts";
import { hasNoSpace } from "../maintenance.ts";

export interface Page {
  readonly status: number;
  readonly type: string;
  readonly text: string;
}

const VERSIONS = { etcdserver: ETCD_VERSION, etcdcluster: ETCD_STORAGE_VERSION, storage: ETCD_STORAGE_VERSION };

/** The pages that etcd serves besides its API, by path. None of them holds stored data. */
export const PAGES = new Map<string, (member: EtcdMember, query: URLSearchParams) => Promise<Page>>([
  ["/version", async () => json(200, VERSIONS)],
  ["/health", health],
  ["/livez", async (member) => probe(member, "live")],
  ["/readyz", async (member) => probe(member, "ready")],
  ["/metrics", metrics],
]);

export function json(status: number, body: object): Page {
  return { status, type: "application/json", text: JSON.stringify(body) };
}

async function health(member: EtcdMember, query: URLSearchParams): Promise<Page> {
  const reason = await findProblem(member, query);
  return json(reason === "" ? 200 : 503, { health: String(reason === ""), reason });
}

async function findProblem(member: EtcdMember, query: URLSearchParams): Promise<string> {
  if (hasNoSpace(member) && !query.getAll("exclude").includes("NOSPACE")) return "ALARM NOSPACE";
  if (query.get("serializable") === "true") return "";
  if (!member.hasLeader) return "RAFT NO LEADER";
  return member.catchUp().then(
    () => "",
    (error: Error) => `RANGE ERROR:${error.message}`,
  );
}

function probe({ host }: EtcdMember, kind: "live" | "ready"): Page {
  const { [kind]: passed, reason } = host.service.readiness();
  return { status: passed ? 200 : 503, type: "text/plain; charset=utf-8", text: `${passed ? "ok" : reason}\n` };
}

async function metrics({ host }: EtcdMember): Promise<Page> {
  const { contentType, text } = await host.service.metrics();
  return { status: 200, type: contentType, text };
}
