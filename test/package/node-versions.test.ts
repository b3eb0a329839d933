import { spawnSync } from "node:child_process";
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import synod from "../../package.json" with { type: "json" };
import { TOOLS } from "../../tools/install/table.ts";
import { ALL_SUITES } from "../../tools/suites/table.ts";
import { ROOT } from "../../tools/programs.ts";
import { requireMemberPlatform } from "../../src/base/system/platform.ts";

/** The release that `npm install` gives the tests. */
const TESTED: string = JSON.parse(readFileSync(join(ROOT, "node_modules/node/package.json"), "utf8")).version;
const [MAJOR = 0, MINOR = 0] = TESTED.split(".").map(Number);
const OLDEST = synod.engines.node.split(" || ").map((range) => range.slice(1).split(".").map(Number));
const RELEASES = OLDEST.flatMap(([major = 0, minor = 0]): [version: string, runs: boolean][] => [
  [`v${major - 1}.99.0`, false],
  [`v${major}.${minor - 1}.9`, false],
  [`v${major}.${minor}.9`, true],
  [`v${major}.100.0`, true],
]).concat([[`v${MAJOR + 1}.0.0`, true]]);
const refusal = (version: string): string => `needs Node.js ${synod.engines.node}, and this is ${version}.`;

it("the clone has a release of the newest promised major version", () => {
  expect(process.versions.node).toBe(TESTED);
  const [major, minor = Infinity] = OLDEST.at(-1) ?? [];
  expect(MAJOR).toBe(major);
  expect(MINOR).toBeGreaterThanOrEqual(minor);
});

it.each(OLDEST)("a suite runs on the oldest promised release of Node.js %i", (major, minor, patch) => {
  expect(TOOLS[`node${major}`]).toMatchObject({ version: `${major}.${minor}.${patch}` });
  expect(ALL_SUITES.map(({ command }) => command[0])).toContain(`node${major}`);
});

it.each(["CHANGELOG.md", "docs/how-to/platforms.md", "tools/replica-package/README.md"])(
  "%s names the range",
  (page) => {
    const text = readFileSync(join(ROOT, page), "utf8");
    expect(text.match(/\b\d+\.\d+\+/g)).toEqual(OLDEST.map(([major, minor]) => `${major}.${minor}+`));
  },
);

it("no snippet and no example has `using`, which Node.js 22 cannot parse", () => {
  const files = globSync(["README.md", "{docs,examples}/**/*.{md,ts}", "{site,tools/*}/*.md"], { cwd: ROOT });
  expect(files.filter((file) => /\busing \w+ =/.test(readFileSync(join(ROOT, file), "utf8")))).toEqual([]);
});

it("the image has the promised major version, and names a promised release as tested", () => {
  const tags = [...readFileSync(join(ROOT, "Dockerfile"), "utf8").matchAll(/\bnode:(\d+)(?:\.(\d+))?/g)];
  expect(new Set(tags.map(([, major]) => Number(major)))).toEqual(new Set([MAJOR]));
  expect(Number(tags.find(([, , minor]) => minor !== undefined)?.[2])).toBeGreaterThanOrEqual(
    OLDEST.at(-1)?.[1] ?? Infinity,
  );
});

it.each(RELEASES)("the command, with no other Node.js than %s, runs: %s", (version, runs) => {
  const cwd = mkdtempSync(join(tmpdir(), "synod-old-node-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const name of ["bin", "package.json"]) cpSync(join(ROOT, name), join(cwd, name), { recursive: true });
  mkdirSync(join(cwd, "dist"));
  writeFileSync(join(cwd, "dist/main.js"), "process.exit(7);");
  const pretend = `data:text/javascript,Object.defineProperty(process, "version", { value: "${version}" })`;
  const { status, stderr } = spawnSync(process.execPath, ["--import", pretend, "bin/synod.mjs"], { cwd, env: {} });
  const refused = [1, expect.stringContaining(`SYNOD_ERR_NODE_VERSION: synod ${refusal(version)}`)];
  expect([status, String(stderr)]).toEqual(runs ? [7, ""] : refused);
});

it.each(RELEASES)("the library, in Node.js %s, starts a member: %s", (version, runs) => {
  const spy = vi.spyOn(process, "version", "get").mockReturnValue(version);
  onTestFinished(() => spy.mockRestore());
  if (runs) requireMemberPlatform("startMember");
  else expect(() => requireMemberPlatform("startMember")).toThrow(refusal(version));
});
