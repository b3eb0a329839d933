import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import synod from "../../package.json" with { type: "json" };
import { ROOT } from "../../tools/programs.ts";
import { requireMemberPlatform } from "../../src/base/system/platform.ts";

/** The release that `npm install` gives the tests. */
const TESTED: string = JSON.parse(readFileSync(join(ROOT, "node_modules/node/package.json"), "utf8")).version;
const [MAJOR = 0, MINOR = 0] = TESTED.split(".").map(Number);
const OLDER = [`${MAJOR}.${MINOR - 1}.9`, `${MAJOR - 2}.99.0`];
const REFUSAL = `needs Node.js ${MAJOR}.${MINOR} or newer`;

it("the package promises the release that the tests run, and its successors in the same major version", () => {
  expect(process.versions.node).toBe(TESTED);
  expect(synod.engines.node).toBe(`^${TESTED}`);
});

it("the image has the promised major version, and names a promised release as tested", () => {
  const tags = [...readFileSync(join(ROOT, "Dockerfile"), "utf8").matchAll(/\bnode:(\d+)(?:\.(\d+))?/g)];
  expect(new Set(tags.map(([, major]) => Number(major)))).toEqual(new Set([MAJOR]));
  expect(Number(tags.find(([, , minor]) => minor !== undefined)?.[2])).toBeGreaterThanOrEqual(MINOR);
});

it.each(OLDER)("the command refuses Node.js %s if it finds no other", (version) => {
  const cwd = mkdtempSync(join(tmpdir(), "synod-old-node-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const name of ["bin", "package.json"]) cpSync(join(ROOT, name), join(cwd, name), { recursive: true });
  const pretend = `data:text/javascript,Object.defineProperty(process, "version", { value: "v${version}" })`;
  const { status, stderr } = spawnSync(process.execPath, ["--import", pretend, "bin/synod.mjs"], { cwd, env: {} });
  expect([status, String(stderr)]).toEqual([1, expect.stringContaining(`SYNOD_ERR_NODE_VERSION: synod ${REFUSAL}`)]);
});

it.each(OLDER)("the library refuses to start a member in Node.js %s", (node) => {
  requireMemberPlatform("startMember");
  const versions = vi.spyOn(process, "versions", "get").mockReturnValue({ ...process.versions, node });
  onTestFinished(() => versions.mockRestore());
  expect(() => requireMemberPlatform("startMember")).toThrow(REFUSAL);
});
