import { oneKey } from "../../store/key-range.ts";
import { keyOf } from "../kv/requests.ts";
import { only, transact } from "../kv/transact.ts";
import { type Method, unary } from "../method.ts";
import type { LockRequest } from "../proto/concurrency.ts";
import type { CallContext } from "../call-context.ts";
import { reachHead } from "./queue.ts";

export const LOCK_METHODS: readonly Method[] = [
  unary(["v3lockpb.Lock/Lock", "lock/lock", "LockRequest", "LockResponse"], lock),
  unary(["v3lockpb.Lock/Unlock", "lock/unlock", "UnlockRequest", "HeaderResponse"], unlock),
];

async function lock(request: LockRequest, context: CallContext): Promise<object> {
  const { key, revision } = await reachHead(context, request, new Uint8Array());
  return { header: context.member.header(revision), key };
}

async function unlock(request: { readonly key: Uint8Array }, context: CallContext): Promise<object> {
  const { revision } = await transact(
    context,
    only({ type: "delete", ...oneKey(keyOf(request)), returnPrevious: false }),
  );
  return { header: context.member.header(revision) };
}
