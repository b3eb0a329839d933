import { findCode, nearestCode } from "./find-code.ts";
import type { Patch } from "./plant.ts";

/**
 * A source with these patches applied, one after the other. Throws unless each fits exactly once: half a bug proves
 * nothing.
 */
export function patched(source: string, patches: readonly Patch[]): string {
  return patches.reduce((text, patch) => {
    const [place, ...more] = findCode(text, patch.replace);
    if (place === undefined || more.length > 0)
      throw new Error(misfit(text, patch, place === undefined ? 0 : 1 + more.length));
    return text.slice(0, place.from) + patch.by.trim() + text.slice(place.to);
  }, source);
}

function misfit(source: string, { file, replace }: Patch, places: number): string {
  const nearest = places > 0 ? "" : `\nThe most similar code is:\n${nearestCode(source, replace)}`;
  return `src/${file}: a patch must fit exactly one place, and fits ${places}:\n${replace.trim()}${nearest}`;
}
