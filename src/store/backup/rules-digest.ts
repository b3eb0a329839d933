import { hash } from "node:crypto";

/** Tells sets of access rules apart. The order of a rule's fields does not count. */
export function digestOfRules(rules: readonly unknown[] | undefined): string {
  return hash("sha256", JSON.stringify(rules?.map((rule) => Object.entries(rule as object).sort()) ?? null));
}
