import type { Steps } from "../../store/steps.ts";
import {
  BUCKET_BYTES,
  ELEMENT_BYTES,
  type Entry,
  FORMAT_VERSION,
  IS_BUCKET,
  KIND,
  MAGIC,
  META,
  metaChecksum,
  NODE,
} from "./bolt-format.ts";

const PAGE_BYTES = 4096;
/**
 * The target size of a B+ tree leaf. Using several pages wastes less space on padding. bbolt splits such a leaf when it
 * modifies it.
 */
const LEAF_BYTES = 8 * PAGE_BYTES;
/** With etcd's keys, a branch with this many children fits into a page. */
const MAX_CHILDREN = 100;
const FREE_LIST_PAGE = 2;
const NO_BYTES = Buffer.alloc(0);

/** The entries of each bucket, sorted by key. Each function is called twice and must return the same entries. */
export type Buckets = Readonly<Record<string, () => Iterable<Entry>>>;

/** A file whose size is known, and whose bytes are produced on demand. */
export interface StreamedFile {
  readonly size: number;
  /** Each chunk holds up to 32 KiB, or a single larger value. The caller may keep the chunks. */
  readonly chunks: Iterable<Buffer>;
}

/** An entry of a B+ tree node. In a branch node, `child` is a page number and the value is empty. */
interface Element extends Entry {
  readonly child?: number;
  readonly flags?: number;
}

interface TreeNode {
  readonly page: number;
  readonly pages: number;
  readonly kind: number;
  readonly elements: readonly Element[];
}

type Nodes<Result> = Generator<TreeNode, Result, undefined>;

/** Writes a bbolt file sequentially. The first page points to the last, so a dry run measures the file first. */
export function* writeBolt(buckets: Buckets): Steps<StreamedFile> {
  let [root, pages] = [0, 0];
  for (const node of new Layout().file(buckets)) {
    [root, pages] = [node.page, node.page + node.pages];
    yield;
  }
  return { size: pages * PAGE_BYTES, chunks: chunksOf(buckets, root, pages) };
}

function* chunksOf(buckets: Buckets, root: number, pages: number): Generator<Buffer, void, undefined> {
  for (const page of [0, 1]) yield encodeMeta(page, root, pages);
  for (const node of new Layout().file(buckets)) yield encodeNode(node);
}

/** Assigns pages to nodes, children before their parents. It keeps one key for each leaf. */
class Layout {
  #nextPage = FREE_LIST_PAGE;

  /** Yields all nodes of the file in page order. The last one is the root. */
  *file(buckets: Buckets): Nodes<void> {
    yield* this.#place(KIND.freeList, []);
    const roots: Element[] = [];
    for (const [name, entries] of Object.entries(buckets)) {
      const value = Buffer.alloc(BUCKET_BYTES);
      value.writeBigUInt64LE(BigInt(yield* this.#tree(entries())));
      roots.push({ key: Buffer.from(name), value, flags: IS_BUCKET });
    }
    yield* this.#tree(roots.sort((one, other) => one.key.compare(other.key)));
  }

  /** Returns the page of the tree's root. */
  *#tree(entries: Iterable<Element>): Nodes<number> {
    let level: Element[] = [];
    for (const leaf of fillLeaves(entries)) level.push(yield* this.#place(KIND.leaf, leaf));
    while (level.length > 1) {
      const branches = splitEvenly(level);
      level = [];
      for (const children of branches) level.push(yield* this.#place(KIND.branch, children));
    }
    return level[0]?.child as number;
  }

  /** Returns the element that points to this node from its parent. */
  *#place(kind: number, elements: readonly Element[]): Nodes<Element> {
    const page = this.#nextPage;
    const pages = Math.ceil(elements.reduce<number>((sum, each) => sum + sizeOf(each), NODE.elements) / PAGE_BYTES);
    this.#nextPage += pages;
    yield { page, pages, kind, elements };
    return { key: elements[0]?.key ?? NO_BYTES, value: NO_BYTES, child: page };
  }
}

/** Groups entries into leaves of about `LEAF_BYTES`. An empty tree gets one empty leaf. */
function* fillLeaves(entries: Iterable<Element>): Generator<Element[], void, undefined> {
  let leaf: Element[] = [];
  let bytes = 0;
  for (const entry of entries) {
    if (leaf.length > 0 && NODE.elements + bytes + sizeOf(entry) > LEAF_BYTES) {
      yield leaf;
      [leaf, bytes] = [[], 0];
    }
    leaf.push(entry);
    bytes += sizeOf(entry);
  }
  yield leaf;
}

/** Splits evenly, because bbolt would crash when deleting keys under a branch with a single child. */
function splitEvenly(children: readonly Element[]): Element[][] {
  const length = Math.ceil(children.length / MAX_CHILDREN);
  const startOf = (index: number): number => Math.floor((index * children.length) / length);
  return Array.from({ length }, (_, index) => children.slice(startOf(index), startOf(index + 1)));
}

function sizeOf({ key, value }: Entry): number {
  return ELEMENT_BYTES + key.length + value.length;
}

function encodeNode({ page, pages, kind, elements }: TreeNode): Buffer {
  const node = Buffer.alloc(pages * PAGE_BYTES);
  node.writeBigUInt64LE(BigInt(page), NODE.page);
  node.writeUInt16LE(kind, NODE.kind);
  node.writeUInt16LE(elements.length, NODE.count);
  node.writeUInt32LE(pages - 1, NODE.furtherPages);
  let at: number = NODE.elements;
  let data = at + elements.length * ELEMENT_BYTES;
  for (const { key, value, child, flags = 0 } of elements) {
    const words =
      child === undefined ? [flags, data - at, key.length, value.length] : [data - at, key.length, child, 0];
    for (const word of words) at = node.writeUInt32LE(word, at);
    node.set(key, data);
    node.set(value, data + key.length);
    data += key.length + value.length;
  }
  return node;
}

function encodeMeta(page: number, root: number, pages: number): Buffer {
  const meta = encodeNode({ page, pages: 1, kind: KIND.meta, elements: [] });
  meta.writeUInt32LE(MAGIC, META.magic);
  meta.writeUInt32LE(FORMAT_VERSION, META.version);
  meta.writeUInt32LE(PAGE_BYTES, META.pageBytes);
  meta.writeBigUInt64LE(BigInt(root), META.root);
  meta.writeBigUInt64LE(BigInt(FREE_LIST_PAGE), META.freeList);
  meta.writeBigUInt64LE(BigInt(pages), META.pages);
  meta.writeBigUInt64LE(BigInt(page), META.transaction);
  meta.writeBigUInt64LE(metaChecksum(meta), META.checksum);
  return meta;
}
