import { randomUUID } from "node:crypto";
import { basename, dirname, join } from "node:path";
import type { DurableWriter } from "../../../src/engine/storage/interface.ts";
import { twoStepWriter } from "../../../src/engine/storage/disk/two-step-writer.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import type { FileHandle, FileSystem, OpenMode } from "../../../src/engine/storage/interface.ts";

/** Files whose creation is not synced yet have names with this prefix, which listings omit. */
const STAGED_PREFIX = ".unsynced-";

/** A file on the real disk, plus the bytes that were written but not synced. */
class VolatileFile {
  realPath: string;
  /** Unsynced writes, oldest first. */
  #writes: { readonly position: number; readonly bytes: Uint8Array }[] = [];
  #unsyncedSize = 0;

  constructor(realPath: string) {
    this.realPath = realPath;
  }

  write(bytes: Uint8Array, position: number): void {
    this.#writes.push({ position, bytes: bytes.slice() });
    this.#unsyncedSize = Math.max(this.#unsyncedSize, position + bytes.length);
  }

  async size(real: FileHandle): Promise<number> {
    return Math.max(await real.size(), this.#unsyncedSize);
  }

  async read(real: FileHandle, position: number, length: number): Promise<Uint8Array> {
    const end = Math.min(position + length, await this.size(real));
    const bytes = new Uint8Array(Math.max(0, end - position));
    bytes.set(await real.read(position, bytes.length));
    for (const write of this.#writes) {
      const from = Math.max(write.position, position);
      const to = Math.min(write.position + write.bytes.length, end);
      if (from < to) bytes.set(write.bytes.subarray(from - write.position, to - write.position), from - position);
    }
    return bytes;
  }

  async sync(real: FileHandle): Promise<void> {
    const writes = this.#writes.slice();
    for (const { bytes, position } of writes) await real.write(bytes, position);
    await real.datasync();
    this.#writes = this.#writes.slice(writes.length);
    if (this.#writes.length === 0) this.#unsyncedSize = 0;
  }
}

type Change =
  | { readonly kind: "place"; readonly name: string; readonly file: VolatileFile }
  | { readonly kind: "remove"; readonly name: string; readonly file: VolatileFile };

/** A directory as this process sees it: the real names, plus the changes that are not synced. */
interface VolatileDirectory {
  readonly names: Map<string, VolatileFile>;
  changes: Change[];
}

/**
 * A file system that writes only synced data to the real disk. Unsynced bytes, creations, renames and removals stay in
 * this process. So SIGKILL loses the same data as a power cut, and tests on real processes detect a missing sync.
 * `ignoreSync` names syncs that do nothing, to prove that.
 */
export class VolatileFileSystem implements FileSystem {
  readonly #real: FileSystem;
  readonly #directories = new Map<string, Promise<VolatileDirectory>>();
  readonly #ignoreSync: (kind: "datasync" | "syncDirectory", path: string) => boolean;

  constructor(
    ignoreSync: (kind: "datasync" | "syncDirectory", path: string) => boolean = () => false,
    real = new NodeFileSystem(),
  ) {
    this.#real = real;
    this.#ignoreSync = ignoreSync;
  }

  makeDirectory(path: string): Promise<void> {
    return this.#real.makeDirectory(path);
  }

  async list(path: string): Promise<string[]> {
    return [...(await this.#directory(path)).names.keys()];
  }

  async readFile(path: string): Promise<Uint8Array | null> {
    if ((await this.#find(path)) === undefined) return null;
    const handle = await this.open(path, "read");
    try {
      return await handle.read(0, await handle.size());
    } finally {
      await handle.close();
    }
  }

  async open(path: string, mode: OpenMode): Promise<FileHandle> {
    const existing = await this.#find(path);
    if (mode !== "create") {
      if (existing === undefined) throw Object.assign(new Error(`ENOENT: ${path}`), { code: "ENOENT" });
      return this.#handle(path, existing, await this.#real.open(existing.realPath, mode));
    }
    if (existing !== undefined) throw Object.assign(new Error(`EEXIST: ${path}`), { code: "EEXIST" });
    const file = new VolatileFile(join(dirname(path), STAGED_PREFIX + randomUUID()));
    const real = await this.#real.open(file.realPath, "create");
    await this.#change(path, { kind: "place", name: basename(path), file });
    return this.#handle(path, file, real);
  }

  async rename(from: string, to: string): Promise<void> {
    const file = await this.#find(from);
    if (file === undefined) throw Object.assign(new Error(`ENOENT: ${from}`), { code: "ENOENT" });
    const directory = await this.#directory(dirname(from));
    directory.names.delete(basename(from));
    directory.names.set(basename(to), file);
    directory.changes.push({ kind: "place", name: basename(to), file });
  }

  async remove(path: string): Promise<void> {
    const file = await this.#find(path);
    if (file !== undefined) await this.#change(path, { kind: "remove", name: basename(path), file });
  }

  async syncDirectory(path: string): Promise<void> {
    if (this.#ignoreSync("syncDirectory", path)) return;
    const directory = await this.#directory(path);
    const changes = directory.changes;
    directory.changes = [];
    for (const { kind, name, file } of changes) {
      if (kind === "remove") {
        await this.#real.remove(file.realPath);
      } else {
        await this.#real.rename(file.realPath, join(path, name));
        file.realPath = join(path, name);
      }
    }
    await this.#real.syncDirectory(path);
  }

  durableWriter(): DurableWriter {
    return twoStepWriter;
  }

  lock(path: string): Promise<() => Promise<void>> {
    return this.#real.lock(path);
  }

  async #find(path: string): Promise<VolatileFile | undefined> {
    try {
      return (await this.#directory(dirname(path))).names.get(basename(path));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      // The directory is missing too. It may be created later.
      this.#directories.delete(dirname(path));
      return undefined;
    }
  }

  async #change(path: string, change: Change): Promise<void> {
    const directory = await this.#directory(dirname(path));
    if (change.kind === "place") directory.names.set(change.name, change.file);
    else directory.names.delete(change.name);
    directory.changes.push(change);
  }

  #directory(path: string): Promise<VolatileDirectory> {
    let directory = this.#directories.get(path);
    if (directory === undefined) {
      directory = this.#load(path);
      this.#directories.set(path, directory);
    }
    return directory;
  }

  async #load(path: string): Promise<VolatileDirectory> {
    const names = (await this.#real.list(path)).filter((name) => !name.startsWith(STAGED_PREFIX));
    return { names: new Map(names.map((name) => [name, new VolatileFile(join(path, name))])), changes: [] };
  }

  #handle(path: string, file: VolatileFile, real: FileHandle): FileHandle {
    return {
      write: async (bytes, position) => file.write(bytes, position),
      read: (position, length) => file.read(real, position, length),
      truncate: (size) => real.truncate(size),
      size: () => file.size(real),
      datasync: async () => {
        if (!this.#ignoreSync("datasync", path)) await file.sync(real);
      },
      close: () => real.close(),
    };
  }
}
