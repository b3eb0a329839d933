import { readFile } from "node:fs/promises";
import { join, posix } from "node:path";
import { inTemporaryDirectory, ROOT, run } from "../programs.ts";

/** The file that `specifier` names in the file `from`. All paths are relative to `src`. */
export const imported = (from: string, specifier: string): string => posix.join(posix.dirname(from), specifier);

/** The public types of these source files and of all that those types import, by the path of the source. */
export function declarationsOf(entries: readonly string[]): Promise<Map<string, string>> {
  return inTemporaryDirectory(async (directory) => {
    const flags = ["--emitDeclarationOnly", "--stripInternal", "--noCheck", "--outDir", directory];
    await run(join(ROOT, "node_modules/.bin/tsc"), ["-p", "tsconfig.build.json", ...flags], { cwd: ROOT });
    const declarations = new Map<string, string>();
    const files = new Set(entries);
    for (const file of files) {
      const text = await readFile(join(directory, file.replace(/ts$/, "d.ts")), "utf8");
      // With this mark, the client of `synod/testing` would not fit the types of `synod-client`.
      declarations.set(file, text.replaceAll(/^ *#private;\n/gm, ""));
      for (const [, specifier = ""] of text.matchAll(/(?:from |import\()"(\.[^"]+\.ts)"/g))
        files.add(imported(file, specifier));
    }
    return declarations;
  });
}
