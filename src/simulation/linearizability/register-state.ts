import { changesState, type Step, type Unseen } from "./key-history.ts";

/** Stands for a revision that an unseen write created and that no operation mentions. */
export const UNNAMED = -1;

/** The state of a register at one point of a linearization, as far as the search knows it. */
export interface RegisterState {
  /**
   * The register's mod revision. 0 if the key is absent. `UNNAMED` if a write with an unknown outcome created the
   * revision, and no operation mentions it.
   */
  readonly revision: number;
  /** Lower bound of this key's newest revision. The next write must have a higher one. */
  readonly floor: number;
  readonly putsUsed: number;
  readonly createsUsed: number;
  readonly deletesUsed: number;
}

export const ABSENT: RegisterState = { revision: 0, floor: 0, putsUsed: 0, createsUsed: 0, deletesUsed: 0 };

/** Whether an atomic register would allow this operation. */
export function allows(state: RegisterState, step: Step): boolean {
  if (changesState(step) && step.revision <= state.floor) return false;
  switch (step.is) {
    case "saw":
      return state.revision === step.revision;
    case "saw-absent":
      return state.revision === 0;
    case "refused":
      return state.revision !== step.prevRevision;
    case "put":
      return true;
    case "cas":
      return state.revision === step.prevRevision;
    case "delete":
      return step.prevRevision === null ? state.revision !== 0 : state.revision === step.prevRevision;
  }
}

export function after(state: RegisterState, step: Extract<Step, { is: "put" | "cas" | "delete" }>): RegisterState {
  return { ...state, revision: step.is === "delete" ? 0 : step.revision, floor: step.revision };
}

/**
 * The states that unseen writes called no later than `untilNs` can lead to, except those that no linearization needs.
 *
 * An unseen write has an unknown outcome, and no read returned its value. It may take effect at any time after its
 * call, or never. It matters only because other operations notice that the key is present or absent.
 *
 * Take a linearization with an unseen write U, directly followed by an operation X. Assume that X was also possible
 * before U:
 *
 * - X only observes: swap them. U can take effect arbitrarily late, so it moves to the end, where it can be left out.
 * - X is a put or a delete: the state after X is the same without U, so leave U out. The floor is then lower or equal,
 *   which forbids nothing.
 * - X is conditional: impossible. X names the revision both before and after U, but U creates a new revision. If X
 *   requires absence, U left an absent register absent, so it did nothing.
 *
 * So an unseen write is needed only directly before an operation that is impossible without it, or before another
 * unseen write. Of two unseen writes in a row, the first can be left out, with two exceptions. Either the first is a
 * delete and the second requires absence. Or the second is a compare-and-delete of the revision that the first just
 * created, on a register that was present before. The other cases:
 *
 * - put, put: has the same result as the second put alone.
 * - put, delete: equivalent to the delete alone on a present register, and to a no-op on an absent one.
 * - any write, then a compare-and-set of the revision just created: a put or create could take the second one's place.
 *
 * Of three in a row, the first two or the last two can always be replaced by fewer. One write, or a delete and a
 * create, makes the key present. A delete, or a write and the compare-and-delete of its revision, makes it absent.
 *
 * It does not matter which of several equal writes is used: once available, an unseen write stays available, and nobody
 * saw its value. So puts, creates and deletes are counted, earliest first. A conditional write that requires a revision
 * above 0 works only at that revision, which never returns, so it needs no count and is used first. A create works only
 * where a put would as well, so it is used before a put.
 *
 * The revision of an unseen write can be anything above the floor. It is either one that a conditional operation names
 * (a ghost) or any other.
 */
export function reachable(
  state: RegisterState,
  unseen: Unseen,
  untilNs: number,
  ghosts: readonly number[],
): RegisterState[] {
  const reached: RegisterState[] = [];
  const { revision } = state;
  const createAvailable = available(unseen.creates, state.createsUsed, untilNs);
  const becomePresent = (from: RegisterState): void => {
    reached.push({ ...from, revision: UNNAMED, floor: from.floor + 1 });
    for (const ghost of ghosts) if (ghost > from.floor) reached.push({ ...from, revision: ghost, floor: ghost });
  };

  if (revision === 0 && createAvailable) becomePresent({ ...state, createsUsed: state.createsUsed + 1 });
  else {
    const overwritten = overwrite(state, unseen, untilNs);
    if (overwritten !== null) becomePresent(overwritten);
  }
  if (revision === 0) return reached;

  const deleted = remove(state, unseen, untilNs);
  if (deleted !== null) {
    const absent = { ...deleted, revision: 0, floor: deleted.floor + 1 };
    reached.push(absent);
    if (createAvailable) becomePresent({ ...absent, createsUsed: absent.createsUsed + 1 });
  }
  return reached.concat(overwrittenAndRemoved(state, unseen, untilNs, ghosts));
}

/** The cost of overwriting the register with an unseen write, whatever it holds. Null if no such write is available. */
function overwrite(state: RegisterState, unseen: Unseen, untilNs: number): RegisterState | null {
  if (state.revision > 0 && isNamed(unseen.casByRevision, state.revision, untilNs)) return state;
  return available(unseen.puts, state.putsUsed, untilNs) ? { ...state, putsUsed: state.putsUsed + 1 } : null;
}

/** The cost of deleting a present register with an unseen delete. Null if no such delete is available. */
function remove(state: RegisterState, unseen: Unseen, untilNs: number): RegisterState | null {
  if (state.revision > 0 && isNamed(unseen.cadByRevision, state.revision, untilNs)) return state;
  return available(unseen.deletes, state.deletesUsed, untilNs)
    ? { ...state, deletesUsed: state.deletesUsed + 1 }
    : null;
}

/** Makes the key absent with an unseen write and the compare-and-delete of the revision that it created. */
function overwrittenAndRemoved(
  state: RegisterState,
  unseen: Unseen,
  untilNs: number,
  ghosts: readonly number[],
): RegisterState[] {
  const overwritten = overwrite(state, unseen, untilNs);
  if (overwritten === null) return [];
  const removed = ghosts.filter((ghost) => ghost > state.floor && isNamed(unseen.cadByRevision, ghost, untilNs));
  return removed.map((ghost) => ({ ...overwritten, revision: 0, floor: ghost + 1 }));
}

const available = (times: readonly number[], used: number, untilNs: number): boolean =>
  (times[used] ?? Infinity) <= untilNs;
const isNamed = (byRevision: ReadonlyMap<number, number>, revision: number, untilNs: number): boolean =>
  (byRevision.get(revision) ?? Infinity) <= untilNs;
