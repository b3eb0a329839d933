export const LEASE = `
message LeaseId { int64 ID = 1; }
message LeaseGrantRequest { int64 TTL = 1; int64 ID = 2; }
message LeaseResponse { ResponseHeader header = 1; int64 ID = 2; int64 TTL = 3; }
message LeaseTimeToLiveRequest { int64 ID = 1; bool keys = 2; }
message LeaseTimeToLiveResponse {
  ResponseHeader header = 1; int64 ID = 2; int64 TTL = 3; int64 grantedTTL = 4; repeated bytes keys = 5;
}
message LeaseLeasesResponse { ResponseHeader header = 1; repeated LeaseId leases = 2; }
`;
