import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { type Cluster, startCluster } from "../../src/local/testing/index.ts";
import { run } from "../../tools/programs.ts";
import { REPOSITORY, Terminal } from "../examples/commands.ts";

const GUIDE = ["client", "spread-work"]
  .map((name) => readFileSync(join(REPOSITORY, `docs/how-to/${name}.md`), "utf8"))
  .join("");
const SNIPPETS = Array.from(GUIDE.matchAll(/^```ts\n(.*?)^```/gms), ([, code]) => code as string);
/** The lines of the first snippet that the others build on. */
const [CONNECT] = /^.*new SynodClient.*?\n/s.exec(SNIPPETS[0] as string) as RegExpExecArray;
/** Only one snippet needs NestJS, so a clone does without it. */
const NEST = ["@nestjs/common@12.9.0", "@nestjs/core@12.9.0", "@nestjs/schedule@12.0.5"];

let cluster: Cluster;
let directory: string;

beforeAll(async () => {
  cluster = await startCluster();
  directory = mkdtempSync(join(tmpdir(), "synod-guide-"));
  writeFileSync(join(directory, "package.json"), "{}");
  await run("npm", ["install", "--prefer-offline", "--ignore-scripts", "--no-audit", ...NEST], { cwd: directory });
  mkdirSync(join(directory, "node_modules/@types"), { recursive: true });
  symlinkSync(REPOSITORY, join(directory, "node_modules/synod-client"));
  for (const name of ["@opentelemetry", "@types/node", "node-cron", "zod"])
    symlinkSync(join(REPOSITORY, "node_modules", name), join(directory, "node_modules", name));
  compile();
});
afterAll(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true });
});

function programOf(snippet: string): string {
  return (snippet.includes("new SynodClient") ? snippet : CONNECT + snippet).replace(
    "127.0.0.1:7400",
    cluster.endpoints.join(),
  );
}

/** Checks the types too. */
function compile(): void {
  SNIPPETS.forEach((snippet, index) => writeFileSync(join(directory, `${index}.mts`), programOf(snippet)));
  const compilerOptions = { experimentalDecorators: true, erasableSyntaxOnly: false, noEmit: false };
  const project = { extends: join(REPOSITORY, "tsconfig.json"), compilerOptions, include: ["*.mts"] };
  writeFileSync(join(directory, "tsconfig.json"), JSON.stringify(project));
  const checked = spawnSync(join(REPOSITORY, "node_modules/.bin/tsc"), ["-p", directory], { encoding: "utf8" });
  expect([checked.stdout, checked.status]).toEqual(["", 0]);
}

it.each(SNIPPETS)("snippet %$ of the guide prints what its comments say", async (snippet) => {
  const file = join(directory, `${SNIPPETS.indexOf(snippet)}.mjs`);
  const terminal = new Terminal(`"${process.execPath}" --conditions=synod-source "${file}"`, { NO_COLOR: "1" });
  onTestFinished(() => terminal.kill("SIGKILL"));
  const lines = Array.from(snippet.matchAll(/console\.log.*; \/\/ (.*)/g), ([, line]) => line as string);
  expect(lines).not.toEqual([]);
  for (const line of lines) await terminal.says(new RegExp(`^${line.replaceAll(/[^\w ]/g, "\\$&")}$`, "m"));
  if (!/mirror|whileLeading|oncePerTick|sharePartitions/.test(snippet))
    expect(await terminal.ended, terminal.output).toBe(0);
});
