import type Long from "long";
import { toCount, toLeaseId } from "../proto/integers.ts";
import { encode, messageType } from "../proto/schema.ts";
import { EventType } from "../proto/watch.ts";
import type { KeyVersion } from "../../store/records.ts";

/** The methods that imports and discovery call, with the types of their request and response. */
const TYPES = {
  "Auth/Authenticate": ["AuthenticateRequest", "AuthenticateResponse"],
  "Auth/AuthStatus": ["Empty", "AuthStatusResponse"],
  "KV/Put": ["PutRequest", "PutResponse"],
  "KV/Range": ["RangeRequest", "RangeResponse"],
  "Lease/LeaseLeases": ["Empty", "LeaseLeasesResponse"],
  "Lease/LeaseTimeToLive": ["LeaseTimeToLiveRequest", "LeaseTimeToLiveResponse"],
  "Watch/Watch": ["WatchRequest", "WatchResponse"],
} as const;

export type Method = keyof typeof TYPES;

interface KeyValue {
  key: Uint8Array;
  value: Uint8Array;
  create_revision: Long;
  mod_revision: Long;
  version: Long;
  lease: Long;
}

interface WatchEvent {
  type: number;
  kv: KeyValue;
}

/** The fields that they read. */
export interface Responses {
  "Auth/Authenticate": { token: string };
  "Auth/AuthStatus": { enabled: boolean; authRevision: Long };
  "KV/Put": object;
  "KV/Range": { header: { revision: Long }; kvs: KeyValue[]; count: Long };
  "Lease/LeaseLeases": { leases: { ID: Long }[] };
  "Lease/LeaseTimeToLive": { ID: Long; grantedTTL: Long };
  "Watch/Watch": {
    events: WatchEvent[];
    fragment: boolean;
    canceled: boolean;
    cancel_reason: string;
    compact_revision: Long;
  };
}

export function encodeRequest(method: Method, request: object): Uint8Array {
  return encode(messageType(TYPES[method][0]), request);
}

export function decodeResponse<M extends Method>(method: M, bytes: Uint8Array): Responses[M] {
  return messageType(TYPES[method][1]).decode(bytes) as unknown as Responses[M];
}

export function changeOf({ type, kv }: WatchEvent): KeyVersion {
  const [key, revision] = [kv.key, toCount(kv.mod_revision)];
  if (type === EventType.delete) return { key, revision, record: null };
  const record = {
    value: kv.value,
    createRevision: toCount(kv.create_revision),
    modRevision: revision,
    version: toCount(kv.version),
    lease: toLeaseId(kv.lease),
  };
  return { key, revision, record };
}
