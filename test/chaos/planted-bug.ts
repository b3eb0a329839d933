// A preload for members. It plants the bug that PLANTED_BUG names.
import { registerHooks } from "node:module";
import { plantBug } from "../../tools/plants/loader.ts";
import type { Plant } from "../../tools/plants/plant.ts";
import { PLANTS } from "../../tools/plants/plants.ts";

plantBug(PLANTS.find(({ name }) => name === process.env["PLANTED_BUG"]) as Plant);
// A plant patches the text of a source, so the sources take the place of the bundle.
registerHooks({ resolve: (name, context, next) => next(name.replace("/dist/main.js", "/src/cli/main.ts"), context) });
