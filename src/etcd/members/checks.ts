import { atLimit } from "../../base/limit-reached.ts";
import { MAX_MEMBERS, LIMITS } from "../../base/limits.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { majorityOf } from "../../paxos/configuration.ts";
import { addressOf, isLearner, type Listed } from "./attributes.ts";
import { etcdError } from "../errors.ts";

/** The options of `synod etcd` that govern changes of members. Their defaults are etcd's. */
export interface MemberRules {
  readonly strictReconfigCheck?: boolean | undefined;
  readonly maxLearners?: number | undefined;
}

/** Returns the URLs in etcd's order, with their addresses. */
export function readPeerUrls(given: readonly string[]): { peerUrls: string[]; addresses: [string, ...string[]] } {
  if (given.length > LIMITS.peerUrls.value) throw atLimit("peerUrls", etcdError("given member URLs are invalid"));
  const peerUrls = given.map((url) => url.trim()).sort();
  const [first, ...others] = peerUrls.flatMap((url) => addressOf(url) ?? []);
  if (first === undefined || 1 + others.length < peerUrls.length) throw etcdError("given member URLs are invalid");
  return { peerUrls, addresses: [first, ...others] };
}

export function checkUnused(addresses: readonly string[], others: readonly Listed[]): void {
  const used = others.flatMap(({ peerUrls }) => peerUrls.map(addressOf));
  if (addresses.some((address) => used.includes(address))) throw etcdError("Peer URLs already exists");
}

export function checkRoom(list: readonly Listed[], asLearner: boolean, { maxLearners = 1 }: MemberRules): void {
  const alike = list.filter((each) => isLearner(each) === asLearner).length;
  if (asLearner && alike >= Math.min(maxLearners, MAX_MEMBERS)) throw etcdError("too many learner members in cluster");
  if (alike >= MAX_MEMBERS) throw new SynodError("SYNOD_ERR_TOO_MANY_MEMBERS");
}

/**
 * etcd's `--strict-reconfig-check` for `member add`: throws unless a quorum remains even if the new member never
 * starts. A cluster with one voter is exempt. In synod an unstarted member has no vote, but tools rely on this refusal
 * to add one member at a time.
 */
export function checkQuorum(list: readonly Listed[], asLearner: boolean, isUp: (member: Listed) => boolean): void {
  const planned = list.filter((each) => !isLearner(each)).length;
  if (planned === 1) return;
  const quorum = majorityOf(planned + 1);
  const voters = list.filter(({ votes }) => votes);
  if (!asLearner && voters.length < quorum)
    throw etcdError("re-configuration failed due to not enough started members");
  if (voters.filter(isUp).length < quorum) throw etcdError("unhealthy cluster");
}
