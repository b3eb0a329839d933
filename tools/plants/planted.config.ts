import { join, relative, resolve } from "node:path";
import { defineConfig } from "vitest/config";
import { NODE_FLAGS } from "../../src/server/process/size-heap.ts";
import { patched } from "./patched.ts";
import { PLANTS } from "./plants.ts";

const ROOT = resolve(import.meta.dirname, "../..");
const plant = PLANTS.find(({ name }) => name === process.env["SYNOD_PLANT"]);
if (plant === undefined) throw new Error("set SYNOD_PLANT to the name of a planted bug");

// Runs tests on code with one planted bug.
export default defineConfig({
  root: ROOT,
  plugins: [
    {
      name: "plant",
      enforce: "pre",
      transform: (source, id) =>
        patched(
          source,
          plant.patches.filter(({ file }) => file === relative(join(ROOT, "src"), id)),
        ),
    },
  ],
  // A cached module would come without the bug, or with another one: the cache does not know about SYNOD_PLANT.
  test: { include: ["test/**/*.test.ts"], execArgv: [...NODE_FLAGS], testTimeout: 30_000, fsModuleCache: false },
});
