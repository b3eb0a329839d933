import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "../..");
/** The `synod` command, as users start it. */
export const LAUNCHER = join(ROOT, "bin/synod.mjs");
/** The same command without its launcher. */
export const MAIN = join(ROOT, "src/cli/main.ts");
