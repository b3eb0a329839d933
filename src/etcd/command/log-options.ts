import { openSync } from "node:fs";
import { badRequest } from "../../base/input/checks.ts";
import type { NodeOptions } from "../process/start-node.ts";
import type { Given } from "./given.ts";

/** systemd puts standard error into its journal. */
const STREAMS = new Map(
  Object.entries({ stdout: 1, "/dev/stdout": 1, stderr: 2, "/dev/stderr": 2, default: 2, "systemd/journal": 2 }),
);

/** Opens the log files, which stay open until the process ends. */
export function logOptions(given: Given): Partial<NodeOptions> {
  const [fd = 2, ...copyTo] = new Set(given.list("log-outputs")?.map((name) => STREAMS.get(name) ?? openLog(name)));
  return { logLevel: given.text("log-level")?.replace("panic", "fatal") ?? "info", logOutput: { fd, copyTo } };
}

function openLog(path: string): number {
  try {
    return openSync(path, "a", 0o640);
  } catch (error) {
    throw badRequest(`Cannot open a file of --log-outputs: ${(error as Error).message}.`);
  }
}
