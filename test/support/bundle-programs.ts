import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin, type Rolldown } from "vite";
import type { TestProject } from "vitest/node";
import { ROOT, SOURCES } from "./paths.ts";

const FOLDER = join(ROOT, "node_modules/.cache/synod-programs");
/** Few commands load these large libraries. */
const RARELY_LOADED = ["@aws-sdk/client-s3", "@kubernetes/client-node", "@peculiar/x509", "reflect-metadata"];
/** `ws` tries to load these, and must find that they are missing. */
const OPTIONAL = ["bufferutil", "utf-8-validate"];
/** These look for their binary beside their own files. */
const NATIVE = ["bcrypt"];

/** The sources find other files through `import.meta`, so it must still name the source. */
const keepPaths: Plugin = {
  name: "keep-paths",
  transform(code, filename) {
    if (!filename.endsWith(".ts")) return null;
    const meta = { filename, dirname: dirname(filename), url: pathToFileURL(filename).href };
    return code.replaceAll("import.meta.", () => `(${JSON.stringify(meta)}).`);
  },
};

async function bundle(): Promise<void> {
  const names = { entryFileNames: "[name].mjs", chunkFileNames: "[name].mjs" };
  const { output } = (await build({
    configFile: false,
    logLevel: "error",
    plugins: [keepPaths],
    ssr: { noExternal: true, external: [...RARELY_LOADED, ...OPTIONAL, ...NATIVE] },
    build: { ssr: true, target: "esnext", write: false, rolldownOptions: { input: SOURCES, output: names } },
  })) as Rolldown.RolldownOutput;
  mkdirSync(FOLDER, { recursive: true });
  // Another run of the tests may be reading these files.
  const draft = join(FOLDER, `${process.pid}.tmp`);
  for (const file of output) {
    writeFileSync(draft, file.type === "chunk" ? file.code : file.source);
    renameSync(draft, join(FOLDER, file.fileName));
  }
}

/** The tests start about a thousand processes. A bundle starts almost twice as fast as its hundreds of modules. */
export async function setup(project: TestProject): Promise<void> {
  if (process.env["SYNOD_TEST_BUNDLES"] !== undefined) return;
  process.env["SYNOD_TEST_BUNDLES"] = FOLDER;
  project.onTestsRerun(bundle);
  await bundle();
}
