import { requireDurableFolders } from "../../base/system/platform.ts";
import { ETCD_VERSION } from "../../server/etcd/version.ts";
import { runNodeProcess } from "../../server/process/run.ts";
import { VERSION } from "../../server/process/version.ts";
import { nodeOptions } from "./node-options.ts";
import { readOptions } from "./read-options.ts";

export async function runEtcd(args: readonly string[]): Promise<void> {
  const given = readOptions(args, process.env);
  if (given.boolean("version") === true) {
    process.stdout.write(`etcd Version: ${ETCD_VERSION}\nsynod Version: ${VERSION}\n`);
    return;
  }
  const options = nodeOptions(given);
  requireDurableFolders();
  const { startNode } = await import("../../server/process/start.ts");
  await runNodeProcess((signal) => startNode({ ...options, signal }), { name: options.name, stopWithParent: false });
}
