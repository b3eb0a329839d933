const PREFIX = "synod-done:";

/** The finished lessons and missions. If the browser's storage is unavailable, they last until the page closes. */
const done = new Set<string>();

export function isDone(path: string): boolean {
  try {
    return done.has(path) || localStorage.getItem(PREFIX + path) !== null;
  } catch {
    return false;
  }
}

export function markDone(path: string): void {
  done.add(path);
  try {
    localStorage.setItem(PREFIX + path, "");
  } catch {
    // Storage is unavailable, so progress is kept only in memory.
  }
}
