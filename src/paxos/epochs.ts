import type { ByteReader } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import type { Ballot } from "./ballot.ts";
import { readBallot, readSlot, writeBallot } from "./encoding.ts";
import type { Slot } from "./ids.ts";

/**
 * A run of chosen slots whose values were first proposed in one ballot. A ballot proposes once in each slot, so a list
 * of epochs identifies a log long after its entries are deleted (rule 6, same slot, same state).
 */
export interface Epoch {
  /** The first slot. The run ends where the next one begins. */
  readonly slot: Slot;
  readonly origin: Ballot;
  /** A running checksum over the first slot and the first value of this epoch, and of all earlier epochs. */
  readonly checksum: number;
}

export function writeEpochs(writer: ByteWriter, epochs: readonly Epoch[]): ByteWriter {
  writer.u32(epochs.length);
  for (const { slot, origin, checksum } of epochs) writeBallot(writer.u53(slot), origin).u32(checksum);
  return writer;
}

export function readEpochs(reader: ByteReader): Epoch[] {
  return reader.list(36, () => ({ slot: readSlot(reader), origin: readBallot(reader), checksum: reader.u32() }));
}
