import type { Status } from "./types.ts";

/**
 * Why these members must not share a state: some require authentication, and others do not. Null if they agree. Each
 * member enforces only its own `access.json`, so one with `Accept` or without that file serves all data to anonymous
 * clients.
 */
export function explainOpenMembers(members: readonly (Pick<Status, "name"> & Partial<Status>)[]): string | null {
  const open = members.filter(({ security }) => security?.clients !== "Require").map(({ name }) => name);
  return open.length === 0 || open.length === members.length ? null : describeOpenMembers(open);
}

/** What is wrong with these members in a cluster that requires authentication, and what to do. */
export function describeOpenMembers(names: readonly string[]): string {
  return (
    `Other members require authentication, but ${names.join(" and ")} would serve all data without it. ` +
    "Copy access.json and tls.pem to the key directory of every member."
  );
}
