import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import threads from "node:worker_threads";
import { expect, it, onTestFinished, vi } from "vitest";

type Write = (fd: number, bytes: Uint8Array, from: number, length: number, at: number) => number;

// No real file system writes a part on demand, so the thread's program runs in this thread.
it("the disk thread continues a write of which the kernel took a part, then syncs, and only then answers", async () => {
  const calls: string[] = [];
  const signal = new Int32Array(new SharedArrayBuffer(8));
  const [fd, length, position] = [77, 5, 100];
  signal[0] = 1;
  const postMessage = (reply: unknown): void => {
    calls.push(`answer ${JSON.stringify(reply)}`);
    signal.set([2, 1]);
  };
  const { parentPort, workerData } = threads;
  Object.assign(threads, {
    parentPort: { postMessage },
    workerData: { signal, request: Float64Array.of(fd, length, position), data: Uint8Array.of(1, 2, 3, 4, 5, 6) },
  });
  vi.spyOn(fs as { writeSync: Write }, "writeSync").mockImplementation((file, bytes, from, count, at) => {
    const taken = bytes.subarray(from, from + Math.min(count, 2));
    calls.push(`write ${taken.join()} to ${file} at ${at}`);
    return taken.length;
  });
  vi.spyOn(fs, "fdatasyncSync").mockImplementation((file) => void calls.push(`sync ${file}`));
  syncBuiltinESMExports();
  onTestFinished(() => {
    Object.assign(threads, { parentPort, workerData });
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
  await import("../../../../src/engine/storage/disk/disk-thread-main.ts");
  expect(calls).toEqual([
    "write 1,2 to 77 at 100",
    "write 3,4 to 77 at 102",
    "write 5 to 77 at 104",
    "sync 77",
    "answer null",
  ]);
});
