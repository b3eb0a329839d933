import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { build } from "vite";
import synod from "../../package.json" with { type: "json" };
import { writeLicenses } from "../bundle/licenses.ts";
import { NODE_CHECK, SYNTAX_TARGET } from "../bundle/node-check.ts";
import { inTemporaryDirectory, ROOT, run } from "../programs.ts";
import { declarationsOf } from "../reference/declarations.ts";
import { formatted } from "../reference/format.ts";
import { exportsOf, mentionedBy } from "../reference/public-names.ts";
import { TOOLS } from "../install/table.ts";

/** Bun replaces each module named `ws` with its own, which cannot take our TLS connection. */
const WS_ALIAS = "ws-for-synod";

/** The package promises no release that is older than the one in its tests, and no other major version. */
const tested = (tool: string): string => `^${(TOOLS[tool] as { version: string }).version}`;

const MANIFEST = {
  name: "synod-client",
  version: synod.version,
  description: "The client of synod: shared state, locks and leader election for Node.js, Bun and Deno.",
  keywords: synod.keywords,
  license: synod.license,
  type: "commonjs",
  sideEffects: false,
  main: "./index.cjs",
  types: "./index.d.ts",
  exports: {
    ".": {
      // Bundlers take this one for `require` too, so their output can be an ES module.
      module: "./index.mjs",
      require: { types: "./index.d.ts", default: "./index.cjs" },
      types: "./index.d.mts",
      default: "./index.mjs",
    },
    "./package.json": "./package.json",
  },
  dependencies: { [WS_ALIAS]: `npm:ws@${synod.dependencies.ws}` },
  engines: {
    node: synod.engines.node,
    bun: tested("bun"),
  },
};

/** Builds the package `synod-client`, and returns the path of its tarball in `destination`. */
export function packClient(destination: string): Promise<string> {
  return inTemporaryDirectory(async (cwd) => {
    await writeCode(cwd);
    await writeTypes(cwd);
    await writeFile(join(cwd, "package.json"), `${JSON.stringify(MANIFEST, null, 2)}\n`);
    for (const name of ["README.md", "ws.cjs"]) await copyFile(join(import.meta.dirname, name), join(cwd, name));
    await copyFile(join(ROOT, "LICENSE"), join(cwd, "LICENSE"));
    await mkdir(destination, { recursive: true });
    await run("npm", ["pack", "--pack-destination", destination], { cwd });
    return join(destination, `${MANIFEST.name}-${MANIFEST.version}.tgz`);
  });
}

async function writeCode(outDir: string): Promise<void> {
  // Editors read the doc comments from index.d.ts, so the two bundles need no copies of them.
  const shared = { paths: { ws: "./ws.cjs" }, comments: { jsdoc: false }, intro: NODE_CHECK };
  const outputs = await build({
    root: ROOT,
    configFile: false,
    logLevel: "error",
    ssr: { noExternal: true },
    build: {
      ssr: "src/index.ts",
      target: SYNTAX_TARGET,
      outDir,
      rolldownOptions: {
        external: ["ws"],
        // The client shares some files with the members, but needs little of what those files import.
        treeshake: { moduleSideEffects: false },
        output: [
          { format: "es", entryFileNames: "index.mjs", ...shared },
          { format: "cjs", entryFileNames: "index.cjs", ...shared },
        ],
      },
    },
  });
  const chunks = [outputs].flat().flatMap((each) => ("output" in each ? each.output : []));
  const moduleIds = chunks.flatMap((chunk) => (chunk.type === "chunk" ? chunk.moduleIds : []));
  writeLicenses(outDir, moduleIds);
}

/** One file has the public types. All declaration files together would be larger than the code. */
async function writeTypes(directory: string): Promise<void> {
  const files = await declarationsOf(["index.ts"]);
  const exported = await exportsOf(files, "index.ts");
  const declarations = [...exported, ...(await mentionedBy(files, exported))].map(
    ({ comment, code }) => `/** ${comment} */\ndeclare ${code}`,
  );
  const exportLines = files.get("index.ts")?.replaceAll(/ from ".*"/g, "");
  await writeFile(
    join(directory, "index.d.ts"),
    await formatted("index.d.ts", [exportLines, ...declarations].join("\n\n")),
  );
  await writeFile(join(directory, "index.d.mts"), 'export * from "./index.js";\n');
}
