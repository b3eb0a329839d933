import { close, constants, fdatasync, fstat, ftruncate, open, read, write } from "node:fs";
import { mkdir, open as openFile, readdir, readFile, rename, rm, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { readDirect } from "./direct-read.ts";
import { DiskThread } from "./disk-thread.ts";
import { twoStepWriter } from "./two-step-writer.ts";
import { lockFolder } from "./folder-lock.ts";
import { privateMode } from "./private-mode.ts";
import { whenFilesAreFree } from "./wait-for-files.ts";
import type { DurableWriter, FileHandle, FileSystem, OpenMode } from "../interface.ts";

const OPEN_FLAGS = { create: "wx+", read: "r", reread: constants.O_RDONLY | constants.O_DIRECT, write: "r+" } as const;

/** The real file system, through Node. When the process runs out of file descriptors, it waits. */
export class NodeFileSystem implements FileSystem {
  readonly #waiting: (error: Error) => void;

  /** `waiting` is called when an operation has to wait for a file descriptor. */
  constructor(waiting: (error: Error) => void = () => {}) {
    this.#waiting = waiting;
  }

  async makeFolder(path: string): Promise<void> {
    try {
      await mkdir(path, await privateMode("folder", path));
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === "EEXIST" && (await stat(path)).isDirectory()) return;
      if (code !== "ENOENT" || dirname(path) === path) throw error;
      // Do not use `recursive`: mkdir then loops forever on file systems that report ENOENT although the parent exists.
      await this.makeFolder(dirname(path));
      await mkdir(path, await privateMode("folder", path));
    }
    await this.syncFolder(dirname(path));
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
      throw error;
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

  async syncFolder(path: string): Promise<void> {
    const folder = await whenFilesAreFree(() => openFile(path, "r"), this.#waiting);
    try {
      await folder.sync();
    } finally {
      await folder.close();
    }
  }

  durableWriter(): DurableWriter {
    const thread = new DiskThread();
    return {
      write: (file, bytes, position, onDone) => {
        if (file instanceof NodeFileHandle && bytes.length <= DiskThread.MAX_BYTES)
          thread.write(file.fd, bytes, position, onDone);
        else twoStepWriter.write(file, bytes, position, onDone);
      },
      close: () => thread.close(),
    };
  }

  async lock(path: string): Promise<() => Promise<void>> {
    const release = lockFolder(path);
    return async () => release();
  }
}

/** Some file systems refuse O_DIRECT when the file is opened, and others when it is read. They get ordinary reads. */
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
  return new Promise((resolve, reject) => {
    open(path, OPEN_FLAGS[mode], permissions, (error, fd) =>
      error === null ? resolve(new NodeFileHandle(fd, mode === "reread")) : reject(error),
    );
  });
}

/** Uses the callback API of node:fs, which costs less per call than the promise API. */
class NodeFileHandle implements FileHandle {
  readonly fd: number;
  readonly #direct: boolean;

  constructor(fd: number, direct: boolean) {
    this.#direct = direct;
    this.fd = fd;
  }

  async write(bytes: Uint8Array, position: number): Promise<void> {
    for (let done = 0; done < bytes.length;) {
      const written = await this.#writeSome(bytes, done, position + done);
      if (written === 0) throw new Error("write() wrote 0 bytes");
      done += written;
    }
  }

  async read(position: number, length: number, into?: Uint8Array): Promise<Uint8Array> {
    const bytes = into?.subarray(0, length) ?? new Uint8Array(length);
    if (this.#direct) return readDirect(this.fd, position, bytes);
    let done = 0;
    while (done < length) {
      const got = await this.#readSome(bytes, done, position + done);
      if (got === 0) break;
      done += got;
    }
    return bytes.subarray(0, done);
  }

  size(): Promise<number> {
    return new Promise((resolve, reject) => {
      fstat(this.fd, (error, stats) => (error === null ? resolve(stats.size) : reject(error)));
    });
  }

  truncate(size: number): Promise<void> {
    return new Promise((resolve, reject) => ftruncate(this.fd, size, (error) => (error ? reject(error) : resolve())));
  }

  datasync(): Promise<void> {
    return new Promise((resolve, reject) =>
      fdatasync(this.fd, (error) => (error === null ? resolve() : reject(error))),
    );
  }

  close(): Promise<void> {
    return new Promise((resolve, reject) => close(this.fd, (error) => (error ? reject(error) : resolve())));
  }

  #writeSome(bytes: Uint8Array, from: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      const done = (error: Error | null, count: number): void => (error === null ? resolve(count) : reject(error));
      write(this.fd, bytes, from, bytes.length - from, position, done);
    });
  }

  #readSome(bytes: Uint8Array, from: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      const done = (error: Error | null, count: number): void => (error === null ? resolve(count) : reject(error));
      read(this.fd, bytes, from, bytes.length - from, position, done);
    });
  }
}
