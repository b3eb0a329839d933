// Builds all that the package holds: the bundle, its types, the page and the console. npm runs this before it packs,
// after `npm install` in a clone, and when somebody installs from git.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";

const STAMP = "dist/.sources";
const STEPS = [
  ["tools/bundle/main.ts"],
  ["node_modules/typescript/bin/tsc", "-p", "tsconfig.build.json"],
  ["tools/web/page.ts"],
  ["tools/web/console.ts"],
];

// npx links the clone into npm's cache, and npm prepares each link. The command refreshes its own bundle.
if (process.env["npm_command"] === "exec" && process.env["npm_lifecycle_event"] === "prepare") process.exit(0);
if (!existsSync("node_modules/rolldown")) {
  console.error("SYNOD_ERR_BUILD: A clone needs its development dependencies. Run `npm install --include=dev`.");
  process.exit(1);
}
// An empty stamp forces a new bundle. Its time is the beginning of this build, by the clock of the file system.
mkdirSync("dist", { recursive: true });
writeFileSync(STAMP, "");
const began = statSync(STAMP).mtimeMs;
for (const step of STEPS) {
  const { status } = spawnSync(process.execPath, step, { stdio: "inherit" });
  if (status !== 0) process.exit(status ?? 1);
}
// A package must not get the files of earlier builds. They go last, because synod may be running from this directory.
for (const name of readdirSync("dist", { recursive: true, encoding: "utf8" })) {
  const stats = statSync(`dist/${name}`, { throwIfNoEntry: false });
  if (stats?.isFile() && stats.mtimeMs < began) rmSync(`dist/${name}`);
}
