import { setTimeout as pause } from "node:timers/promises";
import { ETCD_CLUSTER_VERSION, ETCD_VERSION } from "./version.ts";
import { ALARM_METHOD, listedAlarms, describeAlarm } from "./alarms.ts";
import { databaseSize } from "./etcd-member.ts";
import { etcdError } from "./errors.ts";
import { type Method, serverStream, unary } from "./method.ts";
import { ServingStatus } from "./proto/maintenance.ts";
import type { CallContext } from "./call-context.ts";

/** How often a gRPC health watch checks whether the member's health has changed. */
const HEALTH_POLL_MS = 500;

export const MAINTENANCE_METHODS: readonly Method[] = [
  unary(["etcdserverpb.Maintenance/Status", "maintenance/status", "Empty", "StatusResponse"], status),
  ALARM_METHOD,
  // Compaction frees memory by itself, so there is nothing to defragment.
  unary(["etcdserverpb.Maintenance/Defragment", "maintenance/defragment", "Empty", "Empty"], async () => ({})),
  // Every downgrade is refused, because no release of etcd can read synod's data directory.
  unary(["etcdserverpb.Maintenance/Downgrade", "maintenance/downgrade", "Empty", "Empty"], () =>
    Promise.reject(etcdError("invalid downgrade target version")),
  ),
  unary(["grpc.health.v1.Health/Check", null, "Empty", "HealthCheckResponse"], async (_, context) => health(context)),
  serverStream(["grpc.health.v1.Health/Watch", null, "Empty", "HealthCheckResponse"], followHealth),
];

async function status(_request: unknown, { member }: CallContext): Promise<object> {
  const { chosen, applied, role, health: own } = member.host.service.status();
  const { leaderId } = member.host.service.leaderNews();
  const { usedBytes, quotaBytes } = databaseSize(member.host);
  const header = member.header();
  const errors = [
    leaderId === null ? etcdError("no leader").message : null,
    ...listedAlarms(member).map(describeAlarm),
    own.live ? null : own.reason,
  ];
  // Never report 0, because etcdctl divides by the size.
  const dbSize = Math.max(1, usedBytes);
  return {
    header,
    version: ETCD_VERSION,
    storageVersion: ETCD_CLUSTER_VERSION,
    dbSize,
    dbSizeInUse: dbSize,
    dbSizeQuota: quotaBytes,
    leader: leaderId === null ? 0 : member.idOf(leaderId),
    raftIndex: chosen,
    raftAppliedIndex: applied,
    raftTerm: header.raft_term,
    isLearner: role === "learner",
    errors: errors.filter((error) => error !== null),
    downgradeInfo: {},
  };
}

function health({ member }: CallContext): { readonly status: number } {
  return { status: member.health().ready ? ServingStatus.serving : ServingStatus.notServing };
}

async function* followHealth(_request: unknown, context: CallContext): AsyncIterable<object> {
  for (let sent = 0; !context.signal.aborted; await pause(HEALTH_POLL_MS, undefined, { ref: false })) {
    const current = health(context);
    if (current.status !== sent) yield current;
    sent = current.status;
  }
}
