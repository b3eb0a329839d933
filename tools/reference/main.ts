import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ROOT } from "../programs.ts";
import { PAGES } from "./pages.ts";

for (const [path, generate] of Object.entries(PAGES)) await writeFile(join(ROOT, path), await generate());
