import { ByteReader, DecodeError, readWhole } from "../base/codec/byte-reader.ts";
import { ByteWriter } from "../base/codec/byte-writer.ts";
import { LIMITS } from "../base/limits.ts";
import type { FrozenTable, StateTable } from "../engine/state/state-table.ts";
import { atLimit } from "../base/limit-reached.ts";
import { refused, type Result } from "./results.ts";

/** Only append: a kind's index is its number in commands and snapshots. */
export const ALARM_KINDS = ["NOSPACE", "CORRUPT"] as const;

/** One of etcd's alarms. It stops writes on the etcd ports of all members, until somebody disarms it. */
export interface Alarm {
  readonly kind: (typeof ALARM_KINDS)[number];
  /** The etcd id of the member that the alarm is about, as a signed 64-bit number. As in etcd, it need not exist. */
  readonly member: bigint;
}

const RECORD_KIND = 20;

export class AlarmTable implements StateTable {
  readonly recordKind = RECORD_KIND;
  #raised: readonly Alarm[] = [];

  /** The active alarms, oldest first. */
  get raised(): readonly Alarm[] {
    return this.#raised;
  }

  get size(): number {
    return this.#raised.length;
  }

  has(kind: Alarm["kind"]): boolean {
    return this.#raised.some((alarm) => alarm.kind === kind);
  }

  set(alarm: Alarm, raised: boolean): "changed" | "unchanged" | "full" {
    const others = this.#raised.filter((other) => other.kind !== alarm.kind || other.member !== alarm.member);
    const wasRaised = others.length < this.size;
    if (raised === wasRaised) return "unchanged";
    if (others.length >= LIMITS.alarms.value) return "full";
    this.#raised = raised ? [...others, alarm] : others;
    return "changed";
  }

  /** Applies a `setAlarm` command. */
  apply(command: Uint8Array): Result {
    const { alarm, raised } = alarmChangeOf(command);
    const outcome = this.set(alarm, raised);
    if (outcome === "full") return atLimit("alarms", refused("SYNOD_ERR_BUSY"));
    return { type: "alarmSet", changed: outcome === "changed" };
  }

  clear(): void {
    this.#raised = [];
  }

  freeze(): FrozenTable {
    const raised = this.#raised;
    return {
      size: raised.length,
      *writeRecords(writer) {
        for (const alarm of raised) yield void writer.bytes(writeAlarm(new ByteWriter().u8(RECORD_KIND), alarm).view());
      },
    };
  }

  readRecord(reader: ByteReader): void {
    this.set(readAlarm(reader), true);
  }
}

export function writeAlarm(writer: ByteWriter, alarm: Alarm): ByteWriter {
  return writer.u8(ALARM_KINDS.indexOf(alarm.kind)).i64(alarm.member);
}

function readAlarm(reader: ByteReader): Alarm {
  const code = reader.u8();
  const kind = ALARM_KINDS[code];
  if (kind === undefined) throw new DecodeError("unknown kind of alarm");
  return { kind, member: reader.i64() };
}

/** The fields of a `setAlarm` command. Throws `DecodeError`. */
export function alarmChangeOf(command: Uint8Array): { readonly alarm: Alarm; readonly raised: boolean } {
  return readWhole(command.subarray(1), (reader) => ({ alarm: readAlarm(reader), raised: reader.boolean() }));
}
