import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { ROOT, run } from "../../scripts/programs.ts";
import { findTool } from "../../scripts/tools/path.ts";
import { TOOLS } from "../../scripts/tools/table.ts";

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const WORKFLOWS = globSync(".github/workflows/*.yml", { cwd: ROOT });
const TEXT = [...WORKFLOWS, ".github/actions/setup/action.yml"].map(read).join("\n");

function all(pattern: RegExp): string[] {
  expect(TEXT.match(pattern), String(pattern)).not.toBeNull();
  return [...TEXT.matchAll(pattern)].map(([, found = ""]) => found);
}

it.runIf(findTool("actionlint") && findTool("shellcheck"))(
  "workflows pass actionlint (needs it and shellcheck)",
  async () => {
    expect(await run("actionlint", WORKFLOWS, { cwd: ROOT })).toBe("");
  },
);

it("workflows pin each action to a commit, and may only read by default", () => {
  for (const action of all(/uses: (?!\.\/)(.*)/g)) expect(action).toMatch(/@[0-9a-f]{40} # v\d+\.\d+\.\d+$/);
  for (const path of WORKFLOWS) expect(read(path)).toMatch(/^permissions:\n {2}contents: read\n(?! )/m);
});

it("workflows name only scripts and tools that exist", () => {
  const { scripts } = JSON.parse(read("package.json"));
  expect(all(/npm run (?:-s )?([\w:-]+)/g).filter((name) => !(name in scripts))).toEqual([]);
  expect(all(/node (\S+\.ts)/g).filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  for (const names of all(/\{ tools: (.*) \}/g))
    expect(names.split(" ").filter((name) => !(name in TOOLS))).toEqual([]);
});

it("the minikube job runs the README's commands, and loads the image that they build", async () => {
  expect(await run(process.execPath, [join(ROOT, "scripts/minikube-commands.ts")])).toMatch(
    /^set -ex\ndocker build -t (\S+) \.\nminikube start\nminikube image load \1\nhelm .* --wait\n/,
  );
});
