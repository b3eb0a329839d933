import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "../..");
/** The `synod` command, as users start it. */
export const LAUNCHER = join(ROOT, "bin/synod.mjs");
export const SOURCES = { main: join(ROOT, "src/cli/main.ts"), node: join(ROOT, "test/process/node-under-test.ts") };

/** `bundle-programs.ts` sets this. Without it, the programs run from their sources. */
const BUNDLES = process.env["SYNOD_TEST_BUNDLES"];
/** The `synod` command without its launcher. */
export const MAIN = BUNDLES ? join(BUNDLES, "main.mjs") : SOURCES.main;
export const NODE_UNDER_TEST = BUNDLES ? join(BUNDLES, "node.mjs") : SOURCES.node;
