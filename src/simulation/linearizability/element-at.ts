/** The element at an index that must exist. Throws RangeError otherwise. */
export function elementAt<T>(from: readonly T[], index: number): T {
  const element = from[index];
  if (element === undefined) throw new RangeError(`no element at ${index}`);
  return element;
}
