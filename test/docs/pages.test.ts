import { existsSync, globSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { describe, expect, it } from "vitest";
import { ROOT } from "../support/paths.ts";

const MAX_COLUMNS = 120;
const MAX_CELL = 110;
/** A folder with more files than this needs a README that says which one to open. */
const MAX_FILES_WITHOUT_README = 10;

const IGNORED = new Set(["node_modules", "dist", ".git", ".synod", ".history"]);

function files(pattern: string): string[] {
  return globSync(pattern, { cwd: ROOT, exclude: (path) => IGNORED.has(path.split("/").at(-1) ?? "") }).sort();
}

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

/** `path:line: text` for every line of `kind` that is too long. A URL cannot be broken, so it does not count. */
function longLines(paths: readonly string[], kind = /^/): string[] {
  return paths.flatMap((path) =>
    read(path)
      .split("\n")
      .map((line, index) => ({ line: line.replaceAll(/https?:\/\/[^\s)"'`]+/g, ""), place: `${path}:${index + 1}` }))
      .filter(({ line }) => [...line].length > MAX_COLUMNS && kind.test(line))
      .map(({ line, place }) => `${place}: ${line.trim().slice(0, 60)}…`),
  );
}

/** The page without its code blocks, whose lines are neither headings, tables nor links. */
const withoutCode = (text: string): string => text.replaceAll(/^( *)(`{3,}|~{3,}).*?^\1\2 *$/gms, "");

/** The anchors that GitHub gives to the headings of a page. */
function anchorsOf(path: string): Set<string> {
  const anchors = new Set<string>();
  for (const [, heading = ""] of withoutCode(read(path)).matchAll(/^#{1,6} +(.+?) *$/gm)) {
    const text = heading.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, "$1").toLowerCase();
    const slug = text.replaceAll(/[^\p{L}\p{N} _-]/gu, "").replaceAll(" ", "-");
    let anchor = slug;
    for (let copy = 1; anchors.has(anchor); copy++) anchor = `${slug}-${copy}`;
    anchors.add(anchor);
  }
  return anchors;
}

function brokenLinks(path: string): string[] {
  const text = withoutCode(read(path)).replaceAll(/`[^`]*`/g, "");
  const targets = [...text.matchAll(/\]\(([^)\s]+)\)/g)].map(([, target = ""]) => target);
  return targets.filter((target) => {
    if (/^[a-z]+:/.test(target)) return false;
    const [file = "", anchor] = target.split("#");
    const linked = file === "" ? path : relative(ROOT, join(ROOT, dirname(path), file));
    if (!existsSync(join(ROOT, linked))) return true;
    return anchor !== undefined && linked.endsWith(".md") && !anchorsOf(linked).has(anchor);
  });
}

describe("documentation", () => {
  const pages = files("**/*.md");

  it(`has no line above ${MAX_COLUMNS} columns`, () => {
    expect(longLines(pages)).toEqual([]);
  });

  it("has no paragraphs in table cells", () => {
    const long = pages.flatMap((path) =>
      withoutCode(read(path))
        .split("\n")
        .filter((line) => line.startsWith("|"))
        .flatMap((line) => line.split(/(?<!\\)\|/).map((cell) => cell.trim()))
        .filter((cell) => cell.length > MAX_CELL && !/^[-:]+$/.test(cell))
        .map((cell) => `${path}: ${cell.slice(0, 60)}…`),
    );
    expect(long).toEqual([]);
  });

  it("has no broken links", () => {
    const broken = pages.flatMap((path) => brokenLinks(path).map((target) => `${path}: ${target}`));
    expect(broken).toEqual([]);
  });

  it("names only files that exist", () => {
    const missing = pages.flatMap((path) =>
      [...read(path).matchAll(/`((?:src|test|docs|helm|k8s|bench|bin|scripts)\/[\w./-]+\.[a-z]+)`/g)]
        .map(([, file = ""]) => file)
        .filter((file) => !file.includes("NAME") && !existsSync(join(ROOT, file)))
        .map((file) => `${path}: ${file}`),
    );
    expect(missing).toEqual([]);
  });
});

describe("source code", () => {
  /** The formatter takes care of code. */
  const COMMENT = /^\s*(\/\/|\/?\*)/;

  it(`has no comment above ${MAX_COLUMNS} columns`, () => {
    expect(longLines(files("**/*.ts"), COMMENT)).toEqual([]);
  });

  it("has a README in every large folder", () => {
    const folders = new Set(files("{src,test,bench}/**/*.{ts,txt}").map((path) => dirname(path)));
    const lost = [...folders].filter((folder) => {
      const names = readdirSync(join(ROOT, folder));
      const sources = names.filter((name) => /\.(ts|txt)$/.test(name));
      return sources.length > MAX_FILES_WITHOUT_README && !names.includes("README.md");
    });
    expect(lost).toEqual([]);
  });
});
