import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import synod from "../../package.json" with { type: "json" };
import { bundle } from "../bundle/bundle.ts";
import { inTemporaryDirectory, ROOT, run } from "../programs.ts";
import { declarationsOf } from "../reference/declarations.ts";

/** All entries of `synod` but the client. `synod/replica` takes its place. */
export const ENTRIES = Object.entries(synod.exports).flatMap(([path, targets]) => {
  if (path === "." || typeof targets === "string") return [];
  return [{ path: path === "./replica" ? "." : path, ...targets }];
});

function manifest(): object {
  const exports = Object.fromEntries(ENTRIES.map(({ path, types, default: code }) => [path, { types, default: code }]));
  return {
    name: "synod-replica",
    version: synod.version,
    description: "Paxos for your own state machine, with a simulator, an embedded store and a cluster for tests.",
    keywords: synod.keywords,
    license: synod.license,
    type: "commonjs",
    main: exports["."]?.default,
    types: exports["."]?.types,
    exports: { ...exports, "./package.json": "./package.json" },
    engines: synod.engines,
  };
}

/** Builds the package `synod-replica`, and returns the path of its tarball in `destination`. */
export async function packReplica(destination: string): Promise<string> {
  const { files, imports } = await bundle(ENTRIES);
  if (imports.length > 0)
    throw new Error(`synod-replica has no dependencies, but its sources import ${imports.join(", ")}.`);
  const types = await declarationsOf(ENTRIES.map((entry) => entry["synod-source"].replace("./src/", "")));
  return inTemporaryDirectory(async (cwd) => {
    const write = async (path: string, text: string): Promise<void> => {
      await mkdir(dirname(join(cwd, path)), { recursive: true });
      await writeFile(join(cwd, path), text);
    };
    for (const [path, text] of files) await write(`dist/${path}`, text);
    for (const [path, text] of types) await write(`dist/types/${path.replace(/ts$/, "d.ts")}`, text);
    await write("package.json", `${JSON.stringify(manifest(), null, 2)}\n`);
    await write("README.md", await readFile(join(import.meta.dirname, "README.md"), "utf8"));
    await write("LICENSE", await readFile(join(ROOT, "LICENSE"), "utf8"));
    await mkdir(destination, { recursive: true });
    return join(destination, await run("npm", ["pack", "--silent", "--pack-destination", destination], { cwd }));
  });
}
