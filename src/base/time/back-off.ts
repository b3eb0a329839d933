/** Bounds of an exponential back-off: the initial and the maximum delay. */
export interface BackOffBounds {
  readonly firstMs: number;
  readonly mostMs: number;
}

/**
 * The delay after the given number of consecutive failures, starting at 1. `random`, in [0, 1), shortens it by up to
 * half, so that many clients do not retry at the same moment.
 */
export function backOffMs({ firstMs, mostMs }: BackOffBounds, failures: number, random: number): number {
  const fullMs = Math.min(mostMs, firstMs * 2 ** Math.min(failures - 1, 30));
  return fullMs * (1 - random / 2);
}

/**
 * A time limit that follows the link: twice as long as the last attempt took, within the bounds. So it doubles after a
 * timeout. Under a fixed limit, every attempt on a slightly slower link would fail.
 */
export function nextLimitMs({ firstMs, mostMs }: BackOffBounds, tookMs: number): number {
  return Math.min(mostMs, Math.max(firstMs, Math.ceil(2 * tookMs)));
}
