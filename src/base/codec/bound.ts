/**
 * The size of an internal window, queue or step. Ordinary loads rarely reach it, so the code behind it rarely runs. The
 * simulator therefore makes it tiny in some runs. The linter lets nothing else change it. Read `value` at each use.
 */
export interface Bound {
  readonly value: number;
}

const BOUNDS = new Map<string, { value: number; readonly usual: number; readonly least: number }>();

/** Declares a `Bound`. `least` is the smallest value with which the code must still be correct and make progress. */
export function bound(name: string, usual: number, least = 1): Bound {
  if (BOUNDS.has(name)) throw new RangeError(`two bounds are named ${name}`);
  const made = { value: usual, usual, least };
  BOUNDS.set(name, made);
  return made;
}

/** Gives all bounds of this thread the values that `choose` returns, until `run` ends. Only for simulations. */
export async function withBounds<T>(
  choose: (name: string, usual: number, least: number) => number,
  run: () => Promise<T>,
): Promise<T> {
  for (const [name, each] of BOUNDS) each.value = choose(name, each.usual, each.least);
  try {
    return await run();
  } finally {
    for (const each of BOUNDS.values()) each.value = each.usual;
  }
}
