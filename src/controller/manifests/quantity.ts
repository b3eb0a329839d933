/** The multiplier for each quantity suffix. */
const SUFFIXES: Readonly<Record<string, number>> = {
  "": 1,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  E: 1e18,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
};
/** The divisor for each fractional suffix, as in 700m. Dividing is more exact: 700 / 1e3 is 0.7, 700 * 1e-3 is not. */
const FRACTIONS: Readonly<Record<string, number>> = { m: 1e3, u: 1e6, n: 1e9 };

/** Parses a Kubernetes quantity such as 1Gi, 500m or 1e3; null for any other text. */
export function quantity(text: unknown): number | null {
  const [, digits, suffix = ""] =
    /^([+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)([A-Za-z]{0,2})$/.exec(String(text)) ?? [];
  if (digits === undefined) return null;
  const fraction = FRACTIONS[suffix];
  if (fraction !== undefined) return Number(digits) / fraction;
  const factor = SUFFIXES[suffix];
  return factor === undefined ? null : Number(digits) * factor;
}

/** Whether both are the same amount, whatever their notation. */
export function sameQuantity(one: unknown, other: unknown): boolean {
  const value = quantity(one);
  return value === null ? one === other : value === quantity(other);
}
