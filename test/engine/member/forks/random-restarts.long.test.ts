import { it } from "vitest";
import { SEED } from "../../../harness/seed.ts";
import { randomRestarts } from "./random-restarts.ts";

/** SYNOD_RANDOM_RUNS sets the number of runs, SYNOD_SEED the first seed. */
const SEEDS = Array.from({ length: Number(process.env["SYNOD_RANDOM_RUNS"] ?? 200) }, (_, run) => SEED + run);

it.for(SEEDS)("wrong code on a minority loses nothing through random restarts, SYNOD_SEED=%i", (seed) =>
  randomRestarts(seed),
);
