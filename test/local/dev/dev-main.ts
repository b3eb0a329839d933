// `synod dev` with fake nodes, as a separate process that tests can kill. Arguments: directory, number of nodes.
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { runDevSession } from "../../../src/local/dev/dev-session.ts";
import { fakeEntry } from "./fake-entry.ts";

const [directory = "", nodes = "3"] = process.argv.slice(2);
const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => stop.abort());
try {
  await runDevSession({
    directory,
    nodes: Number(nodes),
    entry: fakeEntry,
    env: { FAKE_LEADER: "n1" },
    terminal: process.stdout,
    stop: stop.signal,
  });
} catch (error) {
  process.stderr.write(error instanceof SynodError ? `${error.code}: ${error.message}\n` : String(error));
  process.exitCode = 1;
}
