/**
 * The versions of the store's state that this release understands. A new cluster starts with `first`. A log entry
 * raises its state once all members understand a later version (rule 25a, rolling updates). Version 2 records the time
 * and the author of each write.
 *
 * The object is not frozen, because test/support/next-release changes it.
 */
export const STATE_VERSIONS: { readonly first: number; readonly newest: number } = { first: 1, newest: 2 };

/** The key-value store's name and versions as a state machine. Data directories and peer handshakes carry the name. */
export const STORE_IDENTITY = { name: "store", versions: STATE_VERSIONS };

/**
 * The formats in which this release writes a data directory and a backup. It refuses a format that it does not know.
 * Raise both numbers whenever the same bytes would get another meaning.
 *
 * The data that users stored must open whole in every later release, unchanged or through tested migrations. So a
 * higher number needs code that still reads each released format, from directory format 17 and backup format 15 of
 * release 0.1.0 on. docs/reference/stability.md has this promise, and those on programs and defaults.
 */
export const DIRECTORY_FORMAT = 17;
export const BACKUP_FORMAT = 15;
