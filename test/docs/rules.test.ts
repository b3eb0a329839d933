import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { ROOT } from "../harness/paths.ts";

const PAGE = "docs/contributing/rules.md";

const page = read(PAGE);
const rules = new Map([...page.matchAll(/^### Rule (\d+[a-z]?), (.+)$/gm)].map(([, number, name]) => [number, name]));
const sources = globSync("src/**/*.{ts,md}", { cwd: ROOT });
const others = globSync(
  ["test/**/*.{ts,md,txt}", "docs/**/*.{md,tla}", "docs/scenarios/*.txt", "{bench,tools}/**/*.{ts,md}", "*.md"],
  {
    cwd: ROOT,
    exclude: ["**/node_modules/**", PAGE],
  },
);

function read(file: string): string {
  return readFileSync(join(ROOT, file), "utf8");
}

/** Joins the lines of each paragraph, without comment marks, because a citation may continue on the next line. */
function flatText(file: string): string {
  return read(file)
    .replace(/\n\s*\n/g, " ¶ ")
    .replace(/\s*\n\s*(?:\*|\/\/|#|\(\*)?\s*/g, " ");
}

/** The rules that a file cites, as number and the text that follows it. */
function citations(file: string): { number: string; after: string }[] {
  return [...flatText(file).matchAll(/\brule (\d+[a-z]?)\b(.{0,60})/gi)].map((match) => ({
    number: match[1] as string,
    after: match[2] as string,
  }));
}

/** Whether the text after a number is the rule's exact name, or no name at all. */
function isNamed(after: string, name: string): boolean {
  return (
    !/^, [a-z]/.test(after) || (after.startsWith(`, ${name}`) && /^(?:[);:.,]| ¶|$)/.test(after.slice(name.length + 2)))
  );
}

describe("docs/contributing/rules.md", () => {
  it("has every rule that is cited, with the name that is cited", () => {
    const wrong = [...sources, ...others].flatMap((file) =>
      citations(file)
        .filter(({ number, after }) => !isNamed(after, rules.get(number) ?? "?") || !rules.has(number))
        .map(({ number, after }) => `${file}: rule ${number}${after}`),
    );
    expect(wrong).toEqual([]);
  });

  it("names only files, scenarios, planted bugs and functions that exist", () => {
    const code = sources.map(read).join("\n");
    const planted = JSON.parse(read("tools/plants/findings.json")) as Record<string, unknown>;
    const exists = (name: string): boolean => {
      if (name.includes("/")) return existsSync(join(ROOT, name));
      if (/^[a-z0-9]+(-[a-z0-9]+)+$/.test(name)) return name in planted || existsSync(scenario(name));
      return !/^\w+$/.test(name) || /^[A-Z_]+$/.test(name) || code.includes(name);
    };
    const names = [...page.matchAll(/`([^`\n]+)`/g)].map((match) => match[1] as string);
    expect(names.length).toBeGreaterThan(100);
    expect(names.filter((name) => !exists(name))).toEqual([]);
  });
});

function scenario(name: string): string {
  return join(ROOT, "docs/scenarios", `${name}.txt`);
}
