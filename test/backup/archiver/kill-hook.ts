// Kills an archiver at its step number KILL_AT. A step is a change of a file, a request or a response.
import { subscribe } from "node:diagnostics_channel";
import files from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";

let left = Number(process.env["KILL_AT"]);
// Its jobs do not count. But the archiver restarts Node.js to get `gc`, and must load this file again then.
if (globalThis.gc !== undefined) delete process.env["NODE_OPTIONS"];

function step(): void {
  if (--left === 0) process.kill(process.pid, "SIGKILL");
}

for (const name of ["http.client.request.created", "http.client.response.finish", "child_process"])
  subscribe(name, step);
for (const name of ["open", "rename", "rm", "mkdtemp"] as const) {
  const real = files[name] as (...args: unknown[]) => Promise<unknown>;
  Object.assign(files, { [name]: (...args: unknown[]) => real(...args).finally(step) });
}
syncBuiltinESMExports();
