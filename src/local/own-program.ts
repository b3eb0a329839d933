import { join } from "node:path";

/** The `synod` command of this package. */
export const OWN_PROGRAM: string = join(import.meta.dirname, "../../bin/synod.mjs");
