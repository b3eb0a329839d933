import { globSync } from "node:fs";
import { expect, it } from "vitest";
import { CONTENTS, HOME, isPage, mapLinks, slugOf, urlOf } from "../../../tools/site/links.ts";
import { collect, read } from "../../../tools/site/pages.ts";
import { type Entry, sidebarOf } from "../../../tools/site/sidebar.ts";
import { ROOT } from "../../harness/paths.ts";

const DOCS = globSync("docs/**/*.md", { cwd: ROOT }).filter((path) => isPage(path) && path !== CONTENTS);
const slugsIn = (entry: Entry): string[] => ("slug" in entry ? [entry.slug] : entry.items.flatMap(slugsIn));

it("docs/README.md lists each page once", () => {
  const listed = sidebarOf(read(CONTENTS)).flatMap(slugsIn);
  // These two directories have lists of their own.
  const pages = DOCS.filter((path) => !/^docs\/(decisions|runbooks)\/(?!README)/.test(path));
  expect(pages.filter((path) => listed.filter((slug) => slug === slugOf(path)).length !== 1)).toEqual([]);
});

it("links lead from the home page to each page, and each has its own address", () => {
  const { pages } = collect({ base: "/" });
  expect(DOCS.filter((path) => !pages.has(path))).toEqual([]);
  expect(new Set([...pages.keys()].map(slugOf)).size).toBe(pages.size);
});

it("says where the repository is when it asks for a clone", () => {
  const { pages } = collect({ base: "/", repository: "https://example.com/synod" });
  for (const path of [HOME, "docs/tutorials/first-cluster.md"])
    expect(pages.get(path)).toContain("repository](https://example.com/synod)");
});

it("rewrites relative links, and leaves code, anchors and other sites alone", () => {
  const kept = "[a](#b) [a](https://example.com) `f[0](x)`\n```ts\nf[0](`x`)\n```\n";
  expect(mapLinks(`${kept}[\`a\`](a.md#b) <img src="c.svg">\n[d]: d.md`, (link) => `/${link}`)).toBe(
    `${kept}[\`a\`](/a.md#b) <img src="/c.svg">\n[d]: /d.md`,
  );
});

it("links source files to the repository, and keeps pages and pictures on the site", () => {
  const addresses = { base: "/synod/", repository: "https://example.com" };
  expect(["src/index.ts", "docs/tla/README.md", "docs/a.svg"].map((path) => urlOf(path, addresses))).toEqual([
    "https://example.com/blob/HEAD/src/index.ts",
    "/synod/tla/",
    "/synod/files/docs/a.svg",
  ]);
});
