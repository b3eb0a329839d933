/**
 * The versions of the store's state that this release understands. A new cluster starts with `first`. A log entry
 * raises its state once all members understand a later version (rule 25a, rolling updates).
 *
 * The object is not frozen, because test/support/next-release adds a version to it.
 */
export const STATE_VERSIONS: { readonly first: number; readonly newest: number } = { first: 1, newest: 1 };

/** The key-value store's name and versions as a state machine. Data directories and peer handshakes carry the name. */
export const STORE_IDENTITY = { name: "store", versions: STATE_VERSIONS };

/**
 * The format of a data directory, and of a backup. All others are refused. Until a release is tagged, formats change in
 * place: raise both numbers whenever the same bytes would get another meaning.
 */
export const DIRECTORY_FORMAT = 17;
export const BACKUP_FORMAT = 15;
