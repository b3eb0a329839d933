// The program behind `MemberThread`. Nothing here waits for the application's thread. In a worker, `process.exit` ends
// only that worker.
import { parentPort, workerData } from "node:worker_threads";
import { toErrorBody } from "../../base/errors/error-body.ts";
import { refuseEtcdData, refuseDirectoryAboveData } from "../../etcd/process/etcd-data.ts";
import { type Host, keepRunning } from "../../server/process/restart-loop.ts";
import { startStore, type StoreOptions } from "../../server/process/start-store.ts";
import type { Report } from "./member-thread.ts";

/** A worker's `process.stderr` passes through the main thread, so the log goes straight to the descriptor. */
const STANDARD_ERROR = 2;

const closing = new AbortController();
parentPort?.once("message", () => closing.abort());
void run()
  .catch(fail)
  .then(() => process.exit());

async function run(): Promise<void> {
  const options = workerData as StoreOptions;
  refuseEtcdData(options);
  refuseDirectoryAboveData(options.data, "data:");
  const host: Host = {
    closing: closing.signal,
    start: (again) => startStore({ ...options, ...again, logOutput: { fd: STANDARD_ERROR }, onVoteLost: fail }),
    warn: (error) => report({ type: "warning", error: toErrorBody(error) }),
  };
  const first = await host.start({});
  report({ type: "listening", url: first.url });
  await keepRunning(first, host);
}

function fail(error: unknown): void {
  report({ type: "failed", error: toErrorBody(error) });
}

function report(message: Report): void {
  parentPort?.postMessage(message);
}
