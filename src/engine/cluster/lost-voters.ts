import type { Status } from "./types.ts";
import { majorityOf } from "../../paxos/configuration.ts";

/** The address that the controller gives a member of a PaxosCluster, such as `demo-0.demo-members.prod.svc.…`. */
const POD_ADDRESS = /^([^.]+)-\d+\.\1-members\.([^.]+)\.svc\./;

/**
 * If this member cannot reach a majority, returns a message that lists the unresponsive voters and says what to do.
 * Otherwise returns null.
 */
export function explainLostVoters({
  id,
  configuration,
  peers,
}: Pick<Status, "id" | "configuration" | "peers">): string | null {
  const { voters } = configuration;
  const linked = new Set(peers.filter(({ link }) => link === "up").map((peer) => peer.id));
  const lost = voters.filter((voter) => voter.id !== id && !linked.has(voter.id));
  if (voters.length - lost.length >= majorityOf(voters.length)) return null;
  const places = lost.map((voter) => {
    const address = peers.find((peer) => peer.id === voter.id)?.address ?? voter.address;
    return `${voter.name} at ${address}`;
  });
  const problem = `This member cannot reach a majority: there is no link to ${places.join(" and ")}.`;
  const [, name, namespace] = POD_ADDRESS.exec(lost[0]?.address ?? "") ?? [];
  if (name !== undefined)
    return (
      `${problem} \`kubectl describe synod ${name} -n ${namespace}\` says why, and what to do. If their data is lost ` +
      `for good, run \`synod recover --kubernetes ${name} -n ${namespace}\` on your own machine.`
    );
  return (
    `${problem} Start the members that are down. ` +
    "If their data is lost for good, see `synod recover --help`. " +
    "If members have new addresses, run `synod member move` with the URLs of all members. Under `synod etcd`, restore the old addresses instead, and move one member at a time."
  );
}
