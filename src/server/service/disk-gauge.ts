import { statfs } from "node:fs/promises";
import type { MemberDirectory } from "../../engine/storage/interface.ts";

/** Measures the disk of the data directory. Both sizes are infinite until the file system has told them. */
export class DiskGauge {
  freeBytes = Infinity;
  /** The free space, plus the space that the log and the newest snapshot take. */
  usableBytes = Infinity;
  readonly #directory: string;
  readonly #storage: MemberDirectory;
  #measuring = false;

  constructor(directory: string, storage: MemberDirectory) {
    this.#directory = directory;
    this.#storage = storage;
  }

  async measure(): Promise<void> {
    if (this.#measuring) return;
    this.#measuring = true;
    const disk = await statfs(this.#directory).catch(() => null);
    this.#measuring = false;
    // Keep the previous sizes if `statfs` failed or reports no size, as some network file systems do.
    if (disk === null || disk.blocks === 0) return;
    const { walBytes, snapshotBytes } = this.#storage.stats();
    this.freeBytes = disk.bavail * disk.bsize;
    this.usableBytes = this.freeBytes + walBytes + snapshotBytes;
  }
}
