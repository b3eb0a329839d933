import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "../..");
/** The `synod` command, as users start it. */
export const LAUNCHER = join(ROOT, "bin/synod.mjs");
export const MAIN = LAUNCHER;
