import { type ByteReader, DecodeError } from "../../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { readBallot, readMemberId, readSlot, writeBallot, writeMemberId } from "../../../paxos/encoding.ts";
import { readEpochs, writeEpochs } from "../../../paxos/epochs.ts";
import type { MemberId, Slot } from "../../../paxos/ids.ts";
import type { LogOutline, Vote } from "../apply/log-outline.ts";

/**
 * One run of a member's process, which made the WAL records above `from` durable, at least up to `through`. Unless the
 * data directory was rolled back, no two boots write the same record number (rule 13, lost disk, new member).
 */
export interface Boot {
  readonly member: MemberId;
  readonly nonce: number;
  readonly from: number;
  readonly through: number;
}

/** The running checksum of a state after `slot`. */
export interface Checkpoint {
  readonly slot: Slot;
  readonly checksum: number;
}

export function writeCheckpoint(writer: ByteWriter, { slot, checksum }: Checkpoint): ByteWriter {
  return writer.u53(slot).u32(checksum);
}

export function readCheckpoint(reader: ByteReader): Checkpoint {
  return { slot: readSlot(reader), checksum: reader.u32() };
}

/**
 * The size limit of a `LogReport`, above any valid one. It limits the work of comparing logs (rule 26, bounded work).
 */
const MAX_REPORT_BYTES = 32 * 1024;

/** A summary of a member's log, which a peer compares with its own to detect a fork. */
export interface LogReport extends LogOutline {
  /** The sender's name. An alarm needs it even after the sender was removed. */
  readonly name: string;
  /** The last applied slot of the sender, with its `ReplicatedState.logChecksum`. */
  readonly applied: Checkpoint;
  readonly votes: readonly Vote[];
  readonly boots: readonly Boot[];
  /** Whether the sender has a report from the receiver on this link. */
  readonly heard: boolean;
  /** The sender has found that the two logs differ at this slot. */
  readonly differsAt: Slot | null;
  /**
   * Whether the sender's state has a fork alarm about the receiver. Only a side of the fork with a quorum can raise
   * one.
   */
  readonly alarmed: boolean;
}

export function writeLogReport(writer: ByteWriter, report: LogReport): ByteWriter {
  writeEpochs(writer.u53(report.through), report.epochs).text(report.name);
  writeCheckpoint(writer, report.applied).u32(report.votes.length);
  for (const { slot, origin } of report.votes) writeBallot(writer.u53(slot), origin);
  writer.u32(report.boots.length);
  for (const { member, nonce, from, through } of report.boots)
    writeMemberId(writer, member).u53(nonce).u53(from).u53(through);
  return writer
    .u8(Number(report.heard))
    .u53(report.differsAt ?? 0)
    .u8(Number(report.alarmed));
}

/** Throws `DecodeError`. */
export function readLogReport(reader: ByteReader): LogReport {
  if (reader.remaining > MAX_REPORT_BYTES) throw new DecodeError(`a log report of ${reader.remaining} bytes`);
  return {
    through: readSlot(reader),
    epochs: readEpochs(reader),
    name: reader.text(),
    applied: readCheckpoint(reader),
    votes: reader.list(32, () => ({ slot: readSlot(reader), origin: readBallot(reader) })),
    boots: reader.list(40, () => readBoot(reader)),
    heard: reader.boolean(),
    differsAt: readSlot(reader) || null,
    alarmed: reader.boolean(),
  };
}

function readBoot(reader: ByteReader): Boot {
  return { member: readMemberId(reader), nonce: reader.u53(), from: reader.u53(), through: reader.u53() };
}
