import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { ROOT } from "../harness/paths.ts";

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const page = read("docs/explanation/multi-paxos.md");
const sections = page
  .split("\n## ")
  .slice(1)
  .map((text) => ({ title: text.split("\n")[0], text }));

it.each(sections)("the section $title names code that its files declare", ({ text }) => {
  const places = [...text.matchAll(/`(\w+)`\sin\s\[`([\w.-]+)`\]\(\.\.\/\.\.\/src\/paxos\/\2\)/g)];
  expect(places).not.toEqual([]);
  expect(places).toHaveLength(text.split("/src/paxos/").length - 1);
  for (const [, name, file] of places)
    expect(read(`src/paxos/${file}`)).toMatch(new RegExp(`^(export \\w+ ${name}\\b|  #?${name}\\()`, "m"));
});

it("the page about Multi-Paxos uses only the Markdown that the last lesson can show", () => {
  expect(page).not.toMatch(/^([-|>!<]|\d+\. |###|```)|[*_]/m);
});
