import { hasCode } from "../base/errors/synod-error.ts";
import Long from "long";
import { LIMITS } from "../base/limits.ts";
import type { Fork } from "../engine/state/commands.ts";
import { type Alarm, ALARM_KINDS } from "../store/alarms.ts";
import { Code } from "../net/grpc/call.ts";
import type { CallContext } from "./call-context.ts";
import { EtcdError } from "./errors.ts";
import type { EtcdMember } from "./etcd-member.ts";
import { unary } from "./method.ts";
import { AlarmAction, AlarmType } from "./proto/maintenance.ts";
import { noSpaceAlarm } from "./quota.ts";

interface AlarmRequest {
  readonly action: number;
  readonly memberID: Long;
  readonly alarm: number;
}

export const ALARM_METHOD = unary(
  ["etcdserverpb.Maintenance/Alarm", "maintenance/alarm", "AlarmRequest", "AlarmResponse"],
  async (request: AlarmRequest, context) => {
    const alarms = await perform(request, context);
    const listed = alarms.map(({ kind, member }) => ({ memberID: idOf(member), alarm: AlarmType[kind] }));
    return { header: context.member.header(), alarms: listed };
  },
);

/**
 * The alarms for `alarm list`: those of `alarmsOf`, and `CORRUPT` for a forked log. Health probes ignore a fork,
 * because they would otherwise take the members that still have a quorum out of service.
 */
export function listedAlarms(member: EtcdMember): readonly Alarm[] {
  return [...alarmsOf(member), ...forksOf(member).map(({ alarm }) => alarm)];
}

function forksOf(member: EtcdMember): { readonly fork: Fork; readonly alarm: Alarm }[] {
  const { forks = [] } = member.host.service.status();
  return forks.map((fork) => ({
    fork,
    alarm: { kind: "CORRUPT", member: member.idOf(fork.id).toSigned().toBigInt() },
  }));
}

/** The raised alarms, and `NOSPACE` for as long as the cluster's memory or this member's disk is full. */
export function alarmsOf(member: EtcdMember): readonly Alarm[] {
  const raised = member.host.alarms();
  const running = member.host.service.member;
  const isFull = running !== null && (running.memory.exhausted || running.diskFull);
  const adds = isFull && !raised.some(({ kind }) => kind === "NOSPACE");
  return adds ? [...raised, noSpaceAlarm(member)] : raised;
}

/** An alarm as `endpoint status` prints it. */
export function describeAlarm({ kind, member }: Alarm): string {
  return `memberID:${idOf(member).toString()} alarm:${kind} `;
}

async function perform({ action, memberID, alarm: type }: AlarmRequest, context: CallContext): Promise<Alarm[]> {
  const { member } = context;
  const kind = ALARM_KINDS.find((each) => AlarmType[each] === type);
  if ((kind === undefined && type !== AlarmType.NONE) || action < AlarmAction.get || action > AlarmAction.deactivate)
    throw new EtcdError(Code.invalidArgument, "The request has an unknown action or type of alarm.");
  if (action === AlarmAction.get) {
    // Catch up, so that the list of alarms is current. Skip that if a forked log has cut this member off from the
    // quorum, because the member must still report its `CORRUPT` alarm.
    if (member.health().live || forksOf(member).length === 0) await member.catchUpIfPossible();
    return listedAlarms(member).filter((each) => kind === undefined || each.kind === kind);
  }
  if (kind === undefined) return [];
  const alarm = { kind, member: memberID.toSigned().toBigInt() };
  const raised = action === AlarmAction.activate;
  const fork = forksOf(member).find((each) => each.alarm.kind === kind && each.alarm.member === alarm.member)?.fork;
  const command =
    raised || fork === undefined
      ? ({ type: "setAlarm", alarm, raised } as const)
      : ({ type: "setForkAlarm", fork, raised } as const);
  const { changed } = await context.write(command).catch((error: unknown) => {
    const isFull = raised && hasCode(error, "SYNOD_ERR_BUSY") && member.host.alarms().length >= LIMITS.alarms.value;
    throw isFull ? new EtcdError(Code.resourceExhausted, "Too many alarms are raised. Disarm some first.") : error;
  });
  // Wait until this member has applied the change of alarms, so that the client's next health check shows it.
  await member.catchUp().catch(() => {});
  return raised || changed ? [alarm] : [];
}

function idOf(member: bigint): Long {
  return Long.fromBigInt(member).toUnsigned();
}
