import { hasCode } from "../../base/errors/synod-error.ts";
import { Code } from "../../net/grpc/call.ts";
import { firstBatch } from "../../server/service/first-batch.ts";
import type { KeyRange } from "../../store/key-range.ts";
import type { RangeResult } from "../../store/records.ts";
import { checkRange } from "../../store/transactions/check.ts";
import { EtcdError } from "../errors.ts";
import { keyOf } from "../kv/requests.ts";
import { keyValue } from "../kv/responses.ts";
import { type Method, serverStream, unary } from "../method.ts";
import type { LeaderKey, LockRequest } from "../proto/concurrency.ts";
import { fromLeaseId, toCount, toLeaseId } from "../proto/integers.ts";
import type { CallContext } from "../call-context.ts";
import { type Contender, ifQueued, leave, queueOf, reachHead } from "./queue.ts";

type WithName = { readonly name: Uint8Array };
type WithValue = { readonly value: Uint8Array };
type WithLeader = { readonly leader: LeaderKey | null };

export const ELECTION_METHODS: readonly Method[] = [
  unary(["v3electionpb.Election/Campaign", "election/campaign", "CampaignRequest", "CampaignResponse"], campaign),
  unary(["v3electionpb.Election/Proclaim", "election/proclaim", "ProclaimRequest", "HeaderResponse"], proclaim),
  unary(["v3electionpb.Election/Resign", "election/resign", "ResignRequest", "HeaderResponse"], resign),
  unary(["v3electionpb.Election/Leader", "election/leader", "LeaderRequest", "LeaderResponse"], leader),
  serverStream(["v3electionpb.Election/Observe", "election/observe", "LeaderRequest", "LeaderResponse"], observe),
];

async function campaign(request: LockRequest & WithValue, context: CallContext): Promise<object> {
  const { key, createRevision, lease, revision } = await reachHead(context, request, request.value);
  const leader = { name: request.name, key, rev: createRevision, lease: fromLeaseId(lease) };
  return { header: context.member.header(revision), leader };
}

async function proclaim(request: WithLeader & WithValue, context: CallContext): Promise<object> {
  const contender = contenderOf(request);
  const { key, lease } = contender;
  const put = { type: "put", key, value: request.value, lease, returnPrevious: false } as const;
  const { succeeded, revision } = await ifQueued(context, contender, put);
  if (!succeeded) throw new EtcdError(Code.unknown, "election: not leader");
  return { header: context.member.header(revision) };
}

async function resign(request: WithLeader, context: CallContext): Promise<object> {
  const { revision } = await leave(context, contenderOf(request));
  return { header: context.member.header(revision) };
}

function contenderOf({ leader }: WithLeader): Contender & { readonly lease: bigint } {
  if (leader === null) throw new EtcdError(Code.unknown, '"leader" field must be provided');
  return { key: keyOf(leader), createRevision: toCount(leader.rev), lease: toLeaseId(leader.lease) };
}

async function leader({ name }: WithName, context: CallContext): Promise<object> {
  const { items, revision } = await readHead(context, queueOf(name), 0);
  if (items[0] === undefined) throw new EtcdError(Code.unknown, "election: no leader");
  return { header: context.member.header(revision), kv: keyValue(items[0].key, items[0]) };
}

/**
 * Serves `Election.Observe`: streams each leader of the election, and each value that it proclaims, in order. If that
 * history has been compacted, it skips to the current leader.
 */
async function* observe({ name }: WithName, context: CallContext): AsyncIterable<object> {
  const queue = queueOf(name);
  checkRange(queue);
  let reported = 0;
  for (let wanted = 0; ;) {
    const { items, revision } = await readHead(context, queue, wanted);
    const [head] = items;
    if (head !== undefined && head.modRevision !== reported) {
      reported = head.modRevision;
      yield { header: context.member.header(revision), kv: keyValue(head.key, head) };
    }
    wanted = await nextChange(context, queue, revision);
  }
}

/** Resolves with the revision of the queue's first change after `revision`, or with 0 if that is compacted. */
async function nextChange(context: CallContext, queue: KeyRange, revision: number): Promise<number> {
  try {
    const request = { ...queue, from: { revision: revision + 1, skip: 0 } };
    return (await firstBatch(context, request, context.signal)).changes[0]?.revision ?? 0;
  } catch (error) {
    if (hasCode(error, "SYNOD_ERR_COMPACTED")) return 0;
    throw error;
  }
}

/**
 * Reads the election's leader, which is the oldest key in `queue`, at `revision`. If `revision` is 0 or compacted, it
 * reads the current one. The result includes the revision that was read.
 */
async function readHead(context: CallContext, queue: KeyRange, revision: number): Promise<RangeResult> {
  const order = { by: "createRevision", descending: false } as const;
  const query = { type: "range", ...queue, revision, limit: 1, order } as const;
  if (revision === 0) return context.read(query);
  try {
    return { ...(await context.read(query, "local")), revision };
  } catch (error) {
    if (hasCode(error, "SYNOD_ERR_COMPACTED")) return readHead(context, queue, 0);
    throw error;
  }
}
