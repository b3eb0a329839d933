import { memberAddress, podName } from "../resource/names.ts";
import { configuredAt, type Situation } from "./situation.ts";
import { act, type Step } from "./step.ts";

/**
 * Updates a member's address in the configuration when its pod's address has changed, one member at a time. This
 * happens after a restore into another namespace or Kubernetes cluster, and when `clusterDomain` changes. Without the
 * update, the members can find each other only as long as they all know their previous addresses.
 */
export function changeAddress(situation: Situation): Step | null {
  const {
    stable,
    name,
    members,
    observed: { cluster },
  } = situation;
  if (stable === null) return null;
  const moved = [...members.values()].find(({ id, ordinal }) =>
    configuredAt(situation, stable, ordinal).some(
      (member) => member.id === id && member.address !== memberAddress(cluster, ordinal),
    ),
  );
  if (moved === undefined) return null;
  const { ordinal, podUid, id: memberId } = moved;
  const address = memberAddress(cluster, ordinal);
  return act(
    [{ type: "changeAddress", ordinal, podUid, memberId, address, configuration: stable.slot }],
    `${podName(name, ordinal)} is now at ${address}. Updating the configuration as soon as the members can reach it there.`,
  );
}
