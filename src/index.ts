/// <reference lib="esnext.disposable" preserve="true" />
export { SynodClient, type LeaseStatus } from "./client/client.ts";
export type { Client, HeldLock, HeldLocks, HeldPartition, Tick } from "./client/scoped-client.ts";
export type { Entry, Page } from "./client/values/entry.ts";
export type { Schema } from "./client/values/format.ts";
export type { Bytes, RangeName } from "./api/bytes.ts";
export type { Mirror } from "./client/watches/mirror.ts";
export type { Watch, WatchedRevision } from "./client/watches/watch.ts";
export type { Change } from "./client/watches/change.ts";
export type { Lease, LockHandle, Registration } from "./client/coordination/handles.ts";
export type { HoldState } from "./client/coordination/life-cycle.ts";
export type { LocksHandle } from "./client/coordination/several-locks.ts";
export type { Leader } from "./client/coordination/observe-leader.ts";
export type { Guard } from "./api/conditional-write.ts";
export type { Condition, Step, TransactionRequest } from "./api/transaction-request.ts";
export type { StepResult, TransactionResult } from "./client/values/transaction.ts";
export type {
  CallOptions,
  ClientOptions,
  CloseOptions,
  ElectionOptions,
  LeaseOptions,
  ListOptions,
  LockOptions,
  PutOptions,
  RangeOptions,
  ReadOptions,
  SemaphoreOptions,
  SignalOption,
  TickOptions,
  UpdateOptions,
  WatchOptions,
  WriteOptions,
} from "./client/options.ts";
export type { ClientEvents } from "./client/events.ts";
export type { Credentials, KeyCredentials, TokenCredentials } from "./security/credentials/credentials.ts";
export { SynodError } from "./base/errors/synod-error.ts";
export type { ErrorCode } from "./base/errors/table.ts";
export type { Consistency, Status } from "./api/types.ts";
