import type Long from "long";
import type { KeysRequest } from "./kv.ts";

export const WATCH = `
message WatchRequest {
  WatchCreateRequest create_request = 1; WatchCancelRequest cancel_request = 2; Empty progress_request = 3;
}
message WatchCreateRequest {
  enum FilterType { NOPUT = 0; NODELETE = 1; }
  bytes key = 1; bytes range_end = 2; int64 start_revision = 3; bool progress_notify = 4;
  repeated FilterType filters = 5; bool prev_kv = 6; int64 watch_id = 7; bool fragment = 8;
}
message WatchCancelRequest { int64 watch_id = 1; }

message Event {
  enum EventType { PUT = 0; DELETE = 1; }
  EventType type = 1; KeyValue kv = 2; KeyValue prev_kv = 3;
}
message WatchResponse {
  ResponseHeader header = 1; int64 watch_id = 2; bool created = 3; bool canceled = 4;
  int64 compact_revision = 5; string cancel_reason = 6; bool fragment = 7; repeated Event events = 11;
}
`;

export const Filter = { noPut: 0, noDelete: 1 } as const;
export const EventType = { put: 0, delete: 1 } as const;

export interface WatchCreateRequest extends KeysRequest {
  readonly start_revision: Long;
  readonly progress_notify: boolean;
  readonly filters: readonly number[];
  readonly prev_kv: boolean;
  readonly watch_id: Long;
  readonly fragment: boolean;
}

export interface WatchStreamRequest {
  readonly create_request: WatchCreateRequest | null;
  readonly cancel_request: { readonly watch_id: Long } | null;
  readonly progress_request: object | null;
}
