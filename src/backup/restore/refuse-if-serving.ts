import { exchange, type Fetch } from "../../engine/calls/http-call.ts";
import { fetchStatus } from "../../engine/calls/member-client.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { MemberInfo } from "../../paxos/configuration.ts";
import { fetchWithoutCredentials, fetchWith } from "../../security/credentials/authenticated-fetch.ts";
import type { RecoveryPlan } from "./recover.ts";

/** Refuses a recovery while the other members have a leader, because clients would then write to two clusters. */
export async function refuseIfServing(plan: RecoveryPlan, timeoutMs: number): Promise<void> {
  // Try each member over both TCP and a Unix socket, because its address does not say which it uses.
  const signs = plan.others.flatMap((other) => [
    signOfService(plan, other, timeoutMs),
    signOfService(plan, other, timeoutMs, fetchWith({ route: { unix: true } })),
  ]);
  const reasons = await Promise.all(signs);
  const reason = reasons.find((one) => one !== null);
  if (reason === undefined) return;
  const advice =
    plan.fence?.kind === "forked"
      ? "Keep this directory until you have exported its keys: see `synod fork --help`."
      : "If that cluster works, start this member again, or replace it with a new one.";
  throw new SynodError("SYNOD_ERR_BAD_REQUEST", `${reason} Nothing was changed. ${advice}`);
}

async function signOfService(
  { member, cluster }: RecoveryPlan,
  { name, address }: MemberInfo,
  timeoutMs: number,
  via?: Fetch,
): Promise<string | null> {
  const url = new URL(`http://${address}/readyz`);
  // Ask `/readyz` too, because a secured member shows its status only to authenticated clients.
  const [status, response] = await Promise.all([
    fetchStatus(url.origin, timeoutMs, via && { fetch: via }),
    exchange({ method: "GET", url, timeoutMs, fetch: via ?? fetchWithoutCredentials }).catch(() => null),
  ]);
  if (status !== null) {
    const isLed = status.cluster === cluster && ![null, member].includes(status.leader);
    return isLed ? `${status.name} says that ${status.leader} leads the old cluster.` : null;
  }
  if (response === null) return null;
  if (response.body.includes('"ready":true'))
    return `${name} at ${address} is ready, so its cluster still has a quorum.`;
  // A peer port that requires TLS shows neither status nor readiness, so assume that the member has a quorum.
  return response.body.includes("SYNOD_ERR_TLS_REQUIRED")
    ? `${name} at ${address} still runs, and may have a quorum. To recover, stop it first.`
    : null;
}
