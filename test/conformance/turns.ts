import { crc32 } from "node:zlib";
import { STRICT_ABOUT_TIME } from "./exceptions.ts";
import type { SuiteName } from "./suites.ts";
import { reasonFor } from "./verdict.ts";

/** A part takes about five minutes on two cores. For Kubernetes' suites, the compiler needs most of that. */
const PARTS = {
  storage: 2,
  cacher: 2,
  apiextensions: 5,
  "python-etcd3": 1,
  common: 4,
  e2e: 3,
  robustness: 2,
} satisfies Record<SuiteName, number>;

export const TURNS = (Object.keys(PARTS) as SuiteName[]).flatMap((suite) =>
  Array.from({ length: PARTS[suite] }, (_, part) => ({ suite, part })),
);

/** The part of one suite that CI runs for this number. */
export function turnOf(number: number): { suites: SuiteName[]; includes(test: string): boolean } {
  const { suite, part } = TURNS[number % TURNS.length] as (typeof TURNS)[number];
  return {
    suites: [suite],
    includes: (test) => crc32(test) % PARTS[suite] === part && reasonFor(STRICT_ABOUT_TIME, suite, test) === undefined,
  };
}
