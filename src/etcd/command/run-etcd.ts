import { runNodeProcess } from "../../server/process/run.ts";
import { nodeOptions } from "./node-options.ts";
import { printVersion } from "./print-version.ts";
import { readOptions } from "./read-options.ts";

export async function runEtcd(args: readonly string[]): Promise<void> {
  const given = readOptions(args, process.env);
  if (given.boolean("version") === true) return printVersion();
  const options = nodeOptions(given);
  const { startNode } = await import("../process/start-node.ts");
  await runNodeProcess((signal) => startNode({ ...options, signal }), { name: options.name, stopWithParent: false });
}
