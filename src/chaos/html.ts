/** Text that is safe to put into a document. */
export interface Html {
  readonly source: string;
}

type Part = string | number | Html | readonly Part[];

/** A template that escapes its strings, rounds its numbers to a tenth, and joins its lists. */
export function markup(literals: TemplateStringsArray, ...parts: readonly Part[]): Html {
  return { source: String.raw({ raw: literals }, ...parts.map(sourceOf)) };
}

function sourceOf(part: Part): string {
  if (typeof part === "number") return String(Math.round(10 * part) / 10);
  if (typeof part === "string") return part.replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
  return "source" in part ? part.source : part.map(sourceOf).join("");
}
