import { statfs } from "node:fs/promises";
import type { ServiceParts } from "./member-service.ts";

/** Measures the disk of the data folder. Both sizes are infinite until the file system has told them. */
export class DiskGauge {
  freeBytes = Infinity;
  /** The free space, plus the space that the log and the newest snapshot take. */
  usableBytes = Infinity;
  readonly #parts: ServiceParts;
  #measuring = false;

  constructor(parts: ServiceParts) {
    this.#parts = parts;
  }

  async measure(): Promise<void> {
    if (this.#measuring) return;
    this.#measuring = true;
    const disk = await statfs(this.#parts.files.folder).catch(() => null);
    this.#measuring = false;
    // Some network file systems report no size.
    if (disk === null || disk.blocks === 0) return;
    const { logBytes, snapshotBytes } = this.#parts.storage.stats();
    this.freeBytes = disk.bavail * disk.bsize;
    this.usableBytes = this.freeBytes + logBytes + snapshotBytes;
  }
}
