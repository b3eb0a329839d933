import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { close, constants, fdatasync, fstat, ftruncate, open, read, readlinkSync, write } from "node:fs";
import { mkdir, open as openFile, readdir, readFile, rename, rm, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { assert } from "../../../base/codec/assert.ts";
import { withPath } from "../errors.ts";
import { DiskThread } from "./disk-thread.ts";
import { twoStepWriter } from "./two-step-writer.ts";
import { lockDirectory } from "./directory-lock.ts";
import { privateMode } from "./private-mode.ts";
import type { DurableWriter, FileHandle, FileSystem, OpenMode } from "../interface.ts";

const OPEN_FLAGS = { create: "wx+", read: "r", reread: constants.O_RDONLY | constants.O_DIRECT, write: "r+" } as const;

/** The real file system, through Node. When the process runs out of file descriptors, it waits. */
export class NodeFileSystem implements FileSystem {
  readonly #waiting: (error: Error) => void;

  /** `waiting` is called when an operation has to wait for a file descriptor. */
  constructor(waiting: (error: Error) => void = () => {}) {
    this.#waiting = waiting;
  }

  async makeDirectory(path: string): Promise<void> {
    try {
      await mkdir(path, await privateMode("directory", path));
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === "EEXIST" && (await stat(path)).isDirectory()) return;
      if (code !== "ENOENT" || dirname(path) === path) throw error;
      // Do not use `recursive`: mkdir then loops forever on file systems that report ENOENT although the parent exists.
      await this.makeDirectory(dirname(path));
      await mkdir(path, await privateMode("directory", path));
    }
    await this.syncDirectory(dirname(path));
  }

  list(path: string): Promise<string[]> {
    return whenFilesAreFree(() => readdir(path), this.#waiting);
  }

  async readFile(path: string): Promise<Uint8Array | null> {
    try {
      return await whenFilesAreFree(() => readFile(path), this.#waiting);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === "ENOENT" || code === "ENOTDIR") return null;
      throw withPath(error, path);
    }
  }

  open(path: string, mode: OpenMode): Promise<FileHandle> {
    return whenFilesAreFree(() => (mode === "reread" ? openDirect(path) : openHandle(path, mode)), this.#waiting);
  }

  rename(from: string, to: string): Promise<void> {
    return rename(from, to);
  }

  remove(path: string): Promise<void> {
    return rm(path, { force: true });
  }

  async syncDirectory(path: string): Promise<void> {
    await using directory = await whenFilesAreFree(() => openFile(path, "r"), this.#waiting);
    await directory.sync().catch((error: unknown) => Promise.reject(withPath(error, path)));
  }

  durableWriter(): DurableWriter {
    const thread = new DiskThread();
    return {
      write: (file, bytes, position, onDone) => {
        if (file instanceof NodeFileHandle && bytes.length <= DiskThread.MAX_BYTES)
          thread.write(file.fd, bytes, position, (error) => onDone(error && file.named(error)));
        else twoStepWriter.write(file, bytes, position, onDone);
      },
      close: () => thread.close(),
    };
  }

  async lock(path: string): Promise<() => Promise<void>> {
    const release = lockDirectory(path);
    return async () => release();
  }
}

/**
 * Opens a file with O_DIRECT, or for ordinary reads if the file system refuses that. It reads one byte as a test,
 * because some file systems refuse only then.
 */
async function openDirect(path: string): Promise<FileHandle> {
  let file: FileHandle | undefined;
  try {
    file = await openHandle(path, "reread");
    await file.read(0, 1);
    return file;
  } catch (error) {
    await file?.close();
    if ((error as NodeJS.ErrnoException).code !== "EINVAL") throw error;
    return openHandle(path, "read");
  }
}

async function openHandle(path: string, mode: OpenMode): Promise<FileHandle> {
  const permissions = mode === "create" ? await privateMode("file", path) : undefined;
  return new NodeFileHandle(await promisify(open)(path, OPEN_FLAGS[mode], permissions), path, mode === "reread");
}

/** Wraps a plain file descriptor, so that the disk thread can use the file too. */
class NodeFileHandle implements FileHandle {
  readonly fd: number;
  readonly #path: string;
  readonly #direct: boolean;
  readonly #fail = (failure: unknown): Promise<never> => Promise.reject(this.named(failure));

  constructor(fd: number, path: string, direct: boolean) {
    this.#path = path;
    this.#direct = direct;
    this.fd = fd;
  }

  /** Adds the file's path to `error`. Asks Linux for it, because the file may have been renamed or opened via /proc. */
  named<E>(error: E): E {
    try {
      return withPath(error, readlinkSync(`/proc/self/fd/${this.fd}`));
    } catch {
      return withPath(error, this.#path);
    }
  }

  async write(bytes: Uint8Array, position: number): Promise<void> {
    for (let done = 0; done < bytes.length;) {
      const writing = promisify(write)(this.fd, bytes, done, bytes.length - done, position + done);
      const { bytesWritten: written } = await writing.catch(this.#fail);
      if (written === 0) throw this.named(new Error("write() wrote 0 bytes"));
      done += written;
    }
  }

  async read(position: number, length: number, into?: Uint8Array): Promise<Uint8Array> {
    assert(into === undefined || into.length >= length, "the memory of a read has room for it");
    const bytes = into?.subarray(0, length) ?? new Uint8Array(length);
    if (this.#direct) return readDirect(this.fd, position, bytes).catch(this.#fail);
    let done = 0;
    while (done < length) {
      const reading = promisify(read)(this.fd, bytes, done, length - done, position + done);
      const { bytesRead: got } = await reading.catch(this.#fail);
      if (got === 0) break;
      done += got;
    }
    return bytes.subarray(0, done);
  }

  async size(): Promise<number> {
    return (await promisify(fstat)(this.fd).catch(this.#fail)).size;
  }

  truncate(size: number): Promise<void> {
    return promisify(ftruncate)(this.fd, size).catch(this.#fail);
  }

  datasync(): Promise<void> {
    return promisify(fdatasync)(this.fd).catch(this.#fail);
  }

  close(): Promise<void> {
    return promisify(close)(this.fd).catch((error: unknown) => Promise.reject(withPath(error, this.#path)));
  }
}

/** With O_DIRECT, the position, the length and the memory must all be aligned to the blocks of the disk. */
const BLOCK_BYTES = 4096;

/** An aligned buffer that is kept for the next O_DIRECT read; null while a read is using it. */
let spare: Uint8Array | null = null;

/** Fills `into` from any position of a file that was opened with O_DIRECT. Returns less only at the end of the file. */
async function readDirect(fd: number, position: number, into: Uint8Array): Promise<Uint8Array> {
  const skipped = position % BLOCK_BYTES;
  const length = Math.ceil((skipped + into.length) / BLOCK_BYTES) * BLOCK_BYTES;
  const memory = spare !== null && spare.length >= length ? spare : alignedMemory(length);
  spare = null;
  const { bytesRead } = await promisify(read)(fd, memory, 0, length, position - skipped);
  const wanted = memory.subarray(skipped, Math.min(bytesRead, skipped + into.length));
  into.set(wanted);
  if (memory.length <= 256 * BLOCK_BYTES) spare = memory;
  return into.subarray(0, wanted.length);
}

/** Allocates page-aligned memory for O_DIRECT. The buffer is resizable because V8 maps whole pages for those. */
function alignedMemory(length: number): Uint8Array {
  return new Uint8Array(new ArrayBuffer(length, { maxByteLength: length }), 0, length);
}

/** The pause between attempts to open a file while no file descriptor is available. */
const RETRY_MS = 100;
/** EMFILE: this process has too many open files. ENFILE: the whole system does. */
const SHORTAGES: ReadonlySet<string | undefined> = new Set(["EMFILE", "ENFILE"]);

/**
 * Retries `open` until a file descriptor is available. Running out of descriptors is not a disk fault and clears up as
 * connections close, so it must not fence a member. `waiting` is called once if `open` has to be retried.
 */
export async function whenFilesAreFree<T>(open: () => Promise<T>, waiting: (error: Error) => void): Promise<T> {
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await open();
    } catch (error) {
      if (!(error instanceof Error) || !SHORTAGES.has((error as NodeJS.ErrnoException).code)) throw error;
      if (isFirst) waiting(error);
    }
    await pause(RETRY_MS);
  }
}
