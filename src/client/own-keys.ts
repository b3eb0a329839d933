import { OWN_MARK } from "../state/own-keys.ts";

export { isOwnKey } from "../state/own-keys.ts";

/** Marks a key as one of synod's own. */
export function ownKey(text: string): string {
  return text + OWN_MARK;
}
