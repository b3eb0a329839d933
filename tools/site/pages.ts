import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../programs.ts";
import { lessonList } from "./lessons.ts";
import { type Addresses, HOME, isPage, linkedFile, mapLinks, urlOf } from "./links.ts";

export const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

/** Follows the links from the home page. Returns each page as Starlight needs it, and the other linked files. */
export function collect(addresses: Addresses): { pages: Map<string, string>; files: string[] } {
  const found = new Set([HOME]);
  const pages = new Map<string, string>();
  for (const path of found) {
    if (!isPage(path)) continue;
    const text = mapLinks(read(path), (link) => {
      const file = linkedFile(path, link);
      found.add(file);
      return urlOf(file, addresses);
    })
      .replaceAll(/^```mermaid\n(.*?)^```/gms, (_block, source: string) => diagram(source))
      .replaceAll(/(?<=clone of )(?:the|this) repository/g, (words) => linked(words, addresses.repository))
      .replace("<!-- The site lists the lessons here. -->", () => lessonList(addresses.base));
    pages.set(path, path === HOME ? text : withFrontMatter(path, text));
  }
  return { pages, files: [...found].filter((path) => !isPage(path)) };
}

const linked = (words: string, url: string | undefined): string => (url === undefined ? words : `[${words}](${url})`);

function withFrontMatter(path: string, text: string): string {
  const [heading = "", title] = /^# (.+)\n/m.exec(text) ?? [];
  if (title === undefined) throw new Error(`${path} needs a title, such as "# Backups".`);
  // Notes about the source would crowd the guides out of the search results.
  const fields = {
    title: title.replaceAll("`", ""),
    pagefind: !/^(src|test|bench|tools(?!\/client-package))\//.test(path),
  };
  return `---\n${JSON.stringify(fields)}\n---\n${ranked(path, text.replace(heading, ""))}`;
}

/** Most readers want a guide, so the search ranks the project's records lower. */
function ranked(path: string, text: string): string {
  const isRecord = /^(docs\/(contributing|decisions)\/|CHANGELOG)/.test(path);
  return isRecord ? `<div data-pagefind-weight="0.2">\n\n${text}\n\n</div>` : text;
}

/** site/src/diagrams.js draws it. */
const diagram = (source: string): string =>
  `<figure class="not-content" tabindex="0" data-diagram="${encodeURIComponent(source)}"></figure>`;
