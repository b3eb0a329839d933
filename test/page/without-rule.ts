// `node without-rule.ts PLANT SCRIPT…` plays each script with a planted bug, and prints how they ended, and what the page said.
import { plantBug } from "../../tools/plants/loader.ts";
import type { Plant } from "../../tools/plants/plant.ts";
import { PLANTS } from "../../tools/plants/plants.ts";

const [plant, ...scripts] = process.argv.slice(2);
plantBug(PLANTS.find(({ name }) => name === plant) as Plant);
const { record } = await import("../../src/page/runner/recording.ts");
process.stdout.write(JSON.stringify(scripts.map(record), ["harm", "violation", "frames", "why"]));
