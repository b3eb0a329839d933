import type { Action } from "./actions.ts";
import type { ObservedMember } from "./observed.ts";
import type { ClusterState } from "./cluster-state.ts";
import { cannotTell, holds, type Reason, type Step, type Verdict, wait, nameList } from "./step.ts";

const FILES = ["access", "tls", "ca"] as const;
/** Time between passes until all members have loaded the new files. */
const POLL_MS = 1_000;

const SECURE = holds("Clients need TLS and credentials.");
const PLAIN_ETCD: Verdict = {
  status: "False",
  reason: "PlainClientsAccepted",
  message:
    "The etcd port requires a password, but passwords and data travel unencrypted. " +
    "Give your clients the cluster's CA, and remove spec.etcd.tls.",
};

export function planCredentials({ observed: { credentials } }: ClusterState): readonly Action[] {
  return credentials.outdated.length === 0 ? [] : [{ type: "writeCredentials" }];
}

/** Members that have not loaded the certificate or the rules in their Secret. */
export function lackingCredentials({ members, observed: { credentials } }: ClusterState): readonly ObservedMember[] {
  const { outdated, files } = credentials;
  if (outdated.length > 0) return [];
  return [...members.values()].filter(({ security }) =>
    FILES.some((file) => files[file] !== null && files[file] !== security[file]),
  );
}

export function awaitCredentials(clusterState: ClusterState): Step | null {
  // Do not wait for members that have rejected a certificate or access file. The Secure condition reports them.
  const lacking = lackingCredentials(clusterState).filter(({ security }) => security.problems.length === 0);
  if (lacking.length === 0) return null;
  const message = `Waiting for ${nameList(lacking)} to load the new certificate or access rules.`;
  return wait(message, POLL_MS);
}

/** The Secure condition. It reflects what the members report, not what the spec asks for. */
export function secureOf(clusterState: ClusterState): Verdict {
  const { credentials, nowMs } = clusterState.observed;
  const members = [...clusterState.members.values()];
  const [problem] = [...credentials.problems, ...members.flatMap((member) => problemOf(member, nowMs) ?? [])];
  if (problem !== undefined) return { status: "False", ...problem };
  if (members.length === 0) return cannotTell("No member responds.");
  if (members.every(({ security }) => security.clients === "Require"))
    return members.some(({ etcd }) => etcd?.startsWith("http:")) ? PLAIN_ETCD : SECURE;
  return {
    status: "False",
    reason: "PlainClientsAccepted",
    message:
      "Clients without TLS or a token can read and write all keys. Give your clients credentials. " +
      "When synod_plain_requests_total stops rising, set spec.security.clients to Require.",
  };
}

function problemOf({ name, security }: ObservedMember, nowMs: number): Reason | null {
  if (security.problems.length > 0)
    return { reason: "CredentialsUnusable", message: `${name}: ${security.problems.join(" ")}` };
  if ((security.certificateExpiresMs ?? 0) > nowMs) return null;
  return {
    reason: "CredentialsUnusable",
    message: `${name} has no valid certificate. The controller issues one, unless spec.paused is true.`,
  };
}
