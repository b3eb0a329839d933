// The program behind `MemberThread`. Nothing here waits for the application's thread. In a worker, `process.exit` ends
// only that worker.
import { parentPort, workerData } from "node:worker_threads";
import { toErrorBody } from "../base/errors/error-body.ts";
import { refuseEtcdData, refuseFolderAboveData } from "../etcd/process/etcd-data.ts";
import { startStore, type StoreOptions } from "../server/process/start-store.ts";
import type { Report } from "./messages.ts";

/** A worker's `process.stderr` passes through the main thread, so the log goes straight to the descriptor. */
const STANDARD_ERROR = 2;

const closing = new Promise<"close">((resolve) => parentPort?.once("message", () => resolve("close")));
void run()
  .catch(fail)
  .then(() => process.exit());

/** A reset deletes the member's data at its next start. No process manager does that here. */
async function run(): Promise<void> {
  const options = workerData as StoreOptions;
  refuseEtcdData(options);
  refuseFolderAboveData(options.data, "data:");
  for (;;) {
    const node = await startStore({ ...options, logOutput: { fd: STANDARD_ERROR }, onVoteLost: fail });
    report({ type: "listening", url: node.url });
    const why = await Promise.race([closing, node.reset]);
    await stop(node);
    if (why === "close") return;
  }
}

async function stop(node: Awaited<ReturnType<typeof startStore>>): Promise<void> {
  const timer = setTimeout(() => process.exit(1), node.stopTimeoutMs());
  await node.stop();
  clearTimeout(timer);
}

function fail(error: unknown): void {
  report({ type: "failed", error: toErrorBody(error) });
}

function report(message: Report): void {
  parentPort?.postMessage(message);
}
