import { UNFINISHED } from "../storage/directory/restore-note.ts";
import type { ConfiguredMember, Status } from "../cluster/types.ts";
import { asSentence } from "../../base/errors/synod-error.ts";
import { majorityOf } from "../../paxos/configuration.ts";
import { isMemberId, type MemberId } from "../../paxos/ids.ts";
import type { BootstrapRecord } from "../storage/interface.ts";
import { formatPeers, type Peer } from "./peer-list.ts";
import { firstRecord } from "../cluster/bootstrap-record.ts";
import { explainOpenMembers } from "../cluster/open-members.ts";
import { readOrigin } from "../storage/directory/origin.ts";

export type Report = Pick<Status, "name" | "id" | "cluster" | "origin" | "fence" | "bootstrap" | "restoring"> &
  Partial<Pick<Status, "security" | "configuration" | "leader">>;

/** A listed member with its status. */
export interface Answer extends Peer {
  readonly report: Report;
}

/** The result of asking every listed address once, in the order of the list. */
export interface Survey {
  readonly answers: readonly Answer[];
  /** A sentence for each address where the listed member did not answer. */
  readonly missing: readonly string[];
}

export async function survey(peers: readonly Peer[], ask: (address: string) => Promise<Report>): Promise<Survey> {
  const askOne = async (peer: Peer): Promise<Answer | string> => {
    try {
      const report = await ask(peer.address);
      if (report.name !== peer.name) return `The process at ${peer.address} is not named ${peer.name}.`;
      const hasValidIds = [report, ...(report.bootstrap?.initialMembers ?? [])].every(({ id }) => isMemberId(id));
      return hasValidIds ? { ...peer, report } : `${peer.name} reports an invalid member id.`;
    } catch (error) {
      return `It cannot ask ${peer.name}: ${asSentence((error as Error).message)}`;
    }
  };
  const results = await Promise.all(peers.map(askOne));
  return {
    answers: results.filter((result) => typeof result !== "string"),
    missing: results.filter((result) => typeof result === "string"),
  };
}

/**
 * Rebuilds the bootstrap record from a peer that lists `self` as an initial member; null if no peer does. The id must
 * match, and not just the name (rule 13, lost disk, new member).
 */
export function recordNaming(self: MemberId, answers: readonly Answer[]): BootstrapRecord | null {
  for (const { cluster, origin, bootstrap } of answers.map(({ report }) => report)) {
    const initialMembers = bootstrap?.initialMembers ?? [];
    if (cluster !== null && initialMembers.some(({ id }) => id === self))
      return firstRecord(cluster, initialMembers, readOrigin(origin, "origin"));
  }
  return null;
}

export function votersOf(answers: readonly Answer[]): ConfiguredMember[] {
  return answers.map(({ name, address, report }) => ({ id: report.id, name, address }));
}

/** Whether `some` include a quorum of the voters that a peer has reported. */
export function includesQuorum(some: readonly { id: string }[], voters: readonly { id: string }[]): boolean {
  return voters.filter((voter) => some.some(({ id }) => id === voter.id)).length >= majorityOf(voters.length);
}

/**
 * The id of the cluster to which `holders` belong, if it was bootstrapped with another cluster token than this member
 * has. A new token asks to start over. Only initial members count, because members that joined later can have any
 * token.
 */
export function abandonedCluster(tokenHash: string | undefined, holders: readonly Answer[]): string | null {
  const hasOldToken = ({ report: { id, bootstrap } }: Answer): boolean =>
    bootstrap?.initialMembers.some((initialMember) => initialMember.id === id) === true &&
    bootstrap.tokenHash !== tokenHash;
  return tokenHash === undefined ? null : (holders.find(hasOldToken)?.report.cluster ?? null);
}

/** Why members without a cluster may not bootstrap one. Empty if they may. */
export function obstacles(peers: readonly Peer[], { answers, missing }: Survey, tokenName: string): string[] {
  const list = formatPeers(peers);
  const objections = answers.flatMap(({ name, report: { fence, bootstrap, restoring } }) => {
    if (fence !== null) return `${name} is fenced, and may hold data.`;
    if (restoring === UNFINISHED.source)
      return `The restore or import on ${name} has not finished. Stop that member, and run it again or empty its directory.`;
    if (restoring !== undefined)
      return `${name} expects a restored cluster. Run the restore on the member whose name sorts first.`;
    if (bootstrap === undefined) return `${name} runs without --peers.`;
    if (bootstrap.existing) return `${name} runs with --existing, which forbids a new cluster.`;
    if (bootstrap.peers !== list) return `${name} has another list of peers: ${bootstrap.peers}.`;
    if (bootstrap.calledBy !== undefined)
      return `${bootstrap.calledBy} remembers a member at the address of ${name}. To start over, stop that cluster, and then restart ${name}.`;
    return [];
  });
  const tokens = new Set(answers.flatMap(({ report: { bootstrap } }) => (bootstrap ? [bootstrap.tokenHash] : [])));
  if (tokens.size > 1) objections.push(`The listed members differ in ${tokenName}.`);
  const open = explainOpenMembers(answers.map(({ report }) => report));
  if (open !== null) objections.push(open);
  return [...missing, ...objections];
}

/**
 * Whether each listed member reports that it, too, has seen exactly these members, all without a cluster. This member's
 * own view is not enough: a peer that looks empty may be saving the bootstrap record of an earlier attempt, whose
 * author has since lost its disk.
 */
export function allAgree(answers: readonly Answer[]): boolean {
  const ids = answers.map(({ report }) => report.id).join();
  return answers.every(({ report }) => report.bootstrap?.seenEmpty.join() === ids);
}
