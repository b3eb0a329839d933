import type { Health } from "../api/types.ts";

/** A member's health in a few words. Null stands for a member that the leader has no contact with. */
export function describeHealth(health: Health | null): string {
  if (health === null) return "no contact";
  return health.ready ? "ready" : `${health.works ? "not ready" : "does not work"}: ${health.reason}`;
}
