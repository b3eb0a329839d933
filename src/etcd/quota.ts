import { atLimit } from "../base/limit-reached.ts";
import type { Alarm } from "../store/alarms.ts";
import { COMMANDS } from "../store/command-table.ts";
import { encodeCommand } from "../store/commands.ts";
import { growsState } from "../store/commands-that-grow.ts";
import { etcdError } from "./errors.ts";
import type { EtcdHost, EtcdMember } from "./etcd-member.ts";

/** The commands that the quota refuses. Logins grow the state too, but root must log in to disarm the alarm. */
const LIMITED: readonly number[] = [COMMANDS.put.code, COMMANDS.transaction.code, COMMANDS.grantLease.code];

/** Whether this encoded command would take the keys and their history beyond `--quota-backend-bytes`. */
export function exceedsQuota(host: EtcdHost, command: Uint8Array): boolean {
  if (host.quotaBytes === undefined || host.storedBytes() + command.length <= host.quotaBytes) return false;
  return LIMITED.includes(command[0] as number) && growsState(command);
}

/** Raises `NOSPACE` as etcd does, and then rejects with etcd's error. */
export async function refuseOverQuota(member: EtcdMember): Promise<never> {
  const { host } = member;
  if (!host.alarms().some(({ kind }) => kind === "NOSPACE")) {
    const command = encodeCommand({ type: "setAlarm", alarm: noSpaceAlarm(member), raised: true });
    // Ignore a failure to raise the alarm, because the next write over the quota tries again.
    await new Promise((resolve) => host.service.write(command, resolve));
  }
  throw atLimit("etcdQuota", etcdError("mvcc: database space exceeded"));
}

export function noSpaceAlarm({ id }: EtcdMember): Alarm {
  return { kind: "NOSPACE", member: id.toSigned().toBigInt() };
}
