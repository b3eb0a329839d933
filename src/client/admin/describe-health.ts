import type { Health, Members } from "../../api/types.ts";

/** A member's health in a few words. Null stands for a member that the leader has no contact with. */
export function describeHealth(health: Health | null): string {
  if (health === null) return "no contact";
  return health.ready ? "ready" : `${health.live ? "not ready" : "not live"}: ${health.reason}`;
}

/** A sentence for each voter that is not ready, and each learner that is not live. */
export function findingsIn({ members }: Members): string {
  return members
    .filter(({ role, health }) => (role === "voter" ? health?.ready : health?.live) !== true)
    .map(({ name, health }) => `${name}: ${describeHealth(health)}.`)
    .join(" ");
}
