import type { StoredVersion } from "../../store/records.ts";
import { KEYS_PER_STEP, type Steps } from "../../store/steps.ts";
import type { FrozenStore } from "../../store/mvcc/frozen-store.ts";
import { encodeVersion } from "./records.ts";
import { storedVersions } from "./stored-versions.ts";

const CASTAGNOLI = 0x82f63b78;
const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let value = byte;
  for (let bit = 0; bit < 8; bit++) value = value & 1 ? (value >>> 1) ^ CASTAGNOLI : value >>> 1;
  return value;
});

/**
 * etcd's HashKV at a readable revision: the CRC-32C of the `key` bucket up to that revision.
 *
 * Of the versions up to the compaction, etcd hashes those that are still current at `revision`. If no key exists at
 * `revision`, it hashes all of them except deletes.
 */
export function* hashKeys(store: FrozenStore, revision: number): Steps<number> {
  const { compactRevision } = store;
  const versions = yield* store.inRevisionOrder();
  const hasKeys = yield* hasKeysAt(versions, revision);
  let hash = crc32c(Buffer.from("key"), 0);
  for (const [version, index] of storedVersions(versions, compactRevision)) {
    if (version.revision > revision) break;
    yield;
    const isGone = version.record === null || (hasKeys && version.replacedAt <= revision);
    if (version.revision <= compactRevision && isGone) continue;
    const { key, value } = encodeVersion(version, index);
    hash = crc32c(value, crc32c(key, hash));
  }
  return hash;
}

function* hasKeysAt(versions: Iterable<StoredVersion>, at: number): Steps<boolean> {
  let seen = 0;
  for (const { revision, replacedAt, record } of versions) {
    if (record !== null && revision <= at && at < replacedAt) return true;
    if (++seen % KEYS_PER_STEP.value === 0) yield;
  }
  return false;
}

function crc32c(bytes: Uint8Array, seed: number): number {
  let value = ~seed;
  for (let at = 0; at < bytes.length; at++)
    value = (TABLE[(value ^ (bytes[at] as number)) & 0xff] as number) ^ (value >>> 8);
  return ~value >>> 0;
}
