/// <reference lib="esnext.disposable" preserve="true" />
export { clone, defineMachine, type Machine, type ApplyContext, type QueryCalls, type Snapshots } from "./machine.ts";
export { startReplica, type Replica, type ReplicaEvents } from "./replica.ts";
export type { ExecuteOptions, QueryOptions, WaitOptions } from "./options.ts";
export type { MemberOptions } from "./embedded/options.ts";
export { SynodError } from "../base/errors/synod-error.ts";
export type { ErrorCode } from "../base/errors/table.ts";
