import { flushCompileCache } from "node:module";
import { parseArgs } from "node:util";
import { reportFailure } from "../../src/cli/failure.ts";
import { runNodeProcess } from "../../src/server/process/run.ts";
import { startNode } from "../../src/server/process/start.ts";
import { DEFAULT_LIMITS, DEFAULT_TIMINGS } from "../../src/paxos/interface.ts";
import { VolatileFileSystem } from "../support/volatile-file-system.ts";
import { callsOf, skippedLine, type Sync, SYNCS } from "./syncs.ts";

/**
 * Runs a node like `synod node`, with extra options for tests: a file system that loses unsynced data when the process
 * ends, a kind of sync to skip, and small sizes for segments and snapshots.
 */
const { values } = parseArgs({
  options: {
    name: { type: "string", default: "" },
    data: { type: "string", default: "" },
    listen: { type: "string", default: "" },
    "peers-file": { type: "string", default: "" },
    "key-folder": { type: "string" },
    "etcd-listen": { type: "string" },
    "log-level": { type: "string", default: "info" },
    "stop-with-parent": { type: "boolean", default: false },
    volatile: { type: "boolean", default: false },
    "omit-sync": { type: "string" },
    "segment-bytes": { type: "string", default: String(8 * 1024 * 1024) },
    "snapshot-bytes": { type: "string", default: String(32 * 1024 * 1024) },
    "election-timeout-ms": { type: "string", default: String(DEFAULT_TIMINGS.electionTimeoutMs) },
    "memory-mib": { type: "string" },
    "chosen-bytes": { type: "string", default: String(DEFAULT_LIMITS.maxChosenBytes) },
    "retained-bytes": { type: "string", default: String(DEFAULT_LIMITS.retainedLogBytes) },
  },
});

function skippedSyncs(): (kind: "datasync" | "syncFolder", path: string) => boolean {
  const wanted = values["omit-sync"];
  if (wanted === undefined) return () => false;
  const sync = SYNCS.find((known): known is Sync => known === wanted);
  if (sync === undefined) throw new RangeError(`--omit-sync knows ${SYNCS.join(", ")}`);
  const isSkipped = callsOf(sync, values.data);
  return (kind, path) => {
    const skipped = isSkipped(kind, path);
    if (skipped) process.stdout.write(skippedLine(kind, path));
    return skipped;
  };
}

const start = () =>
  startNode({
    name: values.name,
    data: values.data,
    listen: values.listen,
    peersFile: values["peers-file"],
    logLevel: values["log-level"],
    storage: { segmentBytes: Number(values["segment-bytes"]) },
    snapshotBytes: Number(values["snapshot-bytes"]),
    timings: { electionTimeoutMs: Number(values["election-timeout-ms"]) },
    limits: { retainedLogBytes: Number(values["retained-bytes"]), maxChosenBytes: Number(values["chosen-bytes"]) },
    ...(values["key-folder"] === undefined ? {} : { keyFolder: values["key-folder"] }),
    ...(values["etcd-listen"] === undefined ? {} : { etcdListen: values["etcd-listen"], etcdProgressMs: 200 }),
    ...(values["memory-mib"] === undefined ? {} : { memoryMib: Number(values["memory-mib"]) }),
    ...(values.volatile ? { fileSystem: new VolatileFileSystem(skippedSyncs()) } : {}),
  });

try {
  await runNodeProcess(start, { name: values.name, stopWithParent: values["stop-with-parent"] });
  // Save the compile cache explicitly for the next processes, since most of these are killed.
  flushCompileCache();
} catch (error) {
  process.exitCode = reportFailure(error);
}
