/**
 * One edit of a source file: the only place that matches `replace` becomes `by`. See `find-code.ts` for what matches.
 */
export interface Patch {
  /** Below `src`. */
  readonly file: string;
  readonly replace: string;
  readonly by: string;
}

/**
 * A planted bug: what an author who forgot one rule of the protocol might have written. Assertions that would stop the
 * member at once are removed as well, so that the checkers have to find the harm itself.
 */
export interface Plant {
  readonly name: string;
  /** The rule that it breaks, as `docs/contributing/rules.md` numbers them. */
  readonly rule: string;
  /** The mistake, in one sentence. */
  readonly mistake: string;
  readonly patches: readonly Patch[];
  /** A test file below `test` that fails with the bug. Only for bugs that neither a seed nor a scenario finds. */
  readonly test?: string;
}

/** A bug counts as not found when this many seeds pass with it. The number was fixed before the first search. */
export const MAX_SEEDS = 2_000;
