import { join } from "node:path";
import { PACKAGE_ROOT } from "../base/system/package-root.ts";

/** The `synod` command of this package. */
export const OWN_PROGRAM: string = join(PACKAGE_ROOT, "bin/synod.mjs");
