/**
 * How a planted bug is found: by a seed; if there is none, by scenarios; if there are none, by tests in the file that
 * the bug names.
 */
export interface Finding {
  readonly seed: number | null;
  readonly checker: string;
  readonly scenarios: readonly string[];
  readonly tests?: readonly string[];
}
