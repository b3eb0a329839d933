import type { RegisterState } from "./register-state.ts";

/**
 * Search positions that were fully explored. A position consists of the operations left to place and the register's
 * revision. Its cost is the revision floor and the number of unseen writes used so far. Reaching a position at a higher
 * cost opens no new continuations, so only the cheapest visits are kept.
 */
export class DeadEnds {
  readonly #costs = new Map<string, RegisterState[]>();

  /** Records a visit. Returns false if an earlier visit cost no more, so that this one can be skipped. */
  visit(position: string, state: RegisterState): boolean {
    const known = this.#costs.get(position);
    if (known === undefined) this.#costs.set(position, [state]);
    else if (known.some((other) => costsNoMore(other, state))) return false;
    else this.#costs.set(position, [...known.filter((other) => !costsNoMore(state, other)), state]);
    return true;
  }
}

const costsNoMore = (one: RegisterState, other: RegisterState): boolean =>
  one.floor <= other.floor &&
  one.putsUsed <= other.putsUsed &&
  one.createsUsed <= other.createsUsed &&
  one.deletesUsed <= other.deletesUsed;
