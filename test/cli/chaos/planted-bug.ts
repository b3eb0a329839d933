// A preload for members. It plants the bug that PLANTED_BUG names.
import { plantBug } from "../../simulation/plants/loader.ts";
import type { Plant } from "../../simulation/plants/plant.ts";
import { PLANTS } from "../../simulation/plants/plants.ts";

plantBug(PLANTS.find(({ name }) => name === process.env["PLANTED_BUG"]) as Plant);
