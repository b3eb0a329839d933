import { close, fdatasync, fstat, open, read, write } from "node:fs";
import { mkdir, open as openFile, readdir, readFile, rename, rm, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { DiskThread } from "./disk-thread.ts";
import { twoStepWriter } from "./two-step-writer.ts";
import { lockFolder } from "./folder-lock.ts";
import { privateMode } from "./private-mode.ts";
import { whenFilesAreFree } from "./wait-for-files.ts";
import type { DurableWriter, FileHandle, FileSystem } from "../interface.ts";

const OPEN_FLAGS = { create: "wx+", read: "r", write: "r+" } as const;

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

  open(path: string, mode: "create" | "read" | "write"): Promise<FileHandle> {
    return whenFilesAreFree(() => openHandle(path, mode), this.#waiting);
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

async function openHandle(path: string, mode: keyof typeof OPEN_FLAGS): Promise<FileHandle> {
  const permissions = mode === "create" ? await privateMode("file", path) : undefined;
  return new Promise((resolve, reject) => {
    open(path, OPEN_FLAGS[mode], permissions, (error, fd) =>
      error === null ? resolve(new NodeFileHandle(fd)) : reject(error),
    );
  });
}

/** Uses the callback API of node:fs, which costs less per call than the promise API. */
class NodeFileHandle implements FileHandle {
  readonly fd: number;

  constructor(fd: number) {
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
