import { belonging } from "../manifests/owner.ts";
import { privilegesOf } from "../resource/privileges.ts";
import { nameConflict } from "./objects.ts";
import type { Observed } from "./observed.ts";
import type { Problem } from "./step.ts";

const MAX_SHOWN_CHARS = 1_000;

/** Why the pods of this spec would get permissions that nobody has granted. The controller then applies no workload. */
export function refusalsOf(observed: Observed): readonly Problem[] {
  const messages = [...refusedPrivileges(observed), ...foreignAccounts(observed)];
  return messages.map((message) => ({ reason: "Blocked", message, stalls: true }));
}

function refusedPrivileges({ cluster, installation }: Observed): readonly string[] {
  const refused = privilegesOf(cluster.spec).filter((name) => installation?.allow.includes(name) !== true);
  if (refused.length === 0) return [];
  const message =
    `The spec asks for privileges that the controller does not allow: ${refused.join(", ").slice(0, MAX_SHOWN_CHARS)}. ` +
    "Remove them, or ask the controller's installer to add these names to the Helm value controller.allow.";
  return [message];
}

/**
 * Refuses ServiceAccounts that the cluster does not own. Otherwise a cluster named "db" could run any image as somebody
 * else's account "db-backup".
 */
function foreignAccounts({ cluster, objects }: Observed): readonly string[] {
  const foreign = [...objects].filter(
    ([, live]) => live.kind === "ServiceAccount" && belonging(cluster, live) === "other",
  );
  return nameConflict(foreign.map(([key]) => key)).map(({ message }) => message);
}
