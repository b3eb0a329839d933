import type { ChildProcess } from "node:child_process";
import { spawnInheriting } from "../base/system/node-internals.ts";

type Variables = Readonly<Record<string, string | undefined>>;

/** Where the environment of commands differs from that of this process. */
const differences: Record<string, string | undefined> = {};

/** Sets a variable of this process, or removes it. The commands that synod runs still get the original. */
export function changeOwnVariable(name: string, value: string | undefined): void {
  if (!(name in differences)) differences[name] = process.env[name];
  assign({ [name]: value });
}

/** Sets a variable for all commands that synod runs from now on. */
export function addVariable(name: string, value: string): void {
  differences[name] = value;
}

/**
 * Starts a command with the environment that synod was given, plus `additions`. `detached` and the errors are those of
 * `spawn`.
 */
export function spawnInGivenEnvironment(
  command: readonly string[],
  additions: Variables,
  detached: boolean,
): ChildProcess {
  const own = assign({ ...differences, ...additions });
  try {
    return spawnInheriting(command, detached);
  } finally {
    assign(own);
  }
}

/** Returns the previous values. */
function assign(variables: Variables): Variables {
  const before = Object.fromEntries(Object.keys(variables).map((name) => [name, process.env[name]]));
  for (const [name, value] of Object.entries(variables)) {
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
  return before;
}
