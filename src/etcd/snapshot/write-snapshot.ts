import { createHash } from "node:crypto";
import type { FrozenKeyspace } from "../../store/keyspace.ts";
import type { Steps } from "../../store/steps.ts";
import type { Entry } from "./bolt-format.ts";
import { type StreamedFile, writeBolt } from "./bolt-writer.ts";
import {
  COMPACTION_KEYS,
  DIGEST_BYTES,
  ETCD_STORAGE_VERSION,
  encodeLease,
  encodeRevision,
  encodeVersion,
} from "./records.ts";
import { storedVersions } from "./stored-versions.ts";
import { userBuckets } from "./users.ts";

/** The bbolt buckets that we write empty. `etcdutl snapshot restore` fills in the members. */
const EMPTY_BUCKETS = ["alarm", "cluster", "members", "members_removed"];

/** Encodes the keys, history, leases and users as an etcd snapshot. Keep `keyspace` until the last chunk is read. */
export function* writeSnapshot(keyspace: FrozenKeyspace): Steps<StreamedFile> {
  const { compactRevision } = keyspace.store;
  const versions = yield* keyspace.store.inRevisionOrder();
  const { size, chunks } = yield* writeBolt({
    ...Object.fromEntries(EMPTY_BUCKETS.map((name) => [name, () => []])),
    ...userBuckets(keyspace.auth),
    *key() {
      for (const [version, index] of storedVersions(versions, compactRevision)) yield encodeVersion(version, index);
    },
    lease: () => leaseEntries(keyspace),
    meta: () => metaEntries(compactRevision),
  });
  return { size: size + DIGEST_BYTES, chunks: withDigest(chunks) };
}

/** The entries of the `lease` bucket. bbolt needs them in byte order, in which negative ids come last. */
function* leaseEntries({ leases }: FrozenKeyspace): Generator<Entry, void, undefined> {
  for (const lease of leases) if (lease.id > 0n) yield encodeLease(lease);
  for (const lease of leases) if (lease.id < 0n) yield encodeLease(lease);
}

function metaEntries(compactRevision: number): Entry[] {
  const names = compactRevision === 0 ? [] : COMPACTION_KEYS;
  const compactions = names.map((name) => ({ key: Buffer.from(name), value: encodeRevision(compactRevision) }));
  return [...compactions, { key: Buffer.from("storageVersion"), value: Buffer.from(ETCD_STORAGE_VERSION) }];
}

function* withDigest(chunks: Iterable<Buffer>): Generator<Buffer, void, undefined> {
  const digest = createHash("sha256");
  for (const chunk of chunks) {
    digest.update(chunk);
    yield chunk;
  }
  yield digest.digest();
}
