import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { compileFunction } from "node:vm";
import type * as Paxos from "../../src/paxos-made-simple/paxos.ts";
import { ROOT } from "../harness/paths.ts";

export const SOURCE: string = readFileSync(join(ROOT, "src/paxos-made-simple/paxos.ts"), "utf8");
export const LINES: readonly string[] = SOURCE.split("\n");

/** Whether this line starts a statement in a method. */
export const isStatement = (line: string): boolean => /^ {4,}\w/.test(line);

/** Runs an edited text of paxos.ts, which may call `trace`. */
export function load(source: string, trace?: (line: number) => void): typeof Paxos {
  const code = stripTypeScriptTypes(source).replaceAll(/^export /gm, "");
  return compileFunction(`${code}\nreturn { Proposer, Acceptor, Learner };`, ["trace"])(trace);
}
