import type { DurableWriter } from "../interface.ts";

/** Writes and syncs with two separate calls, for file systems without a disk thread. */
export const twoStepWriter: DurableWriter = {
  write(file, bytes, position, onDone) {
    file
      .write(bytes, position)
      .then(() => file.datasync())
      .then(() => onDone(null), onDone);
  },
  close: async () => {},
};
