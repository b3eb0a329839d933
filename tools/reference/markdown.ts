import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../programs.ts";
import { formatted } from "./format.ts";

export const code = (text: string): string => `\`${text}\``;

/** A list. It leaves out empty items. */
export const bullets = (items: readonly string[]): string =>
  items
    .filter((item) => item !== "")
    .map((item) => `- ${item.replaceAll("\n", "\n  ")}`)
    .join("\n");

export const sentence = (text: string): string =>
  text.replace(/^./, (first) => first.toUpperCase()).replace(/\.?$/, ".");

/** Turns plain text into Markdown. Flags and URLs become code, and nothing else may look like markup. */
export function prose(text: string): string {
  return text.replaceAll(/`[^`]*`|(--[a-z][\w-]*|\w+:\/\/[^\s,;)]*[\w/])|([<*])/g, (all, literal, markup) => {
    if (literal !== undefined) return code(all);
    return markup === undefined ? all : `\\${all}`;
  });
}

export function page(title: string, source: string, parts: readonly string[]): Promise<string> {
  const note = `<!-- \`npm run generate reference\` writes this page from ${source}. -->`;
  return formatted("page.md", [`# ${title}`, note, ...parts].join("\n\n"));
}

/** For a page that begins with hand-written text: keeps that text, and replaces everything below it with `parts`. */
export function restOfPage(path: string, source: string, parts: readonly string[]): Promise<string> {
  const note = "<!-- `npm run generate reference` writes the rest of this page";
  const [handWritten] = readFileSync(join(ROOT, path), "utf8").split(note);
  return formatted(path, [handWritten, `${note} from ${source}. -->`, ...parts].join("\n\n"));
}
