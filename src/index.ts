/// <reference lib="esnext.disposable" preserve="true" />
export {
  type Bytes,
  type CallOptions,
  type ClientOptions,
  type Guard,
  type PageOptions,
  type PutOptions,
  type RangeOptions,
  type ReadOptions,
  SynodClient,
  type WatchOptions,
  type WriteOptions,
} from "./client/client.ts";
export type { LockOptions } from "./client/coordination/acquire.ts";
export type { ElectionOptions } from "./client/coordination/coordination.ts";
export type { KeptLease, LeaseOptions } from "./client/coordination/kept-lease.ts";
export type { Leader, Leadership } from "./client/coordination/leadership.ts";
export type { Lock } from "./client/coordination/lock.ts";
export type { Registration, RegistrationOptions } from "./client/coordination/registration.ts";
export type { Credentials, TokenCredentials } from "./security/credentials/credentials.ts";
export type { Condition, Step, TransactionRequest } from "./api/transaction-request.ts";
export type {
  Consistency,
  KeyRecord,
  LinkState,
  MemberStatus,
  NamedBallot,
  PeerStatus,
  LeaseId,
  LeaseStatus,
  RangeItem,
  RangeResult,
  Role,
  Status,
} from "./api/types.ts";
export type { Watch, WatchedChange, WatchedRevision } from "./client/watch.ts";
export { type ErrorBody, SynodError } from "./base/errors/synod-error.ts";
export { type ErrorCode, type ErrorKind, ERRORS } from "./base/errors/table.ts";
export type { SecurityStatus } from "./security/access/status.ts";
