import type { Status } from "./types.ts";
import { majorityOf } from "../../paxos/configuration.ts";

/** The address that the controller gives a member of a PaxosCluster, such as `demo-0.demo-members.prod.svc.…`. */
const POD_ADDRESS = /^([^.]+)-\d+\.\1-members\.([^.]+)\.svc\./;

/**
 * If this member cannot reach a majority, returns a message that lists the unresponsive voters and says what to do.
 * Otherwise returns null. `answered` has the members that the caller has reached, and thus knows to run.
 */
export function explainLostVoters(
  { id, configuration: { voters }, peers }: Pick<Status, "id" | "configuration" | "peers">,
  answered: readonly Pick<Status, "id" | "name" | "fence">[] = [],
): string | null {
  const lost = voters
    .map((voter) => ({ link: "down", refused: null, ...voter, ...peers.find((peer) => peer.id === voter.id) }))
    .filter((voter) => voter.id !== id && voter.link !== "up");
  const tolerated = voters.length - majorityOf(voters.length);
  if (lost.length <= tolerated) return null;
  const places = lost.map(
    ({ name, address, refused }) => `${name} at ${address}${refused ? ` (refused: ${refused})` : ""}`,
  );
  const problem = `This member cannot reach a majority: there is no link to ${places.join(" and ")}.`;
  // Do not count a voter that refuses the link as gone, because it is running. If a majority is running, it may be
  // serving, and a recovery would split the cluster.
  const gone = lost.filter((voter) => {
    const answer = answered.find(({ name }) => name === voter.name);
    return answer === undefined ? voter.refused === null : answer.id !== voter.id || answer.fence !== null;
  });
  const mayRecover = gone.length > tolerated;
  const [, name, namespace] = POD_ADDRESS.exec(voters[0]?.address ?? "") ?? [];
  if (name !== undefined) {
    const recover = ` If their data is lost for good, run \`synod recover --kubernetes ${name} -n ${namespace}\` on your own machine.`;
    return `${problem} \`kubectl describe synod ${name} -n ${namespace}\` says why, and what to do.${mayRecover ? recover : ""}`;
  }
  // Suggest starting only the voters that did not answer. A fenced or empty one cannot vote, but is already running.
  const down = gone.filter((voter) => !answered.some((each) => each.name === voter.name)).map((voter) => voter.name);
  const sentences = [
    problem,
    gone.length < lost.length && "Where a member runs, check its keys, its certificates and the network.",
    down.length > 0 && `If ${down.join(" or ")} is down, start it.`,
    mayRecover && "If their data is lost for good, see `synod recover --help`.",
    "If members have new addresses, run `synod member move` with the URLs of all members. Under `synod etcd`, restore the old addresses instead, and move one member at a time.",
  ];
  return sentences.filter(Boolean).join(" ");
}
