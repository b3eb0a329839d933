/**
 * Ignores file system errors, for informational files such as logs. A full or failing disk must not end the manager,
 * because its nodes would end with it.
 */
export function bestEffort(write: () => unknown): void {
  try {
    write();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
  }
}
