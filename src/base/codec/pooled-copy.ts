const MAX_POOLED_BYTES = 1024;
const POOL_BYTES = 8 * 1024;

let pool = new Uint8Array(POOL_BYTES);
let used = 0;

/**
 * Copies bytes that are needed only for a short time. Small copies share a buffer, so each can keep 8 KiB in memory.
 */
export function pooledCopy(bytes: Uint8Array): Uint8Array {
  if (bytes.length > MAX_POOLED_BYTES) return bytes.slice();
  if (used + bytes.length > POOL_BYTES) {
    pool = new Uint8Array(POOL_BYTES);
    used = 0;
  }
  pool.set(bytes, used);
  used += bytes.length;
  return pool.subarray(used - bytes.length, used);
}
