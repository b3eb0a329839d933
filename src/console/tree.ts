import type { Child, Level } from "./answers.ts";

/** The children that were read so far, for each open folder. */
export type Levels = ReadonlyMap<string, Level>;

export interface TreeRow {
  readonly parent: string;
  readonly depth: number;
  /** The key or folder in this row. Null in the placeholder row for children that have not been read yet. */
  readonly child: Child | null;
  /** The previous sibling's name. A refresh reads from there, so that it finds keys inserted before this row. */
  readonly previous: string;
}

export const UNREAD: Level = { children: [], more: true, keys: 0 };

/** Merges `part`, a fresh page of a folder's children from the name `from` on, into the children already known. */
export function merge(known: Level, from: string, part: Level): Level {
  const last = part.children.at(-1)?.name ?? from;
  const after = part.more ? known.children.filter(({ name }) => name > last) : [];
  return {
    children: [...known.children.filter(({ name }) => name < from), ...part.children, ...after],
    // Ignore `known.more`, because keys may have been added after the known children since they were read.
    more: part.more,
    keys: part.keys,
  };
}

export function rowsOf(levels: Levels, parent: string, depth = 0): TreeRow[] {
  const { children, more } = levels.get(parent) ?? UNREAD;
  return (more ? [...children, null] : children).flatMap((child, index) => {
    const row = { parent, depth, child, previous: children[index - 1]?.name ?? "" };
    return child?.isFolder && levels.has(child.name) ? [row, ...rowsOf(levels, child.name, depth + 1)] : row;
  });
}

/** The reads that refresh these rows of the key tree: for each folder, the name of the child to start at. */
export function readsFor(levels: Levels, rows: readonly TreeRow[]): Map<string, string> {
  const reads = new Map<string, string>();
  for (const { parent, previous, child } of rows) {
    if (!reads.has(parent)) reads.set(parent, previous);
    // Read each open folder too. An empty one has no child rows that would trigger its refresh.
    if (child?.isFolder && levels.has(child.name)) reads.set(child.name, "");
  }
  return reads;
}

/** Opens the folders from `prefix` down to a key. */
export function openedTo(prefix: string, key: string): Levels {
  const folders = Array.from(key.matchAll(/\//g), ({ index }) => key.slice(0, index + 1));
  return new Map([prefix, ...folders].map((name) => [name, UNREAD]));
}
