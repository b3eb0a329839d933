/**
 * The file format of bbolt, etcd's database. A file consists of pages. Pages 0 and 1 each have a copy of the metadata,
 * which points to a B+ tree of buckets. Each bucket is another B+ tree. A node of a tree takes one or more pages.
 * Numbers are little-endian.
 *
 *     node            page number u64, kind u16, number of elements u16, further pages u32, elements, their bytes
 *     leaf element    flags u32, distance from the element to its key u32, key length u32, value length u32
 *     branch element  distance u32, key length u32, page of the child u64
 *     bucket          root page u64, sequence u64; if the root page is 0, the only leaf follows
 */
export const NODE = { page: 0, kind: 8, count: 10, furtherPages: 12, elements: 16 } as const;
export const KIND = { branch: 1, leaf: 2, meta: 4, freeList: 16 } as const;
export const ELEMENT_BYTES = 16;
export const BUCKET_BYTES = 16;
/** The flag of a leaf element whose value is a bucket. */
export const IS_BUCKET = 1;

/** Offsets in a metadata page. */
export const META = {
  magic: 16,
  version: 20,
  pageBytes: 24,
  root: 32,
  freeList: 48,
  pages: 56,
  transaction: 64,
  checksum: 72,
  end: 80,
} as const;
export const MAGIC = 0xed0cdaed;
export const FORMAT_VERSION = 2;

export interface Entry {
  readonly key: Buffer;
  readonly value: Uint8Array;
}

/** The checksum of a metadata page: FNV-1a with 64 bits. */
export function metaChecksum(page: Buffer): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of page.subarray(META.magic, META.checksum))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}
