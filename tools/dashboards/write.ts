import { mkdir, writeFile } from "node:fs/promises";
import { DASHBOARD_FILES, DASHBOARD_DIRECTORY } from "./files.ts";

await mkdir(DASHBOARD_DIRECTORY, { recursive: true });
for (const [name, text] of Object.entries(DASHBOARD_FILES)) await writeFile(new URL(name, DASHBOARD_DIRECTORY), text);
