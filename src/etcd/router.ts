import { hasCode } from "../base/errors/synod-error.ts";
import type { Socket } from "node:net";
import type { Service } from "../api/service.ts";
import { type CallHandler, type CallListener, Code } from "../net/grpc/call.ts";
import { taskQueueOf } from "../net/scheduler/task-queue.ts";
import { restricted } from "./users/admit.ts";
import { AUTH_METHODS } from "./users/methods.ts";
import { CLUSTER_METHODS } from "./members/methods.ts";
import { ELECTION_METHODS } from "./concurrency/election.ts";
import { LOCK_METHODS } from "./concurrency/lock.ts";
import { EtcdError } from "./errors.ts";
import type { EtcdMember } from "./etcd-member.ts";
import { EXPORT_METHODS } from "./snapshot-and-hash.ts";
import { KV_METHODS } from "./kv/methods.ts";
import { requiresLeader } from "./leader-monitor.ts";
import { LEASE_METHODS } from "./lease.ts";
import { MAINTENANCE_METHODS } from "./maintenance.ts";
import { fail, type Method } from "./method.ts";
import { commonNameOf } from "./port/common-name.ts";
import { CallContext } from "./call-context.ts";
import { WATCH_METHOD } from "./watch/watch-stream.ts";

export const METHODS: readonly Method[] = [
  ...KV_METHODS,
  WATCH_METHOD,
  ...LEASE_METHODS,
  ...LOCK_METHODS,
  ...ELECTION_METHODS,
  ...AUTH_METHODS,
  ...EXPORT_METHODS,
  ...CLUSTER_METHODS,
  ...MAINTENANCE_METHODS,
];

const BY_PATH = new Map(METHODS.map((method) => [method.path, restricted(method)]));
const IGNORE: CallListener = { message() {}, halfClosed() {}, drained() {}, closed() {} };

/** Serves the calls of gRPC and of the JSON gateway. `serviceFor` throws if a connection has no access. */
export function handleCalls(member: EtcdMember, serviceFor: (socket: Socket) => Service): CallHandler {
  return (call) => {
    try {
      const method = BY_PATH.get(call.path);
      if (method === undefined) throw new EtcdError(Code.unimplemented, `unknown method ${call.path}`);
      call.meter = member.metrics.calls.begin(method);
      // Refuse only after an election's time without a leader, because a dead leader's clients arrive mid-election.
      if (member.leaderMonitor.isCutOff && requiresLeader(call)) throw member.leaderMonitor.errorFor(call);
      const context = new CallContext(member, () => serviceFor(call.socket), call);
      assignFlow(context);
      const listener = method.serve(context);
      if (method.streams && requiresLeader(call)) member.leaderMonitor.guard(call, context.signal);
      return listener;
    } catch (error) {
      if (hasCode(error, "SYNOD_ERR_UNAUTHENTICATED") || hasCode(error, "SYNOD_ERR_TLS_REQUIRED"))
        taskQueueOf(call.socket).markAsUnauthenticated();
      fail({ call, member }, error);
      return IGNORE;
    }
  };
}

/** A connection is scheduled as its etcd user, or else as the name in its certificate. */
function assignFlow({ member, callAuth, call, job: { taskQueue } }: CallContext): void {
  const { enabled } = member.auth.users;
  const user = enabled ? callAuth.principal.user : "";
  const name = commonNameOf(call.socket);
  if (user !== "") taskQueue.identify(`user:${user}`);
  else if (name !== null) taskQueue.identify(`commonName:${name}`);
  else if (enabled) taskQueue.markAsUnauthenticated();
}
