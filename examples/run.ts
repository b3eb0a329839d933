import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { clientEndpoints } from "../src/cli/endpoint.ts";

/**
 * `npm run example NAME` runs NAME/main.ts on the local cluster, or on SYNOD_ENDPOINT. There, `import "synod"` finds
 * the sources of this repository: see `synod-source` in package.json.
 */
const [name = "", file = "main"] = process.argv.slice(2);
const programs = readdirSync(import.meta.dirname).filter((directory) =>
  existsSync(join(import.meta.dirname, directory, "main.ts")),
);
if (!programs.includes(name)) {
  console.error(`usage: npm run example NAME, where NAME is one of ${programs.join(", ")}`);
  process.exit(2);
}
// A second argument names a test, which starts its own cluster.
if (file === "main")
  // That example is its own cluster.
  if (name !== "embedded") process.env["SYNOD_ENDPOINT"] = clientEndpoints(process.env["SYNOD_ENDPOINT"]).join(",");
await import(`./${name}/${file}.ts`);
