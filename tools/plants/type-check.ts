import { spawnSync } from "node:child_process";
import { cpSync, mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { patched } from "./patched.ts";
import type { Plant } from "./plant.ts";

const ROOT = join(import.meta.dirname, "../..");

/**
 * The compiler errors in the patched files. Each line contains the name of its planted bug. Without this check, a patch
 * that uses an outdated name would throw in every run, and look like a bug that any seed finds.
 *
 * One compiler run checks all bugs: each patched file becomes a separate file next to the original and imports the
 * originals.
 */
export function typeErrors(plants: readonly Plant[]): string[] {
  using scratch = mkdtempDisposableSync(join(tmpdir(), "synod-plants-"));
  const directory = scratch.path;
  for (const part of ["src", "tools/plants", "tsconfig.json", "package.json"])
    cpSync(join(ROOT, part), join(directory, part), { recursive: true });
  symlinkSync(join(ROOT, "node_modules"), join(directory, "node_modules"));
  const files = plants.flatMap((plant) => writePatched(directory, plant));
  const config = {
    extends: "./tsconfig.json",
    files,
    include: [],
    compilerOptions: { noUnusedLocals: false, noUnusedParameters: false },
  };
  writeFileSync(join(directory, "tsconfig.plants.json"), JSON.stringify(config));
  const compiler = join(ROOT, "node_modules/typescript/bin/tsc");
  const { stdout } = spawnSync(process.execPath, [compiler, "-p", "tsconfig.plants.json", "--pretty", "false"], {
    cwd: directory,
    encoding: "utf8",
  });
  return stdout.split("\n").filter((line) => line.includes(": error "));
}

function writePatched(directory: string, { name, patches }: Plant): string[] {
  return [...new Set(patches.map(({ file }) => file))].map((file) => {
    const source = readFileSync(join(directory, "src", file), "utf8");
    const copy = join("src", file.replace(/\.ts$/, `.${name}.ts`));
    writeFileSync(
      join(directory, copy),
      patched(
        source,
        patches.filter((patch) => patch.file === file),
      ),
    );
    return copy;
  });
}
