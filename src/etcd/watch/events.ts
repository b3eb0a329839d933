import type { Change } from "../../store/records.ts";
import type { ResponseHeader } from "../etcd-member.ts";
import { keyValue } from "../kv/responses.ts";
import { encode, messageType } from "../proto/schema.ts";
import { EventType } from "../proto/watch.ts";

export const WATCH_RESPONSE = messageType("WatchResponse");

/**
 * The changes that were encoded last. Caching one batch is enough, because it goes to all watchers of its key range
 * before the next one does.
 */
let lastChanges: readonly Change[] = [];
let lastPlain: Uint8Array | null = null;
let lastWithPrevious: Uint8Array | null = null;

let lastHeader: { readonly header: ResponseHeader; readonly bytes: Uint8Array } | null = null;

/** Encodes the header of a `WatchResponse`. Consecutive calls with the same object reuse the encoded bytes. */
export function encodeHeader(header: ResponseHeader): Uint8Array {
  if (lastHeader?.header !== header) lastHeader = { header, bytes: encode(WATCH_RESPONSE, { header }) };
  return lastHeader.bytes;
}

/** The events of a `WatchResponse`, to be sent after its other fields. Watchers of the same range share the bytes. */
export function encodeEvents(changes: readonly Change[], withPrevious: boolean): Uint8Array {
  if (changes !== lastChanges) [lastChanges, lastPlain, lastWithPrevious] = [changes, null, null];
  return withPrevious ? (lastWithPrevious ??= encodeAll(changes, true)) : (lastPlain ??= encodeAll(changes, false));
}

function encodeAll(changes: readonly Change[], withPrevious: boolean): Uint8Array {
  const events = changes.map(({ key, revision, record, previous }) => ({
    type: record === null ? EventType.delete : EventType.put,
    kv: record === null ? { key, mod_revision: revision } : keyValue(key, record),
    prev_kv: withPrevious && previous !== null ? keyValue(key, previous) : null,
  }));
  return encode(WATCH_RESPONSE, { events });
}
