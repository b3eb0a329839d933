import { bound } from "../../../base/codec/bound.ts";
import { DecodeError } from "../../../base/codec/byte-reader.ts";
import type { StateMachine } from "../../state-machine.ts";
import type { ReplicatedState } from "../../state/replicated-state.ts";
import { StateRestorer } from "../../state/restorer.ts";
import { decodeOrCorrupt, reread } from "../../storage/errors.ts";
import type { SnapshotReader, Storage } from "../../storage/interface.ts";

/**
 * How many bytes of a snapshot are read and restored in one step, which takes a few milliseconds (rule 26, bounded
 * work).
 */
const READ_BYTES = bound("restoreReadBytes", 1024 * 1024, 100);

/**
 * Restores the state from the newest snapshot on disk; an empty state if there is none. Throws `SYNOD_ERR_CORRUPT` if
 * the snapshot is corrupt.
 */
export async function restoreState<S extends ReplicatedState>(
  storage: Pick<Storage, "openSnapshot">,
  machine: StateMachine<S>,
): Promise<S> {
  const reader = await storage.openSnapshot();
  if (reader === null) return machine.create();
  try {
    return await restore(reader, machine);
  } finally {
    await reader.close();
  }
}

async function restore<S extends ReplicatedState>(reader: SnapshotReader, machine: StateMachine<S>): Promise<S> {
  const name = `the snapshot of slot ${reader.handle.slot}`;
  const restorer = new StateRestorer(machine);
  // Alternate between two buffers, so that the next part of the snapshot is read while the current one is restored.
  const length = Math.min(READ_BYTES.value, reader.size);
  const buffers = [new Uint8Array(length), new Uint8Array(length)];
  const read = (offset: number, into = buffers.reverse()[0]) => reread(() => reader.read(offset, length, into));
  let next = read(0);
  try {
    for (let offset = 0; offset < reader.size;) {
      const bytes = await next;
      const end = offset + bytes.length;
      if (end < reader.size) next = read(end);
      decodeOrCorrupt(name, offset, () => restorer.push(bytes));
      offset = end;
    }
  } finally {
    // Wait for the pending read, because the caller closes the snapshot file next.
    await next.catch(() => {});
  }
  return decodeOrCorrupt(name, reader.size, () => {
    const state = restorer.finish();
    if (state.checksum !== reader.handle.checksum)
      throw new DecodeError("the checksum of the restored state differs from the one in the header");
    return state;
  });
}
