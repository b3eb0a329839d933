import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

/** npm installs the tools that compile the package, which takes minutes on a busy machine. */
const TIMEOUT_MS = 900_000;
const ROOT = join(import.meta.dirname, "..", "..");

describe("a copy of the repository", () => {
  let folder = "";
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "synod-from-git-"));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const run = (program: string, ...args: string[]): string =>
    execFileSync(program, args, { cwd: folder, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });

  it("has Unix line endings even in a clone on Windows, because images and traces need them", () => {
    run("git", "clone", "--quiet", "--depth=1", "-c", "core.autocrlf=true", `file://${ROOT}`, "clone");
    const files = run("git", "-C", "clone", "ls-files", "--eol").split("\n");
    expect(files.length).toBeGreaterThan(500);
    expect(files.filter((file) => / w\/(crlf|mixed) /.test(file))).toEqual([]);
    expect(readFileSync(join(folder, "clone", "Dockerfile"), "utf8")).not.toContain("\r");
  });

  it(
    "is compiled by npm when somebody installs it from git",
    () => {
      run("npm", "init", "--yes", "--silent");
      run("npm", "install", "--silent", "--no-audit", "--no-fund", `git+file://${ROOT}`);
      expect(run(process.execPath, "-p", 'typeof require("synod").SynodClient.prototype.get')).toBe("function\n");
    },
    TIMEOUT_MS,
  );
});
