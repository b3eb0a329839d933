import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseEnv } from "node:util";
import { expect, it } from "vitest";
import { inTemporaryDirectory, ROOT, run } from "../../tools/programs.ts";
import { findTool } from "../../tools/install/path.ts";
import { TOOLS } from "../../tools/install/table.ts";
import { ALL_SUITES } from "../../tools/suites/table.ts";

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
  expect(all(/node (\S+\.ts)/g).filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  for (const names of all(/\{ tools: (.*) \}/g))
    expect(names.split(" ").filter((name) => !(name in TOOLS))).toEqual([]);
});

it("the nightly workflow gets a job for each suite, and treats only suites that exist differently", async () => {
  const [command = ""] = all(/"suites=\$\((.*)\)"/g);
  const names = JSON.parse(await run("sh", ["-c", command], { cwd: ROOT }));
  expect(names).toEqual(ALL_SUITES.map(({ name }) => name));
  const special = [
    ...all(/matrix\.suite == '(.*?)'/g),
    ...all(/fromJSON\('(.*?)'\)/g).flatMap((list) => JSON.parse(list)),
  ];
  expect(names).toEqual(expect.arrayContaining(special));
});

it("workflows give each cluster of kind the pinned image", () => {
  for (const options of all(/kind create cluster(.*)/g)) expect(options).toBe(' --image "$KIND_NODE_IMAGE"');
});

it("a pinned tool hides another version on PATH, but the other programs of its package hide nothing", () =>
  inTemporaryDirectory(async (directory) => {
    const script = join(ROOT, "tools/install/main.ts");
    const runner = join(directory, "runner");
    mkdirSync(runner);
    const install = 'mkdir -p "$4/bin" && touch "$4/bin/jq" "$4/bin/helm"';
    for (const [name, text] of Object.entries({ jq: "", helm: "", micromamba: install }))
      writeFileSync(join(runner, name), `#!/bin/sh\n${text}`, { mode: 0o755 });
    const env = { SYNOD_TOOLS: directory, PATH: `${runner}:/usr/bin:/bin` };
    await run(process.execPath, [script, "jq"], { env });
    const { PATH = "" } = parseEnv(await run(process.execPath, [script, "--env"], { env }));
    const first = (name: string) => PATH.split(":").find((each) => existsSync(join(each, name)));
    expect([first("jq"), first("helm")]).toEqual([expect.stringMatching(/jq-[\d.]+/), runner]);
  }));

it("the minikube job runs the README's commands, and loads the image that they build", async () => {
  expect(await run(process.execPath, [join(ROOT, "test/docs/minikube-commands.ts")])).toMatch(
    /^set -ex\ndocker build -t (\S+) \.\nminikube start\nminikube image load \1\nhelm upgrade --install .*\n/,
  );
});
