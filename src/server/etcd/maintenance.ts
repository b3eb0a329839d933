import { setTimeout as pause } from "node:timers/promises";
import { ETCD_STORAGE_VERSION } from "./snapshot/records.ts";
import { Code } from "../grpc/call.ts";
import { EtcdError, etcdError } from "./errors.ts";
import { ETCD_VERSION, type EtcdMember } from "./etcd-member.ts";
import { type Method, serverStream, unary, unsupported } from "./method.ts";
import { shortId } from "./proto/integers.ts";
import { AlarmAction, AlarmType, ServingStatus } from "./proto/maintenance.ts";
import type { CallContext } from "./call-context.ts";

/** How often a health watch looks for a change. It waits for nothing. */
const HEALTH_POLL_MS = 500;

export const MAINTENANCE_METHODS: readonly Method[] = [
  unary(["etcdserverpb.Maintenance/Status", "maintenance/status", "Empty", "StatusResponse"], status),
  unary(["etcdserverpb.Maintenance/Alarm", "maintenance/alarm", "AlarmRequest", "AlarmResponse"], alarm),
  // Compaction frees memory by itself, so there is nothing to defragment.
  unary(["etcdserverpb.Maintenance/Defragment", "maintenance/defragment", "Empty", "Empty"], async () => ({})),
  unsupported(
    "etcdserverpb.Maintenance/Downgrade",
    "maintenance/downgrade",
    "To be able to go back to an earlier release of synod, start its members with --hold-state-version.",
  ),
  unary(["grpc.health.v1.Health/Check", null, "Empty", "HealthCheckResponse"], async (_, context) => health(context)),
  serverStream(["grpc.health.v1.Health/Watch", null, "Empty", "HealthCheckResponse"], followHealth),
];

/** Whether this member's disk or memory is full. The alarm clears by itself when there is room again. */
export function hasNoSpace({ host }: EtcdMember): boolean {
  const { usedBytes, quotaBytes } = host.memory();
  return usedBytes >= quotaBytes || host.service.status().diskFull;
}

async function status(_request: unknown, { member }: CallContext): Promise<object> {
  const { chosen, applied, role, health: own } = member.host.service.status();
  const { leaderId } = member.host.service.leaderNews();
  const { usedBytes, quotaBytes } = member.host.memory();
  const header = member.header();
  const errors = [
    leaderId === null ? etcdError("no leader").message : null,
    hasNoSpace(member) ? `memberID:${member.id.toString()} alarm:NOSPACE ` : null,
    own.works ? null : own.reason,
  ];
  // Never report 0, because etcdctl divides by the size.
  const dbSize = Math.max(1, usedBytes);
  return {
    header,
    version: ETCD_VERSION,
    storageVersion: ETCD_STORAGE_VERSION,
    dbSize,
    dbSizeInUse: dbSize,
    dbSizeQuota: quotaBytes,
    leader: leaderId === null ? 0 : shortId(leaderId),
    raftIndex: chosen,
    raftAppliedIndex: applied,
    raftTerm: header.raft_term,
    isLearner: role === "learner",
    errors: errors.filter((error) => error !== null),
    downgradeInfo: {},
  };
}

async function alarm(
  request: { readonly action: number; readonly alarm: number },
  { member }: CallContext,
): Promise<object> {
  if (request.action === AlarmAction.activate && request.alarm !== AlarmType.none)
    throw new EtcdError(Code.unimplemented, "synod raises and clears its alarms by itself.");
  const listed = request.action === AlarmAction.get && request.alarm !== AlarmType.corrupt && hasNoSpace(member);
  return { header: member.header(), alarms: listed ? [{ memberID: member.id, alarm: AlarmType.noSpace }] : [] };
}

function health({ member }: CallContext): { readonly status: number } {
  return { status: member.host.service.health().ready ? ServingStatus.serving : ServingStatus.notServing };
}

async function* followHealth(_request: unknown, context: CallContext): AsyncIterable<object> {
  for (let sent = 0; !context.signal.aborted; await pause(HEALTH_POLL_MS, undefined, { ref: false })) {
    const current = health(context);
    if (current.status !== sent) yield current;
    sent = current.status;
  }
}
