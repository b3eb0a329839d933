/** An invariant of synod's own code does not hold. The process must stop, because continuing could break agreement. */
export class InvariantError extends Error {
  override name = "InvariantError";
}

/**
 * Checks an invariant. `invariant` says what must hold, such as "slots are applied in order". On a hot path, pass a
 * function if the text is expensive to build. Assertions stay on in production: a stopped member is safe, a wrong one
 * is not.
 */
export function assert(condition: boolean, invariant: string | (() => string)): asserts condition {
  if (condition) return;
  throw new InvariantError(`Invariant violated: ${typeof invariant === "string" ? invariant : invariant()}`);
}

/** Marks a branch that the type system has shown to be impossible. */
export function unreachable(value: never): never {
  throw new InvariantError(`Invariant violated: every case is handled, but not ${JSON.stringify(value)}`);
}
