import { DIGEST_DIGITS, isBackup, namePiece, type Piece } from "./piece.ts";

const ROW_NUMBERS = 9;
const BLOCK_ROWS = 1_024;

/**
 * Makes small copies of segments' descriptions. A week of a busy cluster has several hundred thousand. As plain objects
 * with their names, they would take four times the memory, and overflow the heap of a container with 512 MiB.
 */
export class PieceTable {
  readonly #clusters = new Map<string, string>();
  #block = new Float64Array();
  #used = 0;

  /** The fields of the copy are getters, so it cannot be spread. */
  pack(piece: Piece): Piece {
    if (isBackup(piece)) return piece;
    const { name, branch, slot, afterSlot, revision, checksum, atMs, bytes, lateMs } = piece;
    const cluster = this.#clusters.get(piece.cluster) ?? piece.cluster;
    this.#clusters.set(cluster, cluster);
    if (this.#used === this.#block.length) [this.#block, this.#used] = [new Float64Array(BLOCK_ROWS * ROW_NUMBERS), 0];
    const digest = Number.parseInt(name.slice(name.lastIndexOf("-") + 1), 16);
    const at = this.#used;
    this.#block.set([branch, slot, afterSlot, revision, checksum, atMs, bytes, lateMs, digest], at);
    this.#used += ROW_NUMBERS;
    return new PackedSegment(cluster, this.#block, at);
  }
}

class PackedSegment implements Piece {
  readonly cluster: string;
  readonly #block: Float64Array;
  readonly #at: number;

  constructor(cluster: string, block: Float64Array, at: number) {
    this.cluster = cluster;
    this.#block = block;
    this.#at = at;
  }

  get kind(): "segment" {
    return "segment";
  }
  get branch(): number {
    return this.#block[this.#at] as number;
  }
  get slot(): number {
    return this.#block[this.#at + 1] as number;
  }
  get afterSlot(): number {
    return this.#block[this.#at + 2] as number;
  }
  get revision(): number {
    return this.#block[this.#at + 3] as number;
  }
  get checksum(): number {
    return this.#block[this.#at + 4] as number;
  }
  get atMs(): number {
    return this.#block[this.#at + 5] as number;
  }
  get bytes(): number {
    return this.#block[this.#at + 6] as number;
  }
  get lateMs(): number {
    return this.#block[this.#at + 7] as number;
  }
  get name(): string {
    return namePiece(this, (this.#block[this.#at + 8] as number).toString(16).padStart(DIGEST_DIGITS, "0")).name;
  }
}
