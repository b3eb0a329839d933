import { randomUUID } from "node:crypto";
import { type FileHandle, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { deserialize, serialize } from "node:v8";
import { clientFiles, writing } from "../../backup/files/local-files.ts";

/** A plan of up to this size needs no disk, so it also works in a container with a read-only root. */
const MEMORY_BYTES = 16 * 1024 * 1024;
const CHUNK_BYTES = 256 * 1024;
/** About what an edit takes in memory, beside its key and values. */
const EDIT_BYTES = 200;

/** A write to one key. `before` is undefined if the write creates the key, and `after` if it deletes the key. */
export interface Edit {
  readonly key: Uint8Array;
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array | undefined;
  /** The key's revision when it was compared, or 0 if it did not exist. */
  readonly modRevision: number;
  /** `leftMs` is the key's remaining TTL when it was compared, and `ttlMs` the TTL that this write gives it. */
  readonly leftMs?: number | undefined;
  readonly ttlMs?: number | undefined;
}

type Place = Record<"position" | "length", number>;

export type Kind = "create" | "change" | "delete";

export function kindOf({ before, after }: Edit): Kind {
  return before === undefined ? "create" : after === undefined ? "delete" : "change";
}

export function isSameValue(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === undefined || b === undefined ? a === b : Buffer.compare(a, b) === 0;
}

/**
 * The edits that a comparison has found. Both the displayed diff and the writes come from this one copy, so the user
 * sees exactly what is written.
 */
export class Plan implements AsyncDisposable {
  readonly counts: Record<Kind, number> = { create: 0, change: 0, delete: 0 };
  /** Serialized edits, or their place in the file. */
  readonly #chunks: (Buffer | Place)[] = [];
  readonly #directory: string | undefined;
  #last: Edit[] = [];
  #lastBytes = 0;
  #memoryBytes = 0;
  #fileBytes = 0;
  #file: FileHandle | undefined;

  /**
   * A large plan spills to a file in `directory`. The container image sets `SYNOD_REVERT_DIR`, because only its volume
   * is writable.
   */
  constructor(directory = process.env["SYNOD_REVERT_DIR"]) {
    this.#directory = directory;
  }

  get size(): number {
    return this.counts.create + this.counts.change + this.counts.delete;
  }

  async add(edit: Edit): Promise<void> {
    const { key, before, after } = edit;
    this.counts[kindOf(edit)] += 1;
    // Copy what the cluster has sent, because a view would keep its whole page in memory.
    this.#last.push({ ...edit, key: Buffer.from(key), before: before && Buffer.from(before) });
    this.#lastBytes += EDIT_BYTES + key.length + (before?.length ?? 0) + (after?.length ?? 0);
    if (this.#lastBytes < CHUNK_BYTES) return;
    const chunk = serialize(this.#last);
    [this.#last, this.#lastBytes] = [[], 0];
    this.#chunks.push((this.#memoryBytes += chunk.length) <= MEMORY_BYTES ? chunk : await this.#save(chunk));
  }

  /** The file is unlinked at once, so nothing stays behind if this process is killed. */
  #save(chunk: Buffer): Promise<Place> {
    const path = join(this.#directory ?? tmpdir(), `synod-plan-${randomUUID()}`);
    return writing(`a temporary file to ${this.#directory ?? `${tmpdir()} (see TMPDIR)`}`, async () => {
      if (this.#directory !== undefined) await clientFiles.makeDirectory(this.#directory);
      this.#file ??= await open(path, "ax+", 0o600);
      await rm(path, { force: true });
      await this.#file.appendFile(chunk);
      return { position: (this.#fileBytes += chunk.length) - chunk.length, length: chunk.length };
    });
  }

  /** Yields the edits in the order in which they were added. */
  async *edits(): AsyncGenerator<Edit, void> {
    for (const chunk of this.#chunks) {
      const bytes = Buffer.isBuffer(chunk) ? chunk : Buffer.alloc(chunk.length);
      if (!Buffer.isBuffer(chunk)) await this.#file?.read(bytes, chunk);
      yield* deserialize(bytes) as Edit[];
    }
    yield* this.#last;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close();
  }
}
