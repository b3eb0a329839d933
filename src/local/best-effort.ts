/**
 * Runs `write` and ignores file system errors, for informational files such as logs. A full or failing disk must not
 * end the process that manages a local cluster, because its nodes would end with it.
 */
export function bestEffort(write: () => unknown): void {
  try {
    write();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
  }
}
