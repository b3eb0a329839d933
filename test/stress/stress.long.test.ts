import { it } from "vitest";
import { HANGS_MS, SEED, shortRun } from "./short-run.ts";

it(`two minutes of the worst requests harm nobody, SYNOD_STRESS_SEED=${SEED}`, () => shortRun(), 1.1 * HANGS_MS);
