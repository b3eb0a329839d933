import { fstatSync, writeSync } from "node:fs";
import { Writable } from "node:stream";
import { isatty } from "node:tty";

/** The pause before a write is tried again, if a pipe is full and somebody has made it non-blocking. */
const AGAIN_MS = 20;

/**
 * Replaces `process.stdout` or `process.stderr` with a getter that opens the stream at its first use, and gives it the
 * listener `onError`.
 *
 * When Node.js opens a pipe, it makes that non-blocking for all processes that share it, and their writes then fail
 * with EAGAIN. It opens `process.stderr` whenever a socket closes, and has no documented way to prevent that. So this
 * is an exception to our use of only documented APIs.
 */
export function openOnFirstUse(name: "stdout" | "stderr", onError: (error: NodeJS.ErrnoException) => void): void {
  // Keep Node.js's getter without calling it: reading `original.stream` opens the stream.
  const original = Object.create(null, { stream: Object.getOwnPropertyDescriptor(process, name) ?? {} });
  const open = (): Writable => {
    if (name === "stderr") return isatty(2) ? original.stream : descriptorStream(2);
    // Node.js's own stream for a file ignores a short write, so output that fills the disk would be cut silently.
    return fstatSync(1).isFile() ? descriptorStream(1) : original.stream;
  };
  let stream: Writable | undefined;
  Object.defineProperty(process, name, { get: () => (stream ??= open().on("error", onError)) });
}

/** A stream that writes each chunk in full, and leaves the descriptor's flags alone. It stays usable after an error. */
function descriptorStream(fd: number): Writable {
  const write = (bytes: Buffer, encoding: BufferEncoding, done: () => void): void => {
    try {
      while (bytes.length > 0) bytes = bytes.subarray(writeSync(fd, bytes));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EAGAIN")
        return void setTimeout(write, AGAIN_MS, bytes, encoding, done);
      stream.emit("error", error);
    }
    done();
  };
  const stream = new Writable({ write });
  return Object.assign(stream, { fd });
}
