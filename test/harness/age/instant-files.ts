import fs from "node:fs";
import type { Timers } from "../../../src/base/time/clock.ts";
import type { FileHandle, FileSystem } from "../../../src/engine/storage/interface.ts";

const FLAGS = { create: "wx+", read: "r", reread: "r", write: "r+" } as const;
const SYNC_MS = 1;

const nothing = async (): Promise<void> => {};

/** Real files without syncs and locks. Each call blocks, or hours would pass on a fast clock until it returns. */
export function instantFiles(clock: Timers): FileSystem {
  return {
    makeDirectory: async (path) => void fs.mkdirSync(path, { recursive: true, mode: 0o700 }),
    list: async (path) => fs.readdirSync(path),
    readFile: async (path) => (fs.existsSync(path) ? fs.readFileSync(path) : null),
    open: async (path, mode) => handleOf(fs.openSync(path, FLAGS[mode], 0o600)),
    rename: async (from, to) => fs.renameSync(from, to),
    remove: async (path) => fs.rmSync(path, { force: true }),
    syncDirectory: nothing,
    lock: async () => nothing,
    durableWriter: () => ({
      write(file, bytes, position, onDone) {
        void file.write(bytes, position);
        clock.schedule(SYNC_MS, () => onDone(null));
      },
      close: nothing,
    }),
  };
}

function handleOf(fd: number): FileHandle {
  return {
    write: async (bytes, position) => void fs.writeSync(fd, bytes, 0, bytes.length, position),
    read: async (position, length, into = new Uint8Array(length)) =>
      into.subarray(0, fs.readSync(fd, into, 0, length, position)),
    size: async () => fs.fstatSync(fd).size,
    truncate: async (size) => fs.ftruncateSync(fd, size),
    datasync: nothing,
    close: async () => fs.closeSync(fd),
  };
}
