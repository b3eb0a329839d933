import { it } from "vitest";
import { SEED } from "../harness/seed.ts";
import { HANGS_MS, shortRun } from "./short-run.ts";

it(`two minutes of the worst requests harm nobody, SYNOD_SEED=${SEED}`, () => shortRun(), 1.1 * HANGS_MS);
