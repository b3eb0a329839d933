import { execFileSync } from "node:child_process";
import type { TestProject } from "vitest/node";
import { MAIN } from "../harness/paths.ts";

/** `synod` rebuilds a stale bundle when it starts. No test should spend its own time on that. */
export function setup(project: TestProject): void {
  const build = (): void => void execFileSync(process.execPath, [MAIN, "--version"]);
  project.onTestsRerun(build);
  build();
}
