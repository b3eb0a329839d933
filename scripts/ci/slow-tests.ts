// `node scripts/ci/slow-tests.ts [BASE]` prints the slow test files to run for the changes since the commit BASE.
// Without BASE, it prints all of them.
import { execFileSync } from "node:child_process";
import { SUITES } from "./suites.ts";
import { chooseSuites, runs } from "./turns.ts";

const git = (...args: string[]): string[] => execFileSync("git", args, { encoding: "utf8" }).trim().split("\n");

const base = process.argv[2];
const turn = Number(git("rev-list", "--count", "HEAD")[0]);
const chosen = base ? chooseSuites(git("diff", "--name-only", "--no-renames", base, "--"), turn) : SUITES;
for (const suite of SUITES) console.error(`${suite.name}: ${chosen.includes(suite) ? "runs" : "waits for its turn"}`);
for (const file of git("ls-files", "*.long.test.ts", "*.e2e.test.ts")) if (runs(file, chosen)) console.log(file);
