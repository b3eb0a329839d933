import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import { ROOT } from "../programs.ts";

export interface Addresses {
  /** The path of the site on its host, with a slash at both ends. */
  readonly base: string;
  /** The repository's URL on GitHub, if it has one. */
  readonly repository?: string | undefined;
}

export const HOME = "site/home.md";
export const CONTENTS = "docs/README.md";
const SLUGS: Readonly<Record<string, string>> = { [HOME]: "index", [CONTENTS]: "contents", "README.md": "about" };

/** The slides are Markdown for reveal.js. */
export const isPage = (path: string): boolean => path.endsWith(".md") && path !== "docs/talk/talk.md";

export const slugOf = (page: string): string =>
  SLUGS[page] ?? page.replaceAll(/^docs\/|(\/README)?\.md$/g, "").toLowerCase();

/** The file that a link in `page` names. A directory stands for its README, as on GitHub. */
export function linkedFile(page: string, link: string): string {
  const path = posix.join(posix.dirname(page), link).replace(/\/$/, "");
  if (!existsSync(join(ROOT, path))) throw new Error(`${page} links to ${link}, which does not exist.`);
  return existsSync(join(ROOT, path, "README.md")) ? posix.join(path, "README.md") : path;
}

/** Where the site keeps its copy of a file that is no page. Null if it needs none. */
export function copyOf(path: string, { repository }: Addresses): string | null {
  // Web servers hide names that start with a dot.
  const copy = `files/${path}`.replaceAll("/.", "/");
  if (/\.(svg|png|gif|webp)$|openapi\.json$/.test(path)) return copy;
  return repository === undefined ? `${copy}.txt` : null;
}

export function urlOf(path: string, addresses: Addresses): string {
  if (path === HOME) return addresses.base;
  if (isPage(path)) return `${addresses.base}${slugOf(path)}/`;
  const copy = copyOf(path, addresses);
  return copy === null ? `${addresses.repository}/blob/HEAD/${path}` : addresses.base + copy;
}

/** Code comes first, so that nothing in it counts as a link. */
const CODE_OR_LINK = /(`+)[^]*?\1|(?<=\]\(|\b(?:src|srcset|href)="|^\[[^\]^\n]+\]: )(?![a-z]+:)([^\s)"#]+)/gm;

/** Replaces the path of each relative link, and keeps its anchor. */
export function mapLinks(markdown: string, replace: (link: string) => string): string {
  return markdown.replaceAll(CODE_OR_LINK, (all, _ticks, link?: string) => (link === undefined ? all : replace(link)));
}
