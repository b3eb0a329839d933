/** For files that only inform. A full or failing disk must not end the manager, because its nodes would end with it. */
export function bestEffort(write: () => unknown): void {
  try {
    write();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
  }
}
