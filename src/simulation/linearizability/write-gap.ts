export interface Gap {
  readonly lengthMs: number;
  /** The end of the pause in acknowledged writes. */
  readonly endNs: number;
}

/**
 * The longest pause between acknowledged writes that overlaps the interval from `fromNs` to `toNs`. A pause that began
 * earlier counts from its beginning; one that has not ended counts up to `toNs`. All times are nanoseconds on one
 * clock. `acknowledgedNs` need not be sorted.
 */
export function longestGap(acknowledgedNs: readonly number[], fromNs: number, toNs: number): Gap {
  const sorted = acknowledgedNs.filter((time) => time <= toNs).sort((a, b) => a - b);
  const before = sorted.findLast((time) => time <= fromNs) ?? fromNs;
  let longest: Gap = { lengthMs: 0, endNs: before };
  let lastNs = before;
  for (const endNs of [...sorted.filter((time) => time > fromNs), toNs]) {
    const lengthMs = (endNs - lastNs) / 1e6;
    if (lengthMs > longest.lengthMs) longest = { lengthMs, endNs };
    lastNs = endNs;
  }
  return longest;
}
