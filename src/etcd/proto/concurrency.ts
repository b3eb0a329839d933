import type Long from "long";

export const CONCURRENCY = `
message LockRequest { bytes name = 1; int64 lease = 2; }
message LockResponse { ResponseHeader header = 1; bytes key = 2; }
message UnlockRequest { bytes key = 1; }

message LeaderKey { bytes name = 1; bytes key = 2; int64 rev = 3; int64 lease = 4; }
message CampaignRequest { bytes name = 1; int64 lease = 2; bytes value = 3; }
message CampaignResponse { ResponseHeader header = 1; LeaderKey leader = 2; }
message ProclaimRequest { LeaderKey leader = 1; bytes value = 2; }
message ResignRequest { LeaderKey leader = 1; }
message LeaderRequest { bytes name = 1; }
message LeaderResponse { ResponseHeader header = 1; KeyValue kv = 2; }
`;

export interface LockRequest {
  readonly name: Uint8Array;
  readonly lease: Long;
}

export interface LeaderKey extends LockRequest {
  readonly key: Uint8Array;
  readonly rev: Long;
}
