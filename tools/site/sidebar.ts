import { CONTENTS, linkedFile, slugOf } from "./links.ts";

export type Entry =
  | { readonly label: string; readonly slug: string }
  | { readonly label: string; readonly collapsed: boolean; readonly items: readonly Entry[] };

/** Each heading of the contents becomes a group, and each item that starts with a link becomes an entry. */
export function sidebarOf(contents: string, level = 2): Entry[] {
  const [own = "", ...sections] = contents.split(`\n${"#".repeat(level)} `);
  const pages = [...own.matchAll(/^- \[([^\]]+)\]\(([^)]+)\)/gm)].map(([, label = "", link = ""]) => ({
    label,
    slug: slugOf(linkedFile(CONTENTS, link)),
  }));
  const groups = sections.map((section, index) => ({
    label: section.slice(0, section.indexOf("\n")),
    collapsed: level > 2 || index > 1,
    items: sidebarOf(section, level + 1),
  }));
  return [...pages, ...groups];
}
