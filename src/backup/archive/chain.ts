import { byBeginning, byEnd, firstSlot, isBackup, type Piece } from "./piece.ts";

/** Pieces that cover a range of slots without a hole. */
export interface Chain {
  /** Sorted by slot. */
  readonly pieces: readonly Piece[];
  /** The oldest full backup. Every revision from it to `end` can be restored. Without one, none can. */
  readonly start: Piece | undefined;
  readonly end: Piece;
  /** Says what the archive has lost before this chain. Null if it never had those slots, or retention removed them. */
  readonly missing: string | null;
}

/** Splits the pieces of one timeline into chains. The oldest comes first. */
export function linkChains(pieces: readonly Piece[]): Chain[] {
  const groups: { readonly from: number; to: number; readonly pieces: Piece[] }[] = [];
  for (const piece of pieces.toSorted(byBeginning)) {
    let group = groups.at(-1);
    if (group === undefined || firstSlot(piece) > group.to)
      groups.push((group = { from: firstSlot(piece), to: 0, pieces: [] }));
    group.pieces.push(piece);
    group.to = Math.max(group.to, piece.slot);
  }
  // An interrupted prune leaves some segments before the oldest full backup.
  const oldest = groups.findIndex((group) => group.pieces.some(isBackup));
  return groups.slice(Math.max(0, oldest)).map(({ from, pieces }, index, kept) => {
    pieces.sort(byEnd);
    const start = pieces.find(isBackup);
    return { pieces, start, end: pieces.at(-1) as Piece, missing: findMissing(kept[index - 1]?.to, from, start) };
  });
}

/** After a gap, the archiver's next full backup says where the archive had ended. */
function findMissing(previous: number | undefined, from: number, start: Piece | undefined): string | null {
  if (previous === undefined) return start === undefined ? `the full backup before slot ${from + 1}` : null;
  const archived = Math.min(from, start?.afterSlot ?? from);
  return archived > previous ? `the pieces for slots ${previous + 1} to ${archived}` : null;
}

/** Two pieces whose names cannot belong to one timeline. A replay finds the contradictions that names do not show. */
export function findContradiction(chains: readonly Chain[]): readonly [Piece, Piece] | null {
  let last: Piece | undefined;
  for (const piece of chains.flatMap(({ pieces }) => pieces)) {
    if (last && (last.slot === piece.slot ? last.checksum !== piece.checksum : last.revision > piece.revision))
      return [last, piece];
    last = piece;
  }
  return null;
}
