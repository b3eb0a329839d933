import { type ByteReader, DecodeError } from "../../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { type Checkpoint, readCheckpoint, writeCheckpoint } from "./log-report.ts";

/**
 * A member's verdict on its own state.
 *
 * - `sound`: no peer differs, or a majority has sided with this member since.
 * - `maybeDiverged`: a peer differs, and the other voters have yet to answer.
 * - `diverged`: too few voters are left that could side with it, or they take too long.
 * - `wrong`: it contradicts a state that a majority has confirmed. Peers ignore its hashes.
 *
 * Only append: a verdict's index is its number on the wire.
 */
export const STANDINGS = ["sound", "maybeDiverged", "diverged", "wrong"] as const;
export type Standing = (typeof STANDINGS)[number];

/** The state hash of an application's state machine at the sender's last applied slot. */
export interface StateReport extends Checkpoint {
  /**
   * The newest state that the sender shared with a majority of voters. Checksums are cumulative, so it covers earlier
   * slots.
   */
  readonly confirmed: Checkpoint;
  readonly standing: Standing;
  /** Whether the receiver should reply with its own state hash as soon as it has applied `slot`. */
  readonly asks: boolean;
  /** Whether the sender's state comes from a peer's snapshot that is not confirmed yet. See `StateHashCheck`. */
  readonly isCopy?: true;
}

export function writeStateReport(writer: ByteWriter, report: StateReport): ByteWriter {
  writeCheckpoint(writer, report);
  writeCheckpoint(writer, report.confirmed);
  writer.u8(STANDINGS.indexOf(report.standing)).u8(Number(report.asks));
  // The last byte is optional. It is present only if the state is an unconfirmed copy of a peer's snapshot.
  return report.isCopy ? writer.u8(1) : writer;
}

/** Throws `DecodeError`. */
export function readStateReport(reader: ByteReader): StateReport {
  const [applied, confirmed, standing] = [readCheckpoint(reader), readCheckpoint(reader), STANDINGS[reader.u8()]];
  if (standing === undefined) throw new DecodeError("unknown standing");
  const report = { ...applied, confirmed, standing, asks: reader.boolean() };
  if (reader.remaining === 0) return report;
  if (!reader.boolean()) throw new DecodeError("a byte follows the report");
  return { ...report, isCopy: true };
}
