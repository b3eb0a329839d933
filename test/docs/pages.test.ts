import { existsSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { describe, expect, it } from "vitest";
import { deleteCommand } from "../../src/controller/plan/volume-advice.ts";
import { ROOT } from "../harness/paths.ts";
import { REPOSITORY_FILES } from "../support/repository-files.ts";

const pages = REPOSITORY_FILES.filter(({ path }) => path.endsWith(".md"));

/** The page without its code blocks, whose lines are neither headings, tables nor links. */
const withoutCode = (text: string): string => text.replaceAll(/^( *)(`{3,}|~{3,}).*?^\1\2 *$/gms, "");

/** The anchors that GitHub gives to the headings of a page. */
function anchorsOf(page: string): Set<string> {
  const anchors = new Set<string>();
  for (const [, heading = ""] of withoutCode(page).matchAll(/^#{1,6} +(.+?) *$/gm)) {
    const text = heading.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, "$1").toLowerCase();
    const slug = text.replaceAll(/[^\p{L}\p{N} _-]/gu, "").replaceAll(" ", "-");
    let anchor = slug;
    for (let copy = 1; anchors.has(anchor); copy++) anchor = `${slug}-${copy}`;
    anchors.add(anchor);
  }
  return anchors;
}

const ANCHORS = new Map(pages.map(({ path, text }) => [path, anchorsOf(text)]));

function brokenLinks(path: string, page: string): string[] {
  const text = withoutCode(page).replaceAll(/`[^`]*`/g, "");
  const targets = [...text.matchAll(/\]\(([^)\s]+)\)/g)].map(([, target = ""]) => target);
  return targets.filter((target) => {
    if (/^[a-z]+:/.test(target)) return false;
    const [file = "", anchor] = target.split("#");
    const linked = file === "" ? path : relative(ROOT, join(ROOT, dirname(path), file));
    if (!existsSync(join(ROOT, linked))) return true;
    return anchor !== undefined && linked.endsWith(".md") && !ANCHORS.get(linked)?.has(anchor);
  });
}

describe("documentation", () => {
  it("has no broken links", () => {
    const broken = pages.flatMap(({ path, text }) => brokenLinks(path, text).map((target) => `${path}: ${target}`));
    expect(broken).toEqual([]);
  });

  it("never leads a reader to the package `synod` on npm, which is not this project", () => {
    const trap = /(from |require\()"synod["/]|npm (install|i|add)( -\S+)* synod(?![\w-]|@npm:)|npx (-y )?synod/;
    expect(pages.filter(({ text }) => trap.test(text)).map(({ path }) => path)).toEqual([]);
  });

  it("names only files that exist", () => {
    const missing = pages.flatMap(({ path, text }) =>
      [...text.matchAll(/`((?:src|test|docs|helm|k8s|bench|bin|tools)\/[\w./-]+\.[a-z]+)`/g)]
        .map(([, file = ""]) => file)
        .filter((file) => !file.includes("NAME") && !existsSync(join(ROOT, file)))
        .map((file) => `${path}: ${file}`),
    );
    expect(missing).toEqual([]);
  });
});

it("the pages delete a cluster's data in the one way that the controller prints", () => {
  const blocks = pages.flatMap(({ text }) => text.match(/(?<=```sh\n).*?(?=\n *```)/gs) ?? []);
  const deleting = blocks.filter((block) => /delete \S*pvc.* (-l|--all)/.test(block));
  expect(deleting).not.toEqual([]);
  for (const block of deleting) {
    const command = deleteCommand({ metadata: { name: block.split("=").at(-1), namespace: "n" } } as never);
    expect(block.replace("|\n ", "|").replaceAll("\n", "; ")).toBe(command.replaceAll(" -n n", ""));
  }
});
