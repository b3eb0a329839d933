import { DecodeError } from "../../base/codec/byte-reader.ts";
import {
  BUCKET_BYTES,
  ELEMENT_BYTES,
  type Entry,
  FORMAT_VERSION,
  KIND,
  MAGIC,
  META,
  metaChecksum,
  NODE,
} from "./bolt-format.ts";

/** The page sizes that we accept, because bbolt uses that of the machine that created the file. */
const PAGE_SIZES = [4096, 8192, 16384, 32768, 65536];
/** A larger B+ tree node counts as corrupt, because a leaf that spans several pages holds only a few values. */
const MAX_NODE_BYTES = 64 * 1024 * 1024;
const MAX_DEPTH = 32;

/** A file that can be read at any position. */
export interface ByteSource {
  readonly size: number;
  /** Returns exactly `length` bytes, which must not change afterward. The range is always inside the file. */
  read(position: number, length: number): Buffer;
}

/** Reads a bbolt file. It holds one node for each level of a tree. Throws `DecodeError` if the file is corrupt. */
export class BoltReader {
  readonly #source: ByteSource;
  readonly #pageBytes: number;
  readonly #pages: number;
  readonly #root: number;

  constructor(source: ByteSource) {
    const meta = newestMeta(source);
    this.#source = source;
    this.#pageBytes = meta.readUInt32LE(META.pageBytes);
    this.#pages = u64(meta, META.pages);
    this.#root = u64(meta, META.root);
    if (this.#pages * this.#pageBytes > source.size) throw new DecodeError("its end is missing");
  }

  has(bucket: string): boolean {
    return this.#find(bucket) !== null;
  }

  /** The entries of a bucket, sorted by key. A missing bucket has none. */
  *entries(bucket: string): Generator<Entry, void, undefined> {
    const root = this.#find(bucket);
    if (root !== null) yield* this.#sorted(root);
  }

  /** The root node of a bucket. */
  #find(name: string): Buffer | null {
    for (const { key, value } of this.#sorted(this.#node(this.#root))) {
      if (key.toString("latin1") !== name) continue;
      const bucket = Buffer.from(value);
      const page = u64(part(bucket, 0, BUCKET_BYTES), 0);
      return page === 0 ? bucket.subarray(BUCKET_BYTES) : this.#node(page);
    }
    return null;
  }

  *#sorted(root: Buffer): Generator<Entry, void, undefined> {
    let last: Buffer | null = null;
    for (const leaf of this.#leaves(root, 0, { nodes: this.#pages })) {
      for (const at of elementsOf(leaf)) {
        const start = at + leaf.readUInt32LE(at + 4);
        const key = part(leaf, start, leaf.readUInt32LE(at + 8));
        if (last !== null && last.compare(key) >= 0) throw new DecodeError("its keys are not sorted");
        last = key;
        yield { key, value: part(leaf, start + key.length, leaf.readUInt32LE(at + 12)) };
      }
    }
  }

  /**
   * Yields the leaves below `node`. `budget` limits the visited nodes to the file's number of pages, so that a loop in
   * a corrupt file is detected.
   */
  *#leaves(node: Buffer, depth: number, budget: { nodes: number }): Generator<Buffer, void, undefined> {
    budget.nodes -= 1;
    if (depth > MAX_DEPTH || budget.nodes < 0) throw new DecodeError("its pages form a loop");
    const kind = part(node, 0, NODE.elements).readUInt16LE(NODE.kind);
    if (kind === KIND.leaf) return yield node;
    if (kind !== KIND.branch) throw new DecodeError("a page is neither a leaf nor a branch");
    for (const at of elementsOf(node)) yield* this.#leaves(this.#node(u64(node, at + 8)), depth + 1, budget);
  }

  #node(page: number): Buffer {
    if (page >= this.#pages) throw new DecodeError(`page ${page} is missing`);
    const first = this.#source.read(page * this.#pageBytes, this.#pageBytes);
    const pages = 1 + first.readUInt32LE(NODE.furtherPages);
    if (u64(first, NODE.page) !== page || page + pages > this.#pages || pages * this.#pageBytes > MAX_NODE_BYTES)
      throw new DecodeError(`page ${page} is corrupt`);
    return pages === 1 ? first : this.#source.read(page * this.#pageBytes, pages * this.#pageBytes);
  }
}

/** The newer of bbolt's two metadata pages. Both must be intact, because one alone could be the stale one. */
function newestMeta(source: ByteSource): Buffer {
  const first = readMeta(source, 0);
  const second = readMeta(source, first.readUInt32LE(META.pageBytes));
  return u64(second, META.transaction) > u64(first, META.transaction) ? second : first;
}

function readMeta(source: ByteSource, position: number): Buffer {
  if (position + META.end > source.size) throw new DecodeError("it is too short");
  const meta = source.read(position, META.end);
  if (meta.readUInt32LE(META.magic) !== MAGIC) throw new DecodeError("it is not a bbolt database");
  if (meta.readBigUInt64LE(META.checksum) !== metaChecksum(meta)) throw new DecodeError("its header is corrupt");
  if (meta.readUInt32LE(META.version) !== FORMAT_VERSION || !PAGE_SIZES.includes(meta.readUInt32LE(META.pageBytes)))
    throw new DecodeError("its format is unknown");
  return meta;
}

/** The offsets of a node's elements. */
function elementsOf(node: Buffer): number[] {
  const { length } = part(node, NODE.elements, node.readUInt16LE(NODE.count) * ELEMENT_BYTES);
  return Array.from({ length: length / ELEMENT_BYTES }, (_, index) => NODE.elements + index * ELEMENT_BYTES);
}

function part(node: Buffer, start: number, length: number): Buffer {
  if (start + length > node.length) throw new DecodeError("an entry lies outside its page");
  return node.subarray(start, start + length);
}

function u64(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}
