const CHUNK_SHIFT = 12;
const CHUNK_LENGTH = 1 << CHUNK_SHIFT;
const CHUNK_MASK = CHUNK_LENGTH - 1;

/** A list of 32-bit numbers that default to 0. It grows in small chunks, so growing never copies. */
export class Column {
  readonly #chunks: Uint32Array[] = [];

  get bytes(): number {
    return this.#chunks.length * CHUNK_LENGTH * 4;
  }

  /** The number at `index`. Its chunk must exist: `set` must have been called for that chunk or a later one. */
  get(index: number): number {
    return (this.#chunks[index >>> CHUNK_SHIFT] as Uint32Array)[index & CHUNK_MASK] as number;
  }

  set(index: number, value: number): void {
    const chunk = index >>> CHUNK_SHIFT;
    while (chunk >= this.#chunks.length) this.#chunks.push(new Uint32Array(CHUNK_LENGTH));
    (this.#chunks[chunk] as Uint32Array)[index & CHUNK_MASK] = value;
  }
}
