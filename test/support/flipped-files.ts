import { twoStepWriter } from "../../src/engine/storage/disk/two-step-writer.ts";
import type { FileHandle, FileSystem, OpenMode } from "../../src/engine/storage/interface.ts";

/**
 * Files in memory that can be opened again and again. Writes go to a layer above them, which `reset` discards. Reading
 * copies nothing, so a test that flips one byte pays only for opening the directory.
 */
export class FlippedFiles {
  readonly #base: ReadonlyMap<string, Uint8Array>;
  /** Null: removed. */
  readonly #over = new Map<string, Uint8Array | null>();

  constructor(base: ReadonlyMap<string, Uint8Array>) {
    this.#base = base;
  }

  reset(): void {
    this.#over.clear();
  }

  /** Another layer over the same files in their current state. */
  copy(): FlippedFiles {
    const paths = new Set([...this.#base.keys(), ...this.#over.keys()]);
    const present = [...paths].map((path) => [path, this.contents(path)] as const);
    return new FlippedFiles(new Map(present.filter((entry): entry is [string, Uint8Array] => entry[1] !== null)));
  }

  /** The current contents of a file, including the layer above. */
  contents(path: string): Uint8Array | null {
    const over = this.#over.get(path);
    return over === undefined ? (this.#base.get(path) ?? null) : over;
  }

  fileSystem(): FileSystem {
    return {
      makeDirectory: async () => {},
      list: async (directory) => this.#names(directory),
      readFile: async (path) => this.contents(path),
      open: async (path, mode) => this.#open(path, mode),
      rename: async (from, to) => this.#rename(from, to),
      remove: async (path) => void this.#over.set(path, null),
      syncDirectory: async () => {},
      durableWriter: () => twoStepWriter,
      lock: async () => async () => {},
    };
  }

  #names(directory: string): string[] {
    const within = this.#pathsIn(directory).map((path) => path.slice(directory.length + 1).split("/", 1)[0] as string);
    return [...new Set(within)];
  }

  /** The files below a directory, at any depth. */
  #pathsIn(directory: string): string[] {
    const paths = new Set([...this.#base.keys(), ...this.#over.keys()]);
    return [...paths].filter((path) => path.startsWith(`${directory}/`) && this.contents(path) !== null);
  }

  #rename(from: string, to: string): void {
    const moved = this.contents(from) === null ? this.#pathsIn(from) : [from];
    for (const path of moved) {
      this.#over.set(to + path.slice(from.length), this.contents(path));
      this.#over.set(path, null);
    }
  }

  #open(path: string, mode: OpenMode): FileHandle {
    if ((this.contents(path) === null) !== (mode === "create")) throw new Error(`cannot ${mode} ${path}`);
    if (mode === "create") this.#over.set(path, new Uint8Array(0));
    const bytes = (): Uint8Array => this.contents(path) ?? new Uint8Array(0);
    return {
      write: async (piece, position) => {
        const longer = new Uint8Array(Math.max(bytes().length, position + piece.length));
        longer.set(bytes());
        longer.set(piece, position);
        this.#over.set(path, longer);
      },
      read: async (position, length) => bytes().subarray(position, position + length),
      size: async () => bytes().length,
      truncate: async (size) => void this.#over.set(path, bytes().subarray(0, size)),
      datasync: async () => {},
      close: async () => {},
    };
  }
}
