import { execFile, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { onTestFinished } from "vitest";

export const hasGo = (): boolean => spawnSync("go", ["version"]).status === 0;

/** Builds a package of the Go module in `source`. Returns the program, which is deleted after the test. */
export async function buildGoProgram(source: string, name = "."): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), "synod-go-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const program = join(directory, "program");
  // The test cluster is built with -trimpath too, so Go can reuse the compiled packages.
  await promisify(execFile)("go", ["build", "-trimpath", "-buildvcs=false", "-o", program, name], { cwd: source });
  return program;
}
