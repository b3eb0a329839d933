import { plantBug } from "./loader.ts";
import { PLANTS } from "./plants.ts";

// The `synod` command with one planted bug. It runs the sources, because the patches do not fit the bundle.
const plant = PLANTS.find(({ name }) => name === process.env["SYNOD_PLANT"]);
if (plant === undefined) throw new Error("set SYNOD_PLANT to the name of a planted bug");
plantBug(plant);
await import("../../src/cli/main.ts");
