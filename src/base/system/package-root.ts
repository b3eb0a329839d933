import { join } from "node:path";

/** The directory of synod's package.json. All files of the bundle lie directly in `dist`. */
export const PACKAGE_ROOT: string = join(import.meta.dirname, import.meta.filename.endsWith(".ts") ? "../../.." : "..");
