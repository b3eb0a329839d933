import { MemberClient } from "../engine/calls/member-client.ts";
import type { Members, Status } from "../api/types.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { ERRORS, type ErrorCode } from "../base/errors/table.ts";
import { findingsIn } from "../client/admin/describe-health.ts";
import type { LocalNode } from "../local/local-node.ts";

/** The timeout for fetching a status or the list of members. It includes the time to open a tunnel. */
export const ASK_MS = 10_000;

/** How a member is taken down: gracefully, by force, with its volume, or by a drain of its node. */
export type Method = "stop" | "kill" | "wipe" | "drain";

/** The cluster under test. Its methods throw `SynodError`s. */
export interface Target extends Disposable {
  /** Says which cluster this is, as the object of a sentence. */
  readonly description: string;
  /** Whether requests pass through a tunnel, which can fail while the members are well. */
  readonly tunnelled: boolean;
  /** Names a fault, such as "delete the leader by force". */
  nameFault(method: Method, whom: string): string;
  /** The members as last seen. Their URLs survive restarts. */
  nodes(): readonly LocalNode[];
  /** An id for the process of each member that runs now, by name. A restart changes it. */
  boots(): Promise<ReadonlyMap<string, string>>;
  /** The cluster's problems, as the platform sees them. Throws if something else stands in the way of the test. */
  findings(): Promise<readonly string[]>;
  /** Takes a member down, and resolves once nothing keeps it from coming back. `hurry` shortens that wait. */
  takeDown(member: string, method: Method, hurry: AbortSignal): Promise<void>;
}

const SILENCE: readonly string[] = ["SYNOD_ERR_UNREACHABLE", "SYNOD_ERR_TIMEOUT", "SYNOD_ERR_OUTCOME_UNKNOWN"];
const OWN_TROUBLE: readonly string[] = ["SYNOD_ERR_KUBERNETES", "SYNOD_ERR_QUOTA"];

/** Whether a request's error speaks against the cluster, and not against this command's connection or permissions. */
export function blamesCluster(code: string, { tunnelled }: Target): boolean {
  return SILENCE.includes(code) ? !tunnelled : ERRORS[code as ErrorCode]?.status >= 500 && !OWN_TROUBLE.includes(code);
}

/** The members at full strength, or else sentences that say what is missing. Throws a `SynodError` if it cannot tell. */
export async function fullStrength(target: Target): Promise<Members | string> {
  const findings = await target.findings();
  if (findings.length > 0) return findings.join(" ");
  return askMembers(target.nodes()).catch((error: unknown) => {
    if (!(error instanceof SynodError)) throw error;
    if (blamesCluster(error.code, target)) return error.message;
    throw new SynodError(error.code, `All members seem well, but this command cannot ask each one. ${error.message}`);
  });
}

/**
 * Asks every member for its status, and returns the members or a sentence about the first problem. A failed request
 * throws only if the members that answer find nothing wrong.
 */
async function askMembers(nodes: readonly LocalNode[]): Promise<Members | string> {
  const clients = nodes.map(({ url }) => new MemberClient(url, { timeoutMs: ASK_MS }));
  // Ask each member directly. The leader's view of them is a second old, and may describe a process that has ended.
  const answers = await Promise.allSettled(clients.map((client) => client.status()));
  for (const { name, health, peers } of answers.flatMap((it) => (it.status === "fulfilled" ? it.value : []))) {
    if (!health.ready) return `${name} is not ready: ${health.reason}.`;
    const apart = peers.find((peer) => peer.link !== "up" && nodes.some((node) => node.name === peer.name));
    if (apart !== undefined) return `${name} has no link to ${apart.name}.`;
  }
  const list = await clients[answers.findIndex(({ status }) => status === "fulfilled")]?.members();
  const lack = list && lackIn(list);
  if (lack) return lack;
  for (const answer of answers) if (answer.status === "rejected") throw answer.reason;
  return list ?? "No member runs.";
}

function lackIn(list: Members): string {
  if (list.pending === null) return "No member leads.";
  const settled = !list.pending && list.members.every(({ role, caughtUp }) => role === "voter" && caughtUp === true);
  return findingsIn(list) || (settled ? "" : "A member is joining, leaving or catching up.");
}

/** The leader's status. Throws a `SynodError` unless it sees the cluster at full strength. */
export async function healthyLeader(target: Target): Promise<Status> {
  const strength = await fullStrength(target);
  const name = typeof strength === "string" ? null : strength.members.find(({ leader }) => leader)?.name;
  const url = target.nodes().find((node) => node.name === name)?.url;
  if (url !== undefined) return new MemberClient(url, { timeoutMs: ASK_MS }).status();
  const why = typeof strength === "string" ? strength : "No member leads.";
  throw new SynodError("SYNOD_ERR_UNHEALTHY", `The test starts only on a cluster at full strength. ${why}`);
}
