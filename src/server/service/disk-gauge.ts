import { statfs } from "node:fs/promises";
import type { MemberFolder } from "../../engine/storage/interface.ts";

/** Measures the disk of the data folder. Both sizes are infinite until the file system has told them. */
export class DiskGauge {
  freeBytes = Infinity;
  /** The free space, plus the space that the log and the newest snapshot take. */
  usableBytes = Infinity;
  readonly #folder: string;
  readonly #storage: MemberFolder;
  #measuring = false;

  constructor(folder: string, storage: MemberFolder) {
    this.#folder = folder;
    this.#storage = storage;
  }

  async measure(): Promise<void> {
    if (this.#measuring) return;
    this.#measuring = true;
    const disk = await statfs(this.#folder).catch(() => null);
    this.#measuring = false;
    // Some network file systems report no size.
    if (disk === null || disk.blocks === 0) return;
    const { logBytes, snapshotBytes } = this.#storage.stats();
    this.freeBytes = disk.bavail * disk.bsize;
    this.usableBytes = this.freeBytes + logBytes + snapshotBytes;
  }
}
