import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { ROOT } from "../../tools/programs.ts";

/** Lints these files in an otherwise empty project with our configuration. Returns those that break a matching rule. */
export function refusedFiles(files: readonly { file: string; code: string }[], rules: RegExp): Set<string> {
  const cwd = mkdtempSync(join(tmpdir(), "synod-lint-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const path of ["package.json", "oxlint.config.ts", "tools/lint"])
    cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  symlinkSync(join(ROOT, "node_modules"), join(cwd, "node_modules"));
  for (const { file, code } of files) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), code);
  }
  const oxlint = join(ROOT, "node_modules/oxlint/bin/oxlint");
  const { stdout } = spawnSync(process.execPath, [oxlint, "--format=json"], { cwd, encoding: "utf8" });
  const { diagnostics } = JSON.parse(stdout) as { diagnostics: { filename: string; code: string }[] };
  return new Set(diagnostics.filter(({ code }) => rules.test(code)).map(({ filename }) => filename));
}
