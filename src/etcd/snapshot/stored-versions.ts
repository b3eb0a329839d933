import { FORGOTTEN, type StoredVersion } from "../../store/records.ts";

/**
 * The versions that etcd keeps after a compaction at `compactRevision`, each with its index in its revision.
 *
 * Below `compactRevision`, synod no longer knows the order of a revision's changes. The remaining ones are numbered in
 * key order, which is the same on all members.
 */
export function* storedVersions(
  versions: Iterable<StoredVersion>,
  compactRevision: number,
): Generator<readonly [version: StoredVersion, index: number], void, undefined> {
  let [revision, index] = [0, 0];
  for (const version of versions) {
    if (version.record?.version === FORGOTTEN.version) continue;
    index = version.revision === revision ? index + 1 : 0;
    ({ revision } = version);
    if (version.replacedAt > compactRevision) yield [version, index];
  }
}
