import { oneKey } from "../../state/key-range.ts";
import { keyOf } from "../kv/requests.ts";
import { only, transact } from "../kv/transact.ts";
import { type Method, unary } from "../method.ts";
import type { LockRequest } from "../proto/concurrency.ts";
import type { Store } from "../store.ts";
import { reachHead } from "./queue.ts";

export const LOCK_METHODS: readonly Method[] = [
  unary(["v3lockpb.Lock/Lock", "lock/lock", "LockRequest", "LockResponse"], lock),
  unary(["v3lockpb.Lock/Unlock", "lock/unlock", "UnlockRequest", "HeaderResponse"], unlock),
];

async function lock(request: LockRequest, store: Store): Promise<object> {
  const { key, revision } = await reachHead(store, request, new Uint8Array());
  return { header: store.member.header(revision), key };
}

async function unlock(request: { readonly key: Uint8Array }, store: Store): Promise<object> {
  const { revision } = await transact(
    store,
    only({ type: "delete", ...oneKey(keyOf(request)), returnPrevious: false }),
  );
  return { header: store.member.header(revision) };
}
