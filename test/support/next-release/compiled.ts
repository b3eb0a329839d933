import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";

/**
 * The preload as JavaScript, by file name. The files must lie in test/support/next-release, with `dist` beside `test`.
 */
export function compiledPreload(): Readonly<Record<string, string>> {
  return { "preload.js": compile("preload.ts"), "next-version.js": compile("next-version.ts") };
}

function compile(file: string): string {
  const source = stripTypeScriptTypes(readFileSync(join(import.meta.dirname, file), "utf8"));
  return source.replaceAll('"../../../src/', '"../../../dist/').replaceAll('.ts"', '.js"');
}
