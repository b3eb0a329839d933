// A member starts Node.js a second time, so this file imports only what it needs to decide that.
import { sizeHeap } from "../server/process/size-heap.ts";
import { hasReadableArguments } from "./process-input.ts";
import { endOnSignalsAsProcess1, ignoreUserSignals } from "./run/signals.ts";

ignoreUserSignals();
if (process.argv.slice(2).join(" ") === "etcd --version") {
  // Programs ask this before they start each member, so it does not wait for the whole command line to load.
  void import("./etcd/print-version.ts").then(({ printVersion }) => printVersion());
} else {
  // A restart would hide that an argument is not UTF-8.
  if (["node", "etcd"].includes(process.argv[2] ?? "") && hasReadableArguments(process.argv)) sizeHeap();
  endOnSignalsAsProcess1();
  void import("./run-program.ts").then(({ runProgram }) => runProgram());
}
