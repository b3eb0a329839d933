import { fdatasyncSync, writeSync } from "node:fs";
import { parentPort, workerData } from "node:worker_threads";

/** Memory that the disk thread shares with the main thread. */
export interface DiskThreadMemory {
  /** [0] changes with each request and wakes the thread; [1] becomes 1 when the thread must end. */
  readonly signal: Int32Array;
  /** File descriptor, number of bytes, and position in the file. */
  readonly request: Float64Array;
  readonly data: Uint8Array;
}

/** Null if the bytes are durable, otherwise the write or sync error. */
export type DiskThreadReply = null | { readonly code: string | undefined; readonly message: string };

/** Waits for requests and executes them. The thread has no other work, so it may block. */
function main({ signal, request, data }: DiskThreadMemory): void {
  for (let seen = 0; ;) {
    Atomics.wait(signal, 0, seen);
    seen = Atomics.load(signal, 0);
    if (Atomics.load(signal, 1) === 1) return;
    parentPort?.postMessage(writeAndSync(request, data));
  }
}

function writeAndSync(request: Float64Array, data: Uint8Array): DiskThreadReply {
  const [fd = -1, length = 0, position = 0] = request;
  try {
    for (let written = 0; written < length;) {
      const count = writeSync(fd, data, written, length - written, position + written);
      if (count === 0) throw new Error("write() wrote 0 bytes");
      written += count;
    }
    fdatasyncSync(fd);
    return null;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return { code, message };
  }
}

main(workerData as DiskThreadMemory);
