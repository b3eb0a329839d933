import { SynodError } from "../../base/errors/synod-error.ts";

/** The time, then the start of the digest. */
const NAME = /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ-([0-9a-f]{12})\.backup$/;
const DIGEST_DIGITS = 12;

/** The name of a scheduled backup. Names sort by `atMs`, in milliseconds since 1970. `digest` is in hex. */
export function backupName(atMs: number, digest: string): string {
  const time = new Date(atMs).toISOString().slice(0, 19).replaceAll(":", "-");
  return `${time}Z-${digest.slice(0, DIGEST_DIGITS)}.backup`;
}

/** Whether this is the name of a scheduled backup. Rotation never deletes a file with another name. */
export function isScheduled(name: string): boolean {
  return NAME.test(name);
}

/**
 * Throws `SYNOD_ERR_BAD_BACKUP` if the name belongs to another backup. A restore picks the newest backup by name, so a
 * mix-up would bring back old data unnoticed.
 */
export function requireOwnName(name: string, digest: string): void {
  if (digest.startsWith(NAME.exec(name)?.[1] ?? "")) return;
  throw new SynodError(
    "SYNOD_ERR_BAD_BACKUP",
    `${name} has the name of another backup. To use it anyway, give it a name such as mine.backup.`,
  );
}
