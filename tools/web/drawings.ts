// Draws still pictures of scripts. `npm run generate drawings` writes the ones that `drawings.json` lists.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runnerImport } from "vite";
import { ROOT } from "../programs.ts";

const PAGE = join(ROOT, "src/page");
const IMAGES = join(ROOT, "docs/images");

/** The exports of still.tsx. Node.js cannot load JSX, so Vite does. */
interface Drawer {
  stillOf(script: string, still: unknown, css: string): string;
}

const css = ["styles/tokens.css", "styles/lanes.css", "styles/still.css"]
  .map((file) => readFileSync(join(PAGE, file), "utf8"))
  .join("")
  .replaceAll(/\/\*.*?\*\/|\s*\n\s*/g, "");

const { module } = await runnerImport<Drawer>(join(PAGE, "pictures/still.tsx"), { logLevel: "error" });
const directory = process.argv[2] ?? IMAGES;
for (const { file, script, ...still } of JSON.parse(readFileSync(join(IMAGES, "drawings.json"), "utf8")))
  writeFileSync(join(directory, file), module.stillOf(readFileSync(join(ROOT, script), "utf8"), still, css));
