import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "../..");
/** Failed tests leave their histories and logs here. Git ignores it. */
export const HISTORY_DIRECTORY = ".history";
/** The `synod` command, as users start it. */
export const MAIN = join(ROOT, "bin/synod.mjs");
/** The same command with the planted bug that SYNOD_PLANT names. */
export const PLANTED_MAIN = join(ROOT, "tools/plants/planted-main.ts");
