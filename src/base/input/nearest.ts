/**
 * Names that users bring from other stores or from our responses, and the field that they usually mean. The closest
 * spelling would suggest the wrong field.
 */
const USUALLY_MEANS: ReadonlyMap<string, string> = new Map([
  ["when", "if"],
  ["compare", "if"],
  ["success", "then"],
  ["failure", "else"],
  ["modRevision", "prevRevision"],
  ["revision", "prevRevision"],
  ["ttl", "lease"],
  ["ttlMs", "lease"],
  ["expireIn", "ttlMs"],
]);

/** The known name that was probably meant. Undefined if more than half of the letters would have to change. */
export function nearest(name: string, known: readonly string[]): string | undefined {
  const usual = USUALLY_MEANS.get(name);
  const distances = known.map((each) => editDistance(name.toLowerCase(), each.toLowerCase()));
  const least = Math.min(...distances);
  const closest = known[distances.indexOf(least)];
  if (usual !== undefined && known.includes(usual) && closest?.startsWith(name) !== true) return usual;
  return closest !== undefined && 2 * least <= Math.max(name.length, closest.length) ? closest : undefined;
}

/** The Levenshtein distance: how many characters must be inserted, deleted or replaced. */
export function editDistance(from: string, to: string): number {
  let above = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let line = 0; line < from.length; line++) {
    const row = [line + 1];
    for (let column = 0; column < to.length; column++) {
      const replaced = (above[column] as number) + (from[line] === to[column] ? 0 : 1);
      row.push(Math.min(replaced, (above[column + 1] as number) + 1, (row[column] as number) + 1));
    }
    above = row;
  }
  return above[to.length] as number;
}
