// One member of a test cluster. It starts faster than `synod node`, which loads all commands and restarts Node.js.
import { parseArgs } from "node:util";
import { runNodeProcess } from "../../server/process/run.ts";
import { startStore } from "../../server/process/start-store.ts";

/** Small WAL segments, because a member preallocates each one and a test writes little. */
const SEGMENT_BYTES = 1024 * 1024;

const text = { type: "string", default: "" } as const;
const { values } = parseArgs({
  options: { name: text, data: text, listen: text, "peers-file": text, "stop-with-parent": { type: "boolean" } },
});
const { name, data, listen, "peers-file": peersFile } = values;
const options = { name, data, listen, peersFile, storage: { segmentBytes: SEGMENT_BYTES } };
void runNodeProcess((signal) => startStore({ ...options, signal }), { name: options.name, stopWithParent: true });
